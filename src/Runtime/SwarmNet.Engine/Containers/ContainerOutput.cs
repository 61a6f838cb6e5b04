using Microsoft.Win32.SafeHandles;
using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Containers;

/// <summary>One stream of a container's output, byte for byte as it comes, for somebody who is attached: nothing is missing, and a reader who takes his time holds up nobody.</summary>
internal sealed class ContainerOutput(ContainerLog log, string path, int run, long offset) : ForwardStream
{
    private SafeFileHandle? _file;
    private IOException? _failure;

    public string Path { get; } = path;

    /// <summary>Which start's output it is.</summary>
    public int Run { get; } = run;

    /// <summary>Up to where it was read.</summary>
    public long Offset { get; private set; } = offset;

    /// <summary>The reader was so far behind that the disk kept no more for him.</summary>
    public bool IsLost { get; set; }

    /// <summary>The disk had no room for something that the container wrote while this reader was attached.</summary>
    public bool HasGap { get; set; }

    /// <inheritdoc />
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var (written, run, isComplete) = log.Writing(this);
            if (IsLost)
            {
                throw new IOException("What the container wrote was not read for so long that it is not kept any more.");
            }

            if (_failure is not null)
            {
                throw new IOException($"The container's output cannot be read: {_failure.Message}", _failure);
            }

            if (run >= Run)
            {
                if (_file is not null && RandomAccess.Read(_file, buffer.Span, Offset) is > 0 and var count)
                {
                    Offset += count;
                    return count;
                }

                if (run > Run || isComplete)
                {
                    if (_file is not null)
                    {
                        log.CollectGap(Path, Run, _file);
                    }

                    return HasGap ? throw new IOException("The disk had no room for a part of the container's output.") : 0;
                }
            }

            await written.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Opens the file if the container has one. The log calls this under its lock while the file is that of this run.</summary>
    internal void Open()
    {
        try
        {
            _file ??= ContainerLog.TryOpen(Path);
        }
        catch (IOException e)
        {
            _failure = e;
        }
    }

    /// <summary>Not for this stream, which waits.</summary>
    public override int Read(Span<byte> buffer) => throw new NotSupportedException();

    /// <inheritdoc />
    protected override void Dispose(bool disposing)
    {
        log.Unfollow(this);
        _file?.Dispose();
        base.Dispose(disposing);
    }
}
