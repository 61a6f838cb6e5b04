using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.RemoteAccess;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>
/// Not Docker's: the property <c>WireGuard</c> of one inspected node. Its paths change all the time, so the node is asked.
/// </summary>
internal static class NodeWireGuardJson
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    public static async Task<JsonObject> ReadAsync(Node node, AskNode ask, CancellationToken cancellationToken)
    {
        var host = node.Wireguard.Host;
        var json = new JsonObject
        {
            ["PublicKey"] = host.PublicKey.ToBase64(),
            ["Addr"] = host.DataPathAddr,
            ["BehindNAT"] = host.IsBehindNat,
            ["Relay"] = host.RelaySlot > 0,
        };
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(s_timeout);
        try
        {
            var answer = NodeAnswer.Cleaned(await ask(node.Id, "GET", "/swarmnet/node/wireguard", null, timeout.Token));
            var type = DoctorJson.Default.IReadOnlyListWireGuardPath;
            json["Paths"] = JsonSerializer.SerializeToNode(answer.Deserialize(type) ?? [], type);
        }
        catch (Exception e) when (
            e is ApiException or JsonException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            json["Error"] = e is ApiException ? e.Message : "the node did not tell its paths";
        }

        return json;
    }
}
