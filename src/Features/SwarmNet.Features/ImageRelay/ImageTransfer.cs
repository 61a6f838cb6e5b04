using System.Threading.Channels;
using Grpc.Core;
using SwarmNet.Manager.Certificates;

namespace SwarmNet.Features.ImageRelay;

/// <summary>One part of an image on its way through the leader, which holds three chunks of it at most: one coming, one waiting, one leaving.</summary>
internal sealed class ImageTransfer(TimeProvider time)
{
    /// <summary>How long a receiver may take for a chunk, and how far a source may fall behind <see cref="MinBytesPerSecond"/>.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private const double MinBytesPerSecond = 128 << 10;
    private const int MaxErrorLength = 256;

    private readonly Channel<PublishImageRequest> _chunks = Channel.CreateBounded<PublishImageRequest>(1);
    private int _writers;

    /// <summary>How many transfers the source has at the moment. They share its link, and so the least rate.</summary>
    public Func<int> TransfersOfSource { get; init; } = static () => 1;

    /// <summary>Takes the source's next chunk when there is room; false when the transfer is over.</summary>
    public async Task<bool> WriteAsync(PublishImageRequest chunk, CancellationToken cancellationToken)
    {
        try
        {
            if (Interlocked.Increment(ref _writers) > 1 || chunk.Data.Length > ImageSharing.ChunkBytes || (chunk.Data.Length < ImageSharing.ChunkBytes && !chunk.IsLast))
            {
                End($"it must send one chunk at a time, of {ImageSharing.ChunkBytes} bytes, or fewer in the last");
            }
            else if (chunk.Error.Length > 0)
            {
                End(new string([.. chunk.Error.Take(MaxErrorLength).Select(c => c is >= ' ' and <= '~' ? c : '?')]));
            }

            await _chunks.Writer.WriteAsync(chunk, cancellationToken);
            return true;
        }
        catch (ChannelClosedException)
        {
            return false;
        }
        finally
        {
            Interlocked.Decrement(ref _writers);
        }
    }

    /// <summary>Takes nothing more from the source; a receiver that still waits hears the reason.</summary>
    public void End(string reason) => _chunks.Writer.TryComplete(new IOException(reason));

    /// <summary>Passes chunks on up to the last one. Throws <see cref="RpcException"/> when the source fails.</summary>
    public async Task RelayAsync(IServerStreamWriter<ImageChunk> receiver, CancellationToken cancellationToken)
    {
        // Waiting for the source uses credit up and its bytes earn some: a trickle ends like silence.
        var credit = Patience;
        PublishImageRequest chunk;
        do
        {
            var started = time.GetTimestamp();
            chunk = await ReadAsync(credit, cancellationToken);
            credit += TimeSpan.FromSeconds(chunk.Data.Length * TransfersOfSource() / MinBytesPerSecond) - time.GetElapsedTime(started);
            credit = TimeSpan.FromTicks(Math.Clamp(credit.Ticks, 0, Patience.Ticks));

            using var timeout = new CancellationTokenSource(Patience, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
            await receiver.SendAsync(new ImageChunk { Data = chunk.Data }, either.Token);
        }
        while (!chunk.IsLast);
    }

    private async Task<PublishImageRequest> ReadAsync(TimeSpan credit, CancellationToken cancellationToken)
    {
        using var timeout = time.CreateTimer(_ => End("it is silent or too slow"), null, credit, Timeout.InfiniteTimeSpan);
        try
        {
            return await _chunks.Reader.ReadAsync(cancellationToken);
        }
        catch (ChannelClosedException e)
        {
            throw RpcError.Unavailable(e.InnerException!.Message);
        }
    }
}
