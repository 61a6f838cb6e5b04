using SwarmNet.Cli.Systems;

namespace SwarmNet.Cli.Features.Volumes;

/// <summary>
/// Writes an export. A tar that reads it exits at the archive's end, and may not take the padding and the checksum that follow.
/// So the last blocks are held back, and a broken pipe is no error once only those two are left.
/// </summary>
internal sealed class ArchiveOutput(Stream output)
{
    private const int BlockBytes = 512;

    // Two end blocks, padding up to a record of 128 blocks, and the checksum.
    private readonly byte[] _tail = new byte[131 * BlockBytes];
    private int _held;

    public void Write(ReadOnlySpan<byte> bytes)
    {
        var excess = Math.Max(_held + bytes.Length - _tail.Length, 0);
        var fromTail = Math.Min(excess, _held);
        output.Write(_tail, 0, fromTail);
        output.Write(bytes[..(excess - fromTail)]);
        _tail.AsSpan(fromTail, _held - fromTail).CopyTo(_tail);
        bytes[(excess - fromTail)..].CopyTo(_tail.AsSpan(_held - fromTail));
        _held += bytes.Length - excess;
    }

    /// <summary>To be called once the whole export has arrived.</summary>
    public void Complete()
    {
        var files = _tail.AsSpan(0, Math.Max(_held - BlockBytes, 0)).LastIndexOfAnyExcept((byte)0) + 1;
        output.Write(_tail, 0, files);
        try
        {
            output.Write(_tail, files, _held - files);
        }
        catch (OutputException e) when (e.IsBrokenPipe)
        {
            // The reader has all files.
        }
    }
}
