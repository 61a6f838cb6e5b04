using Grpc.Core;
using SwarmNet.Manager.Certificates;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>Takes the calls of nodes that this manager has asked for a tunnel.</summary>
internal sealed class TunnelService(NodeTunnels tunnels) : Tunnel.TunnelBase
{
    /// <inheritdoc/>
    public override async Task Carry(IAsyncStreamReader<TunnelChunk> requestStream, IServerStreamWriter<TunnelChunk> responseStream, ServerCallContext context)
    {
        if (!await requestStream.MoveNext(context.CancellationToken) || tunnels.Claim(context.CallerNode(), requestStream.Current.Id) is not { } tunnel)
        {
            context.Status = new Status(StatusCode.NotFound, "nobody waits for this from this node");
            return;
        }

        await using var far = tunnel.FarEnd;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, tunnel.Closed);
        await TunnelPump.RunAsync(far, requestStream, responseStream, tunnel.NoteEnd, ending.Token);
    }
}
