using System.Collections.Concurrent;
using System.Threading.Channels;
using Grpc.Core;

namespace SwarmNet.Features.ImageRelay;

/// <summary>A node that listens for requests: which images it says it has, and what it is sending.</summary>
internal sealed class OfferingNode(bool hasManagerCertificate)
{
    private readonly Channel<ImageRequest> _requests = Channel.CreateBounded<ImageRequest>(ImageSharing.MaxTransfers);
    private readonly ConcurrentDictionary<string, ImageTransfer> _transfers = new(StringComparer.Ordinal);
    private volatile HashSet<ulong> _keys = [];

    public bool HasManagerCertificate => hasManagerCertificate;

    public ChannelReader<ImageRequest> Requests => _requests.Reader;

    public void Offer(IEnumerable<ulong> keys) => _keys = [.. keys];

    public bool Offers(ulong key) => _keys.Contains(key);

    public ImageTransfer? Find(string requestId) => _transfers.GetValueOrDefault(requestId);

    /// <summary>Asks the node, and passes its answer on.</summary>
    public async Task RelayAsync(ImageRequest request, IServerStreamWriter<ImageChunk> receiver, TimeProvider time, CancellationToken cancellationToken)
    {
        var transfer = _transfers[request.Id] = new ImageTransfer(time);
        try
        {
            if (!_requests.Writer.TryWrite(request))
            {
                transfer.End("it takes no requests");
            }

            await transfer.RelayAsync(receiver, cancellationToken);
        }
        finally
        {
            _transfers.TryRemove(request.Id, out _);
            transfer.End("the receiver has left");
        }
    }

    public void Close()
    {
        _requests.Writer.TryComplete();
        foreach (var transfer in _transfers.Values)
        {
            transfer.End("it has disconnected");
        }
    }
}
