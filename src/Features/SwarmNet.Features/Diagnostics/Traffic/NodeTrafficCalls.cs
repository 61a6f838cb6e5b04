using System.Text.Json.Serialization;
using SwarmNet.Agent.Network.Traffic;

namespace SwarmNet.Features.Diagnostics.Traffic;

internal static class NodeTrafficCalls
{
    /// <summary>Gives this node's share of the traffic map.</summary>
    public static readonly Call<None, None, NodeTraffic> Read =
        new("GET /swarmnet/node/traffic", RouteRights.Quiet, RouteScope.Node, new(TrafficJson.Default))
        { Reach = ReachLevel.None, IsBetweenNodes = true };
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(NodeTraffic))]
internal sealed partial class TrafficJson : JsonSerializerContext;
