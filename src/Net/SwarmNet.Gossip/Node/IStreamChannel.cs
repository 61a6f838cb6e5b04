using System.Net;

namespace SwarmNet.Gossip.Node;

/// <summary>Opens and accepts a node's streams.</summary>
internal interface IStreamChannel : IDisposable
{
    ValueTask<Stream> ConnectAsync(IPEndPoint target, CancellationToken cancellationToken);

    ValueTask<(Stream Stream, IPEndPoint Source)> AcceptAsync(CancellationToken cancellationToken);
}
