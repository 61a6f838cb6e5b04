using System.Text;

namespace SwarmNet.Engine.Containers;

/// <summary>The last <see cref="MaxBytes"/> that a process has written. Thread-safe.</summary>
public sealed class OutputTail
{
    /// <summary>So much is kept.</summary>
    public const int MaxBytes = 1024;

    private readonly List<byte> _bytes = [];

    /// <summary>Reads a stream to its end, or so many bytes of it.</summary>
    public async Task ReadAsync(Stream stream, long count, CancellationToken cancellationToken)
    {
        var buffer = new byte[MaxBytes];
        while (count > 0 && await stream.ReadAsync(buffer.AsMemory(0, (int)Math.Min(count, MaxBytes)), cancellationToken) is > 0 and var read)
        {
            count -= read;
            lock (_bytes)
            {
                _bytes.AddRange(buffer.AsSpan(0, read));
                _bytes.RemoveRange(0, Math.Max(0, _bytes.Count - MaxBytes));
            }
        }
    }

    /// <summary>As UTF-8.</summary>
    public override string ToString()
    {
        lock (_bytes)
        {
            return Encoding.UTF8.GetString([.. _bytes]);
        }
    }
}
