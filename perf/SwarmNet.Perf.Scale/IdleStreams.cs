using Grpc.Core;
using SwarmNet.Agent.Session;
using SwarmNet.Protocol;

namespace SwarmNet.Perf.Scale;

/// <summary>Holds the streams for tunnels and images that the daemon has open in each session. They cost the manager memory.</summary>
internal sealed class IdleStreams : ISessionFeature
{
    public async Task RunSessionAsync(ChannelBase control, ChannelBase bulk, CancellationToken cancellationToken)
    {
        var options = new CallOptions(cancellationToken: cancellationToken);
        using var tunnels = new TunnelBroker.TunnelBrokerClient(control).ListenTunnelRequests(new(), options);
        using var images = new ImageBroker.ImageBrokerClient(control).ListenImageRequests(new(), options);
        await Task.WhenAll(DrainAsync(tunnels.ResponseStream, cancellationToken), DrainAsync(images.ResponseStream, cancellationToken));
    }

    private static async Task DrainAsync<T>(IAsyncStreamReader<T> stream, CancellationToken cancellationToken)
    {
        while (await stream.MoveNext(cancellationToken))
        {
        }
    }
}
