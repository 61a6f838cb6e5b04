using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.Grammar;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>The routes under <c>/images</c>: this node's images.</summary>
internal sealed class ImageRoutes(IImageStore? store, IContainerEngine? containers, TimeProvider time, LocalEvents events)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/images/json", ListAsync),
        new("POST", "/images/load", LoadAsync),
        new("GET", "/images/get", request => SaveAsync(request, [.. request.Http.Request.Query["names"].OfType<string>()])),
        new("GET", "/images/{name*}/get", request => SaveAsync(request, [request["name"]])),
        new("GET", "/images/{name*}/json", InspectAsync),
        new("GET", "/images/{name*}/history", HistoryAsync),
        new("POST", "/images/prune", PruneAsync),
        new("POST", "/images/{name*}/tag", TagAsync),
        new("DELETE", "/images/{name*}", RemoveAsync),
    ];

    private IImageStore Store => store ?? throw new ApiException(501, "this engine keeps no images");

    private Task ListAsync(ApiRequest request)
    {
        var users = request.Has(51) ? (containers?.List() ?? []).ToLookup(container => container.ImageId) : null;
        var shared = request.QueryFlag("shared-size") ? DiskUsageRoutes.SharedBytes(Store.List()) : null;
        return request.WriteListAsync(
            ImageFilter.Select(request, () => Store, time.GetUtcNow()),
            (json, image) =>
                ImageJson.WriteSummary(json, image, users?[image.Id].Count() ?? -1, shared?.Invoke(image) ?? -1, request.Version));
    }

    private Task InspectAsync(ApiRequest request)
    {
        var platform = request.Platform(since: 49);
        var image = platform is null || !request.QueryFlag("manifests") ? Store.Inspect(request["name"], platform)
            : throw new ApiException(400, "conflicting options: manifests and platform options cannot both be set");
        return request.WriteJsonAsync(200, json => ImageJson.Write(json, image, request.Version));
    }

    private Task HistoryAsync(ApiRequest request)
    {
        var image = Store.Inspect(request["name"], request.Platform(since: 48));
        return request.WriteJsonAsync(200, json => ImageJson.WriteHistory(json, image));
    }

    private async Task LoadAsync(ApiRequest request)
    {
        IReadOnlyList<LoadedImage> loaded;
        try
        {
            loaded = await Store.LoadAsync(request.UnlimitedBody(), request.Platform(since: 48), request.Aborted);
        }
        catch (ImageException e)
        {
            // Clients look for it in the messages alone.
            await WriteLinesAsync(request, [json => ImageJson.WriteError(json, e.Message)]);
            return;
        }

        await WriteLinesAsync(
            request, loaded.SelectMany(Lines).Select(line => (Action<Utf8JsonWriter>)(json => json.WriteString("stream", line + "\n"))));

        static string[] Lines(LoadedImage image) => image.Reference is not { } name ? [$"Loaded image ID: {image.Id}"]
            : image.Replaced is not { } old ? [$"Loaded image: {name}"]
            : [$"The image {name} already exists, renaming the old one with ID {old} to empty string", $"Loaded image: {name}"];
    }

    private async Task SaveAsync(ApiRequest request, IReadOnlyList<string> names)
    {
        if (request.Platform(since: 48) is { } platform)
        {
            names.ToList().ForEach(name => Store.Inspect(name, platform));
        }

        var images = Store.Save(names.Count > 0 ? names : throw new ApiException(400, "no images are named: names=NAME says which"));
        await images.WriteAsync(await request.StartStreamAsync("application/x-tar"), request.Aborted);
    }

    /// <summary><c>POST /images/create</c> with an archive.</summary>
    public async Task ImportAsync(ApiRequest request, Stream archive)
    {
        var source = request.Query("fromSrc");
        var (repository, tag) = Split(request.Query("repo"), request.Query("tag"));
        var changes = request.Http.Request.Query["changes"].OfType<string>();
        var message = request.Query("message") is { Length: > 0 } given ? given
            : Uri.TryCreate(source, UriKind.Absolute, out var url) ? $"Imported from {url.Scheme}://{url.Authority}{url.AbsolutePath}"
            : null;
        var platform = request.Query("platform") is { Length: > 0 } text ? Engine.Registry.Platform.Parse(text) : null;
        var image = await Store.ImportAsync(archive, repository, tag, changes, message, platform, request.Aborted);
        await WriteLinesAsync(request, [json => json.WriteString("status", image.Id)]);
    }

    private async Task TagAsync(ApiRequest request)
    {
        var (repository, tag) = Split(request.Query("repo"), request.Query("tag"));
        await Store.TagAsync(request["name"], tag is null ? repository ?? "" : $"{repository}:{tag}", request.Aborted);
        await request.WriteEmptyAsync(201);
    }

    private async Task RemoveAsync(ApiRequest request)
    {
        var name = request["name"];
        if (string.IsNullOrWhiteSpace(name))
        {
            throw new ApiException(400, "image name cannot be blank");
        }

        var force = request.QueryFlag("force");
        var image = Store.Inspect(name, request.Platform(since: 50, "platforms"));
        if (request.QueryBool(RemoteAccess.NodePrune.Mark) && Store is ImageStore own && own.IsInDoubt(image))
        {
            throw new ApiException(409, "an unreadable file of its node may refer to it: see `swarm doctor`, or remove it by name");
        }

        var names = image.RepoTags.Concat(image.RepoDigests).ToList();
        var isById = image.Id.StartsWith(name, StringComparison.Ordinal) || image.Id.StartsWith("sha256:" + name, StringComparison.Ordinal);
        var isLastName = image.RepoTags.Count <= 1 && names.DistinctBy(one => ImageParts.Split(one).Name).Count() <= 1;
        if (User(image.Id) is { } user && (isById ? !force || user.IsRunning : !force && isLastName))
        {
            throw new ApiException(
                409,
                isById
                    ? $"conflict: unable to delete {Short(image.Id)} ({(user.IsRunning ? "cannot" : "must")} be forced) - image is being used by "
                        + $"{(user.IsRunning ? "running" : "stopped")} container {Short(user.Id)}"
                    : $"conflict: unable to remove repository reference \"{name}\" (must force) - container {Short(user.Id)} is using its "
                        + $"referenced image {Short(image.Id)}");
        }

        List<RemovedImage> removed = [.. await Store.RemoveAsync(name, force, request.Aborted)];
        while (!request.QueryFlag("noprune") && Store.Find(image.Parent) is { } parent && !ImageFilter.HasName(parent)
            && !HasChildren(parent) && User(parent.Id) is null)
        {
            removed.AddRange((await Store.PruneAsync(one => one.Id == parent.Id && !ImageFilter.HasName(one), request.Aborted)).Removed);
            image = parent;
        }

        await request.WriteListAsync(removed, ImageJson.Write);
    }

    /// <summary>Removes images without a tag, with <c>dangling=false</c> all that no container has, and spare tags of the others.</summary>
    private async Task PruneAsync(ApiRequest request)
    {
        var filters = request.Filters().Allow("dangling", "label", "label!", "until");
        var isWhole = filters.Flag("dangling") == false;
        var isPrunable = filters.Prunable(time.GetUtcNow());
        bool IsUnwanted(ImageRecord image) =>
            (isWhole || image.RepoTags.Count == 0) && isPrunable(ImageFilter.Labels(image), image.Config.Created);

        // Children are newer, so they go before their parents are looked at.
        var pruned = await Store.PruneAsync(
            image => IsUnwanted(image) && User(image.Id) is null && (image.RepoTags.Count > 0 || !HasChildren(image)), request.Aborted);
        foreach (var tag in Store.List().Where(image => IsUnwanted(image) && User(image.Id) is not null).SelectMany(SpareTags).ToList())
        {
            pruned = pruned with { Removed = [.. pruned.Removed, .. await Store.RemoveAsync(tag, force: false, request.Aborted)] };
        }

        events.Pruned("image", pruned.Bytes);
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            if (pruned.Removed.Count == 0)
            {
                json.WriteNull("ImagesDeleted");
            }
            else
            {
                json.List("ImagesDeleted", pruned.Removed, ImageJson.Write);
            }

            json.WriteNumber("SpaceReclaimed", pruned.Bytes);
            json.WriteEndObject();
        });
    }

    /// <summary>An image in use keeps the tags that its containers were created with, or else the last one.</summary>
    private IEnumerable<string> SpareTags(ImageRecord image)
    {
        var used = (containers?.List() ?? [])
            .Select(one => ImageReference.TryParse(one.Image, out var name, out _) ? name.FamiliarTag : null);
        var spare = image.RepoTags.Except(used.OfType<string>()).Order(StringComparer.Ordinal).ToList();
        return spare.Count < image.RepoTags.Count ? spare : spare.SkipLast(1);
    }

    private bool HasChildren(ImageRecord image) => Store.List().Any(other => other.Parent == image.Id);

    private ContainerRecord? User(string imageId) =>
        containers?.List().Where(container => container.ImageId == imageId).MaxBy(container => container.IsRunning);

    private static async Task WriteLinesAsync(ApiRequest request, IEnumerable<Action<Utf8JsonWriter>> lines)
    {
        var body = await request.StartStreamAsync("application/json");
        foreach (var write in lines)
        {
            await request.WriteMessageAsync(body, write);
        }
    }

    // "repo" may bring its own tag; null and null for an image without a name.
    private static (string? Repository, string? Tag) Split(string repository, string tag)
    {
        if (repository.Length == 0)
        {
            return (null, null);
        }

        return tag.Length == 0 ? ImageParts.CutTag(repository) : (repository, tag);
    }

    private static string Short(string id) => id.Replace("sha256:", "", StringComparison.Ordinal)[..12];
}
