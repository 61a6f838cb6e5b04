using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Registry;

/// <summary>Throws <see cref="TimeoutException"/> when a single read of another stream takes too long.</summary>
internal sealed class StallGuard(Stream body, TimeSpan timeout, TimeProvider time) : ForwardStream
{
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var deadline = new Deadline(timeout, time, cancellationToken);
        try
        {
            return await body.ReadAsync(buffer, deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException($"the server sent nothing for {(int)timeout.TotalSeconds} s");
        }
    }

    public override int Read(Span<byte> buffer)
    {
        var bytes = new byte[buffer.Length];
        var count = ReadAsync(bytes).AsTask().GetAwaiter().GetResult();
        bytes.AsSpan(0, count).CopyTo(buffer);
        return count;
    }
}
