using Microsoft.Win32.SafeHandles;
using SwarmNet.Cli.Systems;
using SwarmNet.Linux;

namespace SwarmNet.Cli.CommandLine;

/// <summary>
/// Standard output or error as bytes. The console's own stream tells a terminal to send other codes for its arrow keys, which programs in containers do not
/// expect, and says nothing when a pipe has no reader any more: a command that prints for ever would never end.
/// </summary>
/// <param name="descriptor">1 or 2.</param>
internal sealed class StandardOutput(int descriptor) : Stream
{
    private const int BadDescriptor = 9; // EBADF

    private readonly bool _wasClosed = Terminal.Current.WasClosed(descriptor);

    /// <summary>Only a missing reader is a failure. A message that cannot be written must not end a command halfway.</summary>
    public bool IsForMessages { get; init; }

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        try
        {
            while (!buffer.IsEmpty)
            {
                buffer = _wasClosed
                    ? throw new OutputException(descriptor, BadDescriptor, isBrokenPipe: false)
                    : buffer[Terminal.Current.Write(descriptor, buffer)..];
            }
        }
        catch (OutputException error) when (IsForMessages && !error.IsBrokenPipe)
        {
            // There is no other place to report it.
        }
    }

    public override void Flush()
    {
    }

    /// <summary>Syncs the file that a Unix shell has redirected this to. Nobody else would notice that its disk has failed.</summary>
    public void Sync()
    {
        if (!OperatingSystem.IsWindows())
        {
            using var file = new SafeFileHandle(descriptor, ownsHandle: false);
            DiskSync.Flush(file, "the output");
        }
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
