using Grpc.Core;
using SwarmNet.Raft;

namespace SwarmNet.Perf.Raft;

/// <summary>Writes through Raft.</summary>
internal sealed class KVService(RaftCluster<ulong> cluster) : KV.KVBase
{
    private static readonly PutResponse s_done = new();

    public override async Task<PutResponse> Put(PutRequest request, ServerCallContext context)
    {
        await cluster.ProposeAsync(KeyValues.Command(request.Key, request.Value.Span), context.CancellationToken);
        return s_done;
    }
}
