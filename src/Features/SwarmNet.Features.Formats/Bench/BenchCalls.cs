using SwarmNet.EngineApi;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Features.Bench.Reports;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Bench;

/// <summary>A benchmark of the data plane, which the leader conducts, and each node's part in it.</summary>
internal static class BenchCalls
{
    private const string OfNode = "/swarmnet/node/bench";

    /// <summary>Runs a benchmark, and streams its progress and then its report. The run ends with the connection.</summary>
    public static readonly Call<None, BenchRequest, Events<BenchMessage>> Run =
        new("POST /swarmnet/bench", Operate, RouteScope.Leader, BenchJson.Wire) { MediaType = "application/x-ndjson" };

    /// <summary>Describes the host.</summary>
    public static readonly Call<BenchHostQuery, None, BenchHost> Describe =
        new($"GET {OfNode}", Quiet, RouteScope.Node, BenchJson.Wire) { Reach = ReachLevel.None, IsBetweenNodes = true };

    /// <summary>Opens a server.</summary>
    public static readonly Call<None, ServeOrder, ServeAnswer> Serve =
        new($"POST {OfNode}/server", Quiet, RouteScope.Node, BenchJson.Wire) { Reach = ReachLevel.None, IsBetweenNodes = true };

    /// <summary>Closes the server.</summary>
    public static readonly Call<None, None, None> StopServing =
        new($"DELETE {OfNode}/server", Quiet, RouteScope.Node, BenchJson.Wire) { Reach = ReachLevel.None, IsBetweenNodes = true };

    /// <summary>Takes one sample as a client.</summary>
    public static readonly Call<None, MeasureOrder, LoadSample> Measure =
        new($"POST {OfNode}/sample", Quiet, RouteScope.Node, BenchJson.Wire) { Reach = ReachLevel.None, IsBetweenNodes = true };
}

/// <param name="Peer">The node whose WireGuard path is described.</param>
/// <param name="Pause">Waits, and measures the host's other load meanwhile.</param>
internal sealed record BenchHostQuery(string? Peer = null, bool Pause = false);
