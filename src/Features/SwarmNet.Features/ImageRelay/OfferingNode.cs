using System.Collections.Concurrent;
using System.Threading.Channels;
using Grpc.Core;

namespace SwarmNet.Features.ImageRelay;

/// <summary>A node that listens for requests: which images it says it has, and what it is sending.</summary>
internal sealed class OfferingNode(bool hasManagerCertificate)
{
    public const int MaxFailures = 32;

    private readonly Channel<ImageRequest> _requests = Channel.CreateBounded<ImageRequest>(ImageSharing.MaxTransfers);
    private readonly ConcurrentDictionary<string, ImageTransfer> _transfers = new(StringComparer.Ordinal);
    private volatile HashSet<ulong> _keys = [];
    private volatile HashSet<ulong> _removedKeys = [];
    private volatile Dictionary<string, string> _failures = [];
    private volatile ImageOrders? _orders;

    public bool HasManagerCertificate => hasManagerCertificate;

    public ChannelReader<ImageRequest> Requests => _requests.Reader;

    public bool HasOffered { get; private set; }

    public void Offer(OfferImagesRequest offer)
    {
        // This is set first, because a plan that misses an image must know why.
        _removedKeys = [.. _orders?.KeptKeys.Where(key => Offers(key) || HasRemoved(key)).Except(offer.Keys) ?? []];
        _keys = [.. offer.Keys];
        _failures = offer.Failures.Where(failure => failure.Key.Length <= ImageBrokerService.DigestLength).Take(MaxFailures)
            .ToDictionary(failure => failure.Key, failure => Printable.Of(TaskStatusLimits.Cut(failure.Value, NodeProblems.MaxText)));
        HasOffered = true;
    }

    /// <summary>Why its last copy of an image has failed; null if it may try one.</summary>
    public string? FailureOf(string imageId) => _failures.GetValueOrDefault(imageId);

    public bool IsOrderedToCopy(string imageId) =>
        _orders?.Copies.Any(copy => copy.Image.EndsWith("@" + imageId, StringComparison.Ordinal)) == true;

    /// <summary>Sends orders that differ from the last ones. False if the node takes none now.</summary>
    public bool TryOrder(ImageOrders orders)
    {
        var last = _orders;
        _orders = orders;
        var isSent = orders.Equals(last) || _requests.Writer.TryWrite(new ImageRequest { Orders = orders });
        _orders = isSent ? orders : last;
        return isSent;
    }

    public bool Offers(ulong key) => _keys.Contains(key);

    /// <summary>Whether an image has gone although the node was to keep it. A prune spares those, so a command has named it.</summary>
    public bool HasRemoved(ulong key) => _removedKeys.Contains(key);

    public ImageTransfer? Find(string requestId) => _transfers.GetValueOrDefault(requestId);

    /// <summary>Asks the node, and passes its answer on.</summary>
    public async Task RelayAsync(ImageRequest request, IServerStreamWriter<ImageChunk> receiver, TimeProvider time, CancellationToken cancellationToken)
    {
        var transfer = _transfers[request.Id] = new ImageTransfer(time) { TransfersOfSource = () => _transfers.Count };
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
