using System.IO.Pipes;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// An output of an exec. A child in the background keeps the pipe open, so as in Docker the stream ends two seconds after the process. A
/// slow reader still gets all that the pipe holds by then. What the child writes later is discarded.
/// </summary>
internal sealed class ExecOutput : ForwardStream
{
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(2);

    private readonly PipeStream _pipe;

    // Never disposed, because the process may end at any time.
    private readonly CancellationTokenSource _late = new();
    private int? _unread;
    private bool _isDiscarding;

    public ExecOutput(PipeStream pipe, Task exit)
    {
        _pipe = pipe;
        _ = exit.ContinueWith(_ => _late.CancelAfter(s_grace), TaskScheduler.Default);
    }

    public override int Read(Span<byte> buffer)
    {
        var bytes = new byte[buffer.Length];
        var count = ReadAsync(bytes).AsTask().GetAwaiter().GetResult();
        bytes.AsSpan(0, count).CopyTo(buffer);
        return count;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_unread is null)
        {
            using var either = cancellationToken.CanBeCanceled
                ? CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _late.Token)
                : null;
            try
            {
                return await _pipe.ReadAsync(buffer, (either ?? _late).Token);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                _unread = BytesInPipe();
            }
        }

        if (_unread > 0)
        {
            var count = await _pipe.ReadAsync(buffer[..Math.Min(buffer.Length, _unread.Value)], cancellationToken);
            _unread -= count;
            return count;
        }

        _ = DiscardAsync();
        return 0;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing && !_isDiscarding)
        {
            _pipe.Dispose();
        }

        base.Dispose(disposing);
    }

    private unsafe int BytesInPipe()
    {
        int bytes;
        return ioctl((int)_pipe.SafePipeHandle.DangerousGetHandle(), FIONREAD, &bytes) == 0
            ? bytes
            : throw new IOException("the rest of the output cannot be read", new LinuxException("FIONREAD", LinuxException.LastErrno));
    }

    /// <summary>The child would otherwise block on a full pipe, or die of a closed one.</summary>
    private async Task DiscardAsync()
    {
        if (!Interlocked.Exchange(ref _isDiscarding, true))
        {
            await _pipe.CopyToAsync(Null).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _pipe.DisposeAsync();
        }
    }
}
