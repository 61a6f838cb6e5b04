using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>The names in an open folder as the kernel has them, bytes that need be no text; the folder may be changed meanwhile (readdir(3)).</summary>
internal unsafe ref struct FolderReader
{
    private readonly FileDescriptor _folder;
    private readonly Span<byte> _buffer;
    private Span<byte> _rest;

    /// <summary>Reads from the start, by way of <paramref name="buffer"/>; it must hold the longest entry, 280 bytes.</summary>
    public FolderReader(FileDescriptor folder, Span<byte> buffer)
    {
        _folder = folder;
        _buffer = buffer;
        _rest = [];
        _ = lseek(folder.Number, 0, SEEK_SET);
    }

    /// <summary>Why <see cref="TryRead"/> ended early, if it did.</summary>
    public Errno Error { get; private set; }

    /// <summary>The next name with the zero that ends it, valid until the next call; false at the end, or when the folder cannot be read.</summary>
    public bool TryRead(out ReadOnlySpan<byte> name)
    {
        do
        {
            if (_rest.IsEmpty)
            {
                fixed (byte* at = _buffer)
                {
                    var length = (int)getdents64(_folder.Number, at, (nuint)_buffer.Length);
                    if (length <= 0)
                    {
                        Error = length < 0 ? LinuxException.LastErrno : Errno.None;
                        name = default;
                        return false;
                    }

                    _rest = _buffer[..length];
                }
            }

            var entry = _rest[..BitConverter.ToUInt16(_rest[offsetof_dirent64_d_reclen..])];
            _rest = _rest[entry.Length..];
            name = entry[offsetof_dirent64_d_name..];
            name = name[..(name.IndexOf((byte)0) + 1)];
        }
        while (name.SequenceEqual(".\0"u8) || name.SequenceEqual("..\0"u8));

        return true;
    }
}
