using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.Features.WireGuard;

/// <summary>
/// Not Docker's: the property <c>WireGuard</c> of one inspected node. Its paths change all the time, so the node is asked.
/// </summary>
internal static class NodeWireGuardJson
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    /// <summary>Adds the property to the route that inspects a node, and leaves any other as it is.</summary>
    public static ApiRoute AddTo(RouteContext api, ApiRoute route) => (route.Method, route.Pattern) != ("GET", "/nodes/{id}") ? route
        : route.WithHandler(request => ObjectLookup.Node(api.Cluster().View, request["id"]) is { Wireguard: not null } node
            ? InspectAsync(api, request, node)
            : route.Handler(request));

    private static async Task InspectAsync(RouteContext api, ApiRequest request, Node node)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            NodeJson.Write(writer, node, api.Fields);
        }

        var answer = JsonNode.Parse(buffer.WrittenSpan)!;
        answer["WireGuard"] = await ReadAsync(node, api.AskNode, request.Aborted);
        await request.WriteJsonAsync(200, json => answer.WriteTo(json));
    }

    private static async Task<JsonObject> ReadAsync(Node node, AskNode ask, CancellationToken cancellationToken)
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
            var paths = await WireGuardCalls.Paths.AskAsync(ask.Cleaning(), node.Id, None.Value, timeout.Token);
            json["Paths"] = FeatureJson.Wire.ToNode(paths);
        }
        catch (Exception e) when (e is ApiException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            json["Error"] = e is ApiException and not NoAnswerException { IsMalformed: true }
                ? e.Message
                : "the node did not tell its paths";
        }

        return json;
    }
}
