using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

/// <summary>The known managers on disk: <c>&lt;state&gt;/state.json</c>, an array of <c>{"node_id", "addr"}</c> as Docker keeps it.</summary>
public static class RemoteManagersFile
{
    private const string Name = "state.json";

    /// <summary>Reads the file; empty when there is none, or it is damaged: the node then needs an address from elsewhere.</summary>
    public static IReadOnlyList<Peer> Load(string stateDirectory, ILogger logger) => DurableFile.Read(
        Path.Combine(stateDirectory, Name),
        json => JsonNode.Parse(json) is JsonArray entries ? Peers(entries) : null,
        logger,
        "A worker does not know where its managers are any more: let it leave and join again.") ?? [];

    /// <summary>Replaces the file, whole.</summary>
    public static void Save(string stateDirectory, IEnumerable<Peer> managers)
    {
        var entries = new JsonArray([.. managers.Select(peer => (JsonNode)new JsonObject { ["node_id"] = peer.NodeId, ["addr"] = peer.Addr })]);
        Directory.CreateDirectory(stateDirectory);
        DurableFile.Replace(Path.Combine(stateDirectory, Name), Encoding.UTF8.GetBytes(entries.ToJsonString()), DurableFile.Public);
    }

    /// <summary>Forgets the managers: the node left the swarm.</summary>
    public static void Delete(string stateDirectory) => File.Delete(Path.Combine(stateDirectory, Name));

    private static List<Peer> Peers(JsonArray entries) =>
        [.. entries.Select(entry => new Peer { NodeId = Text(entry!.AsObject(), "node_id"), Addr = Text(entry.AsObject(), "addr") }).Where(peer => peer.Addr.Length > 0)];

    private static string Text(JsonObject entry, string key) => entry[key] is JsonValue value && value.TryGetValue<string>(out var text) ? text : "";
}
