using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.Grammar;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>The routes under <c>/images</c>: this node's images.</summary>
internal sealed class ImageRoutes(IImageStore? store, IContainerEngine? containers, TimeProvider time)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/images/json", ListAsync),
        new("POST", "/images/load", LoadAsync),
        new("POST", "/build", static _ => throw new ApiException(501, "this engine builds no images: build them with BuildKit or a stock engine, and load them here or push them to a registry")),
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
        var filters = request.Filters().Allow("reference", "dangling", "label", "before", "since", "until");
        var before = Moment(filters, "before");
        var since = Moment(filters, "since");
        var until = filters.Moment("until", time.GetUtcNow());
        var dangling = filters.Flag("dangling");
        var images = Store.List().Where(image =>
            (before is null || image.Config.Created < before)
            && (since is null || image.Config.Created > since)
            && (until is null || image.Config.Created is not { } created || created <= until)
            && (dangling is null || dangling == (image.RepoTags.Count == 0))
            && filters.Match("reference", pattern => image.RepoTags.Any(tag => IsReference(tag, pattern)))
            && filters.Labels("label", Labels(image)));
        return request.WriteListAsync(images, (json, image) => ImageJson.WriteSummary(json, image));
    }

    private Task InspectAsync(ApiRequest request)
    {
        var image = Store.Inspect(request["name"]);
        return request.WriteJsonAsync(200, json => ImageJson.Write(json, image));
    }

    private Task HistoryAsync(ApiRequest request)
    {
        var image = Store.Inspect(request["name"]);
        return request.WriteJsonAsync(200, json => ImageJson.WriteHistory(json, image));
    }

    private async Task LoadAsync(ApiRequest request)
    {
        IReadOnlyList<LoadedImage> loaded;
        try
        {
            loaded = await Store.LoadAsync(request.UnlimitedBody(), request.Aborted);
        }
        catch (ImageException e)
        {
            // Clients look for it in the messages alone.
            await WriteLinesAsync(request, [json => ImageJson.WriteError(json, e.Message)]);
            return;
        }

        await WriteLinesAsync(request, loaded.Select(image => (Action<Utf8JsonWriter>)(json => json.WriteString(
            "stream", image.Reference is { } name ? $"Loaded image: {name}\n" : $"Loaded image ID: {image.Id}\n"))));
    }

    private async Task SaveAsync(ApiRequest request, IReadOnlyList<string> names)
    {
        var images = Store.Save(names.Count > 0 ? names : throw new ApiException(400, "no images are named: names=NAME says which"));
        await images.WriteAsync(await request.StartStreamAsync("application/x-tar"), request.Aborted);
    }

    /// <summary><c>POST /images/create</c> with an archive.</summary>
    public async Task ImportAsync(ApiRequest request)
    {
        var source = request.Query("fromSrc");
        if (source != "-")
        {
            throw new ApiException(501, $"this engine does not download from \"{source}\": send the archive itself");
        }

        var (repository, tag) = Split(request.Query("repo"), request.Query("tag"));
        var changes = request.Http.Request.Query["changes"].OfType<string>();
        var image = await Store.ImportAsync(
            request.UnlimitedBody(), repository, tag, changes, request.Query("message") is { Length: > 0 } message ? message : null, request.Aborted);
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
        var force = request.QueryFlag("force");
        var image = Store.Inspect(name);
        var isById = !image.RepoTags.Contains(name) && !image.RepoTags.Contains(name + ":latest");
        if ((isById || image.RepoTags.Count <= 1) && User(image.Id) is { } user && (!force || user.State == ContainerState.Running))
        {
            var isRunning = user.State == ContainerState.Running;
            var how = isRunning ? "cannot be forced" : "must be forced";
            throw new ApiException(
                409,
                isById
                    ? $"conflict: unable to delete {Short(image.Id)} ({how}) - image is being used by {(isRunning ? "running" : "stopped")} "
                        + $"container {Short(user.Id)}"
                    : $"conflict: unable to remove repository reference \"{name}\" ({how}) - container {Short(user.Id)} is using its "
                        + $"referenced image {Short(image.Id)}");
        }

        var removed = await Store.RemoveAsync(name, force, request.Aborted);
        await request.WriteListAsync(removed, ImageJson.Write);
    }

    /// <summary>Removes images without a name, with <c>dangling=false</c> all that no container has.</summary>
    private async Task PruneAsync(ApiRequest request)
    {
        var filters = request.Filters().Allow("dangling", "label", "label!", "until");
        var isWhole = filters.Flag("dangling") == false;
        var until = filters.Moment("until", time.GetUtcNow());
        var pruned = await Store.PruneAsync(
            image => (isWhole || image.RepoTags.Count == 0)
                && (until is null || image.Config.Created is not { } created || created <= until)
                && filters.Labels("label", Labels(image)) && (!filters.Has("label!") || !filters.Labels("label!", Labels(image)))
                && User(image.Id) is null,
            request.Aborted);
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

    private static IReadOnlyDictionary<string, string> Labels(ImageRecord image) => image.Config.Config?.Labels ?? new Dictionary<string, string>();

    private ContainerRecord? User(string imageId) =>
        containers?.List().Where(container => container.ImageId == imageId).MaxBy(container => container.State == ContainerState.Running);

    private DateTimeOffset? Moment(ApiFilters filters, string key) => filters.Values(key) switch
    {
        [] => null,
        [var name] => Store.Inspect(name).Config.Created ?? DateTimeOffset.MinValue,
        _ => throw new ApiException(400, $"invalid filter '{key}'"),
    };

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

    // A pattern is a name, with or without tag, where * stands for anything but a slash.
    private static bool IsReference(string tag, string pattern)
    {
        var repository = tag[..tag.LastIndexOf(':')];
        return System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(pattern, tag, ignoreCase: false)
            || System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(pattern, repository, ignoreCase: false);
    }

    private static string Short(string id) => id.Replace("sha256:", "", StringComparison.Ordinal)[..12];
}
