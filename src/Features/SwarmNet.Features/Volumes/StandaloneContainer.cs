using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using SwarmNet.EngineApi.RemoteAccess;
using static SwarmNet.EngineApi.RemoteAccess.NodeAnswer;

namespace SwarmNet.Features.Volumes;

/// <summary>A node's container that is no task. Only its node knows it, and the node has chosen all of these texts.</summary>
[SuppressMessage("Maintainability", "CA1507", Justification = "The names are Docker's, and must not change with a property's.")]
internal sealed class StandaloneContainer(JsonObject listed)
{
    public string Id => Text(listed["Id"]);

    public string Name => Sentence(Texts(listed["Names"]).FirstOrDefault("").TrimStart('/'));

    public string ComposeProject => Text(At(listed["Labels"], "com.docker.compose.project"));

    public bool HasExited => Text(listed["State"]) == "exited";

    public IEnumerable<string> Volumes => Objects(listed["Mounts"]).Select(mount => Text(mount["Name"]));

    public IEnumerable<string> WritableVolumes =>
        Objects(listed["Mounts"]).Where(mount => mount["RW"]?.ToJsonString() != "false").Select(mount => Text(mount["Name"]));

    public static async Task<List<StandaloneContainer>> ListAsync(
        AskNode ask, string nodeId, CancellationToken cancellationToken, bool includesStopped = false) =>
    [
        .. Objects(await ask(nodeId, "GET", includesStopped ? "/containers/json?all=1" : "/containers/json", null, cancellationToken))
            .Where(container => At(container["Labels"], "com.docker.swarm.task.id") is null)
            .Select(container => new StandaloneContainer(container)),
    ];
}
