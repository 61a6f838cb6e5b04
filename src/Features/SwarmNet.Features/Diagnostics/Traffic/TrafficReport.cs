using System.Text.Json.Serialization;
using SwarmNet.Agent.Network.Traffic;

namespace SwarmNet.Features.Diagnostics.Traffic;

/// <summary>The traffic map of a swarm. <c>At</c> is when its oldest part was read.</summary>
internal sealed record TrafficReport(DateTime At, IReadOnlyList<TrafficEdge> Edges, IReadOnlyList<MissingNode> Missing)
{
    /// <inheritdoc cref="NodeTraffic.Egress"/>
    public IReadOnlyList<TrafficEdge>? Egress { get; init; }

    /// <inheritdoc cref="NodeTraffic.Denied"/>
    public IReadOnlyList<TrafficEdge>? Denied { get; init; }

    /// <inheritdoc cref="NodeTraffic.Audited"/>
    public IReadOnlyList<TrafficEdge>? Audited { get; init; }
}

/// <summary>A node, by id, whose share is not in the map.</summary>
internal sealed record MissingNode(string Node, string Reason);

[JsonSourceGenerationOptions(
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(TrafficReport))]
[JsonSerializable(typeof(NodeTraffic))]
internal sealed partial class TrafficJson : JsonSerializerContext;
