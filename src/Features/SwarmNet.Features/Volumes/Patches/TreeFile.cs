using System.IO.Hashing;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Volumes.Patches;

/// <summary>One entry of a tree, opened without following any link. A container may change the tree meanwhile.</summary>
internal sealed class TreeFile : IDisposable
{
    /// <summary>How much of a file one <see cref="PatchCheck"/> covers.</summary>
    public const int CheckBytes = 4 << 20;

    private const int BlockBytes = 32 << 10;
    private const long MaxReadHoleBytes = 1L << 30;

    private readonly ScopedFile _node;
    private bool? _readsHoles;

    private TreeFile(ScopedFile node, PatchEntry entry, SafeFileHandle? content) => (_node, Entry, Content) = (node, entry, content);

    public PatchEntry Entry { get; }

    /// <summary>Null unless it is a regular file.</summary>
    public SafeFileHandle? Content { get; }

    public bool IsFolder => _node.IsFolder;

    public bool HasHardLinks => !IsFolder && _node.Status.stx_nlink > 1;

    public (uint Major, uint Minor, ulong Inode) Identity => _node.Identity;

    public static ByteString Encode(string text) => UnsafeByteOperations.UnsafeWrap(PathEncoding.GetBytes(text));

    public static string Decode(ByteString bytes) => PathEncoding.GetString(bytes.Span);

    public static ScopedTree TreeOf(string folder) => new(FileDescriptor.Open(folder, O_PATH | O_DIRECTORY));

    /// <summary>The folder that has the path; null if there is none. The paths are those of <see cref="FileListing"/>.</summary>
    public static ScopedFile? ParentOf(ScopedTree tree, string path)
    {
        var parent = tree.FindPlain(path[..(path.LastIndexOf('/') + 1)] + ".");
        if (parent is { IsFolder: false })
        {
            parent.Dispose();
            return null;
        }

        return parent;
    }

    /// <summary>The entry's path through its open parent, for calls that do not follow the last link.</summary>
    public static string PathIn(ScopedFile parent, string path) => parent.Path + path[path.LastIndexOf('/')..];

    /// <summary>Null if nothing is there.</summary>
    public static TreeFile? Open(ScopedTree tree, string path)
    {
        using var parent = ParentOf(tree, path);
        if (parent is null || tree.FindPlain(path) is not { } node)
        {
            return null;
        }

        try
        {
            var entry = EntryOf(node, path, PathIn(parent, path));
            using var content = S_ISREG(node.Status.stx_mode) ? FileDescriptor.Open(node.Path, O_RDONLY | O_NOATIME) : null;
            return new(node, entry, content is null ? null : new SafeFileHandle(content.Release(), ownsHandle: true));
        }
        catch
        {
            node.Dispose();
            throw;
        }
    }

    /// <summary>Fills the buffer. What a file that has shrunk lacks is zeros.</summary>
    public static Span<byte> Read(SafeFileHandle file, Span<byte> buffer, long offset)
    {
        var filled = 0;
        while (filled < buffer.Length && RandomAccess.Read(file, buffer[filled..], offset + filled) is > 0 and var count)
        {
            filled += count;
        }

        buffer[filled..].Clear();
        return buffer;
    }

    /// <summary>A buffered write holds the inode's lock. On ext4 a read does not wait for that lock, but a search for data does.</summary>
    public void AwaitBufferedWrite()
    {
        if (Content is not null)
        {
            _ = FindData(0);
        }
    }

    /// <summary>Where data may go on at or after an offset; null if only a hole follows.</summary>
    public long? FindData(long offset)
    {
        // To find the holes of a file that has just changed, ZFS waits for its whole pool. Reading the zeros is faster.
        _readsHoles ??= Entry.Size <= MaxReadHoleBytes && FileSystems.IsZfs(_node.Path);
        return _readsHoles.Value ? offset : SparseFile.FindData(Content!, offset);
    }

    /// <summary>Makes the entry a hard link if another name of its file was seen before, and notes it otherwise.</summary>
    public void FindEarlierName(Dictionary<(uint, uint, ulong), ByteString> seen)
    {
        if (HasHardLinks && !seen.TryAdd(Identity, Entry.Path))
        {
            Entry.SameAs = seen[Identity];
        }
    }

    /// <summary>The entry and these ranges of its content. Each message is valid until the next one is taken.</summary>
    public IEnumerable<PatchMessage> Messages(List<ByteRange> ranges)
    {
        var isWhole = ranges.Contains(ByteRange.Whole);
        yield return new() { Entry = new PatchEntry(Entry) { IsWhole = isWhole } };
        foreach (var block in Entry.SameAs.IsEmpty ? Blocks(ranges).Where(block => !isWhole || block.Zeros == 0) : [])
        {
            yield return new() { Block = block };
        }
    }

    /// <summary>The data and the zeros in these ranges. Each block is valid until the next one is taken.</summary>
    public IEnumerable<PatchBlock> Blocks(List<ByteRange> ranges)
    {
        var buffer = new byte[Math.Min(Entry.Size, BlockBytes)];
        foreach (var range in ranges)
        {
            for (var (at, end) = (range.Start, Math.Min(range.End, Entry.Size)); at < end;)
            {
                var count = (int)Math.Min(end - at, buffer.Length);
                if (Read(Content!, buffer.AsSpan(0, count), at).ContainsAnyExcept((byte)0))
                {
                    yield return new() { Offset = at, Data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, count)) };
                    at += count;
                    continue;
                }

                // Blocks begin in the same places wherever the holes are, so that equal files have equal hashes.
                var data = Math.Min(FindData(at + count) ?? end, end);
                var next = data == end ? end : data - ((data - at) % buffer.Length);
                yield return new() { Offset = at, Zeros = next - at };
                at = next;
            }
        }
    }

    /// <summary>The hash of the metadata, and of a folder's names or a part of a file. Fractions of a second do not count.</summary>
    public ByteString HashAt(long offset)
    {
        var hash = new XxHash128();
        hash.Append(new PatchEntry(Entry) { ModifiedNanoseconds = 0 }.ToByteArray());
        hash.Append(PathEncoding.GetBytes(IsFolder ? string.Join('/', _node.List()) : ""));
        foreach (var block in Blocks([new(offset, offset + CheckBytes)]).Where(block => block.Zeros == 0))
        {
            hash.Append(BitConverter.GetBytes(block.Offset));
            hash.Append(block.Data.Span);
        }

        return ByteString.CopyFrom(hash.GetCurrentHash());
    }

    public void Dispose()
    {
        Content?.Dispose();
        _node.Dispose();
    }

    private static PatchEntry EntryOf(ScopedFile node, string path, string inParent)
    {
        statx status = node.Status;
        var entry = new PatchEntry
        {
            Path = Encode(path),
            Mode = status.stx_mode,
            Owner = status.stx_uid,
            Group = status.stx_gid,
            Size = S_ISREG(status.stx_mode) ? (long)status.stx_size : 0,
            ModifiedSeconds = status.stx_mtime.tv_sec,
            ModifiedNanoseconds = status.stx_mtime.tv_nsec,
            DeviceMajor = status.stx_rdev_major,
            DeviceMinor = status.stx_rdev_minor,
            Link = Encode(node.IsLink ? node.ReadLink() : ""),
        };
        foreach (var name in VerifiedCopy.AttributeNames(inParent))
        {
            entry.Attributes.Add(
                new PatchAttribute { Name = Encode(name), Value = ByteString.CopyFrom(FileNodes.TryGetAttribute(inParent, name) ?? []) });
        }

        return entry;
    }
}
