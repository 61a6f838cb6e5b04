using Grpc.Core;
using SwarmNet.Raft;

namespace SwarmNet.Perf.Raft;

/// <summary>What a member tells of itself.</summary>
internal sealed class StatsService(RaftCluster<ulong> cluster, Func<long> fsyncs) : Stats.StatsBase
{
    public override Task<StatsResponse> Get(StatsRequest request, ServerCallContext context) =>
        Task.FromResult(new StatsResponse { Leads = cluster.Status.Role == RaftRole.Leader, Fsyncs = fsyncs(), Term = cluster.Status.Term });
}
