using System.Text.Json.Nodes;
using SwarmNet.Engine.Images;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using static SwarmNet.EngineApi.RemoteAccess.NodeAnswer;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>
/// Removes from a node what nobody uses and no service may need there: any node may get a task of any service, as it is or as it is after a rollback. It takes only
/// routes that every engine has.
/// </summary>
/// <param name="ask">The way to the nodes.</param>
/// <param name="view">The store now; read again before each removal, for a service may be made meanwhile.</param>
internal sealed class NodePrune(AskNode ask, Func<StoreView> view)
{
    /// <summary>A parameter of a removal. The node then refuses it if its own prune would keep the object.</summary>
    public const string Mark = "swarmnet-prune";

    private const string Sha256 = "sha256:";

    /// <summary>Only tells.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Also images that have a tag.</summary>
    public bool TakesTagged { get; init; }

    /// <summary>Also anonymous volumes.</summary>
    public bool TakesVolumes { get; init; }

    /// <summary>Adds each removal as it goes, so that they are known when the node is lost halfway.</summary>
    public async Task RunAsync(string nodeId, List<PrunedObject> report, CancellationToken cancellationToken)
    {
        var used = new HashSet<string>(StringComparer.Ordinal);
        foreach (var container in Objects(await GetAsync("/containers/json?all=1")))
        {
            var id = Text(container["Id"]);
            if (!IsId(id) || !IsSpare(container) || !await RemoveAsync("container", id, Texts(container["Names"]).FirstOrDefault("").TrimStart('/')))
            {
                used.Add(Text(container["ImageID"]));
                used.UnionWith(Objects(container["Mounts"]).Select(mount => Text(mount["Name"])));
            }
        }

        foreach (var image in Objects(await GetAsync("/images/json")))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var (id, tags) = (Text(image["Id"]), Names(image["RepoTags"]));
            List<string> names = [.. tags, .. Names(image["RepoDigests"])];
            if (id.StartsWith(Sha256, StringComparison.Ordinal) && IsId(id[Sha256.Length..]) && (TakesTagged || tags.Count == 0) && !used.Contains(id)
                && !Specs().Select(spec => spec.Image).Distinct().Any(wanted => Means(wanted, id, names)))
            {
                // Engines want force for an image of several names; never does it take one from a running container.
                var force = names.Count > 1 ? "&force=1" : "";
                await RemoveAsync("image", id, names.FirstOrDefault(""), image["Size"], $"?noprune=1{force}&{Mark}=1");
            }
        }

        foreach (var name in Objects(TakesVolumes ? At(await GetAsync("/volumes"), "Volumes") : null).Select(volume => Text(volume["Name"])))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (IsId(name) && !used.Contains(name) && !IsNeeded(nodeId, name))
            {
                await RemoveAsync("volume", name, "", query: $"?{Mark}=1");
            }
        }

        Task<JsonNode?> GetAsync(string target) => ask(nodeId, "GET", target, null, cancellationToken);

        async Task<bool> RemoveAsync(string type, string id, string name, JsonNode? size = null, string query = "")
        {
            var error = IsDryRun ? "" : await TryDeleteAsync(nodeId, $"/{type}s/{id}{query}", cancellationToken);
            report.Add(new() { Type = type, ID = id, Name = name, Size = Number(size), Error = error });
            return error.Length == 0;
        }
    }

    // A task's container is removed by its node when the swarm forgets the task.
    private static bool IsSpare(JsonObject container) =>
        Text(container["State"]) is "created" or "exited" or "dead" && (At(container["Labels"], "com.docker.swarm.task.id") ?? At(container["Labels"], "swarmnet.pause-for")) is null;

    // Old Docker engines have a name for no name.
    private static List<string> Names(JsonNode? list) => [.. Texts(list).Where(name => !name.StartsWith("<none>", StringComparison.Ordinal))];

    /// <summary>Whether a specification's image may be this one: by id, by digest in whichever repository, or by tag.</summary>
    private static bool Means(string wanted, string id, List<string> names) =>
        id.StartsWith(wanted.StartsWith(Sha256, StringComparison.Ordinal) ? wanted : Sha256 + wanted, StringComparison.Ordinal)
        || wanted.EndsWith("@" + id, StringComparison.Ordinal)
        || (ImageReference.TryParse(wanted, out var reference, out _) && names.Exists(name => ImageReference.TryParse(name, out var has, out _) && (has.Digest is null
            ? (has.Domain, has.Path, has.Tag) == (reference.Domain, reference.Path, reference.Tag ?? "latest")
            : has.Digest == reference.Digest)));

    /// <summary>Whether a service mounts the volume, or the swarm tracks this copy of it.</summary>
    private bool IsNeeded(string nodeId, string volume) => Specs().Any(spec => spec.Mounts.Any(mount => mount.Source == volume))
        || view().Nodes.Get(nodeId)?.Volumes.Any(copy => copy.Name == volume) == true;

    // An update that was paused and then updated again has left tasks of a third specification.
    // A stack can roll back to each of its records, which the store keeps among the secrets.
    private IEnumerable<ContainerSpec> Specs()
    {
        var now = view();
        var recorded = now.Secrets.All.SelectMany(record => record.Deployment?.Services ?? []).Select(service => service.Spec);
        return now.Services.All.SelectMany(service => new[] { service.Spec, service.PreviousSpec, service.Hold?.EarlierSpec })
            .Concat(recorded).Select(spec => spec?.Task)
            .Concat(now.Tasks.All.Where(task => task.DesiredState <= TaskState.Complete).Select(task => task.Spec))
            .Select(spec => spec?.Container).OfType<ContainerSpec>();
    }

    /// <summary>The engine's refusal; empty when the thing is gone.</summary>
    private async Task<string> TryDeleteAsync(string nodeId, string target, CancellationToken cancellationToken)
    {
        try
        {
            await ask(nodeId, "DELETE", target, null, cancellationToken);
            return "";
        }
        catch (ApiException refusal) when (refusal.Status is 404 or 409 or 500)
        {
            return refusal.Status == 404 ? "" : refusal.Message;
        }
    }
}
