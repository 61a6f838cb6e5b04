using System.Threading.Channels;
using SwarmNet.Engine.Images;
using SwarmNet.Grammar;

namespace SwarmNet.Features.ImageRelay;

/// <summary>Follows the leader's <see cref="ImageOrders"/> for one session.</summary>
/// <param name="keep">Is told what this node must not collect.</param>
/// <param name="fetch">Gets a copy from another node.</param>
/// <param name="time">The clock.</param>
internal sealed class ImageCopier(Action<IReadOnlySet<ulong>> keep, Func<ImageCopy, CancellationToken, Task> fetch, TimeProvider time)
{
    // So long a failure is reported, which makes the leader choose another node.
    private static readonly TimeSpan s_retryAfter = TimeSpan.FromSeconds(60);

    // Only the newest orders count.
    private readonly Channel<ImageOrders> _orders =
        Channel.CreateBounded<ImageOrders>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    private volatile Dictionary<string, string> _failures = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Why copies have failed, by the image's ID.</summary>
    public IDictionary<string, string> Failures => _failures;

    /// <summary>Completes when <see cref="Failures"/> has changed.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>False for null, which is what any other request has.</summary>
    public bool TryTake(ImageOrders? orders)
    {
        if (orders is not null)
        {
            keep(orders.KeptKeys.ToHashSet());
            _orders.Writer.TryWrite(orders);
        }

        return orders is not null;
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var retry = time.CreateTimer(_ => Report([]), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        await foreach (var orders in _orders.Reader.ReadAllAsync(cancellationToken))
        {
            foreach (var copy in orders.Copies)
            {
                try
                {
                    await fetch(copy, cancellationToken);
                }
                catch (Exception e) when (e is ImageException or IOException or UnauthorizedAccessException)
                {
                    var id = ImageParts.Split(copy.Image).Digest ?? "";
                    Report(new(_failures.Take(OfferingNode.MaxFailures - 1)) { [id] = e.Message });
                    retry.Change(s_retryAfter, Timeout.InfiniteTimeSpan);
                }
            }
        }
    }

    private void Report(Dictionary<string, string> failures)
    {
        _failures = failures;
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }
}
