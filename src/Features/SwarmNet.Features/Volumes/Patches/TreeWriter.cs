using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Volumes.Patches;

/// <summary>
/// Patches a tree that nothing else uses. The entries may come from another node, so the kernel resolves each path inside the tree, no
/// link is followed, and only regular files are opened. A file with a second name may belong to an earlier copy too. It is never changed,
/// but replaced by a copy first.
/// </summary>
internal sealed class TreeWriter(string folder) : IDisposable
{
    private const int CheckEveryBytes = 1 << 20;
    private const int EntryBytes = 4 << 10;
    private const uint PermissionMask = 0xFFF;

    private static readonly byte[] s_zeros = new byte[64 << 10];

    private readonly ScopedTree _tree = TreeFile.TreeOf(folder);
    private long _unchecked = CheckEveryBytes;

    // The entry that is being written.
    private PatchEntry? _entry;
    private ScopedFile? _parent;
    private SafeFileHandle? _content;

    /// <summary>A path from another node, which must be like those of <see cref="FileListing"/>.</summary>
    public static string PathOf(ByteString bytes)
    {
        var path = TreeFile.Decode(bytes);
        var isPlain = path.StartsWith('/') && !path.Contains('\0', StringComparison.Ordinal)
            && path[1..].Split('/').All(name => name is not ("" or "." or ".."));
        return isPlain || path == "/." ? path : throw Invalid("has a path that is not below the volume");
    }

    public void Apply(IEnumerable<PatchMessage> messages, CancellationToken cancellationToken)
    {
        foreach (var message in messages)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Apply(message);
        }

        Finish();
    }

    /// <summary>Takes an entry or a block. The last entry is complete only after <see cref="Finish"/>.</summary>
    public void Apply(PatchMessage message)
    {
        if (message.Entry is { } entry)
        {
            Finish();
            Begin(entry);
        }
        else
        {
            Write(message.Block ?? throw Invalid("has an unexpected message"));
        }
    }

    /// <summary>Puts a hard link of a file outside the tree at a path.</summary>
    public void Link(string existing, string path)
    {
        using var parent = TreeFile.ParentOf(_tree, path) ?? throw Invalid($"lacks the folder of {Wording.Plain(path)}");
        FileTree.Remove(TreeFile.PathIn(parent, path));
        FileNodes.Link(existing, TreeFile.PathIn(parent, path));
        KeepTime(parent);
    }

    /// <summary>Gives a path that has its content already the metadata of an entry.</summary>
    public void SetMetadata(PatchEntry entry)
    {
        var path = PathOf(entry.Path);
        using var parent = TreeFile.ParentOf(_tree, path) ?? throw Invalid($"lacks the folder of {Wording.Plain(path)}");
        SetMetadata(TreeFile.PathIn(parent, path), entry);
    }

    public void Finish()
    {
        if (_entry is { Mode: not 0, SameAs.IsEmpty: true })
        {
            SetMetadata(TreeFile.PathIn(_parent!, TreeFile.Decode(_entry.Path)), _entry);
        }

        Close();
    }

    public void Dispose()
    {
        Close();
        _tree.Dispose();
    }

    private static CopyException Invalid(string fault) => new($"the patch {fault}", CopyFault.Differs);

    /// <summary>A change of the owner clears the set-ID bits and the capabilities, so it comes first.</summary>
    private static void SetMetadata(string path, PatchEntry entry)
    {
        FileNodes.ChangeOwner(path, entry.Owner, entry.Group);
        if (!S_ISLNK((ushort)entry.Mode))
        {
            FileNodes.ChangeMode(path, (ushort)(entry.Mode & PermissionMask));
        }

        var wanted = entry.Attributes.Select(one => (Name: TreeFile.Decode(one.Name), one.Value)).ToList();
        foreach (var name in VerifiedCopy.AttributeNames(path).Except(wanted.Select(one => one.Name)))
        {
            FileSystems.RemoveAttribute(path, name);
        }

        foreach (var (name, value) in wanted)
        {
            FileNodes.SetAttribute(path, name, value.Span);
        }

        SetTime(path, entry.ModifiedSeconds, entry.ModifiedNanoseconds);
    }

    /// <summary>A folder's own entry sets its time, and changing a name in it must not.</summary>
    private static void KeepTime(ScopedFile parent) =>
        SetTime(parent.Path + "/.", parent.Status.stx_mtime.tv_sec, parent.Status.stx_mtime.tv_nsec);

    private static unsafe void SetTime(string path, long seconds, uint nanoseconds)
    {
        using CString name = new(path);
        var times = stackalloc timespec[2];
        times[0] = times[1] = new timespec { tv_sec = seconds, tv_nsec = (int)nanoseconds };
        if (utimensat(AT_FDCWD, name, times, AT_SYMLINK_NOFOLLOW) != 0)
        {
            LinuxException.ThrowLast("utimensat");
        }
    }

    private static SafeFileHandle OpenForWriting(string path, int flags)
    {
        using var file = FileDescriptor.Open(path, O_WRONLY | O_NOFOLLOW | flags);
        return new SafeFileHandle(file.Release(), ownsHandle: true);
    }

    private void Begin(PatchEntry entry)
    {
        var path = PathOf(entry.Path);
        if (entry.Size < 0 || entry.Mode > ushort.MaxValue || (path == "/." && !(S_ISDIR((ushort)entry.Mode) && entry.SameAs.IsEmpty)))
        {
            throw Invalid("has an impossible entry");
        }

        Count(EntryBytes);
        _parent = TreeFile.ParentOf(_tree, path);
        if (_parent is null && entry.Mode == 0)
        {
            // What was in a folder that has gone needs no removal.
            return;
        }

        var own = TreeFile.PathIn(_parent ?? throw Invalid($"lacks the folder of {Wording.Plain(path)}"), path);
        _entry = entry;
        var present = FileListing.StatusOf(own);
        var isPatched = entry is { IsWhole: false, SameAs.IsEmpty: true } && S_ISREG((ushort)entry.Mode);
        if (isPatched)
        {
            OpenPrivate(own, path, present);
        }
        else if (!(S_ISDIR((ushort)entry.Mode) && entry.SameAs.IsEmpty && present is { IsFolder: true }))
        {
            FileTree.Remove(own);
            Create(own, entry);
            KeepTime(_parent);
        }

        if (_content is not null)
        {
            RandomAccess.SetLength(_content, entry.Size);
        }
    }

    private void Create(string own, PatchEntry entry)
    {
        if (!entry.SameAs.IsEmpty)
        {
            var first = PathOf(entry.SameAs);
            using var parent = TreeFile.ParentOf(_tree, first) ?? throw Invalid($"lacks the folder of {Wording.Plain(first)}");
            FileNodes.Link(TreeFile.PathIn(parent, first), own);
        }
        else if (S_ISREG((ushort)entry.Mode))
        {
            _content = OpenForWriting(own, O_CREAT | O_EXCL);
        }
        else if (S_ISDIR((ushort)entry.Mode))
        {
            FileNodes.CreateDirectory(own);
        }
        else if (S_ISLNK((ushort)entry.Mode))
        {
            FileNodes.LinkSymbolically(TreeFile.Decode(entry.Link), own);
        }
        else if (entry.Mode != 0)
        {
            FileNodes.Make(own, (ushort)entry.Mode, LibCExtras.makedev(entry.DeviceMajor, entry.DeviceMinor));
        }
    }

    private void OpenPrivate(string own, string path, FileStatus? present)
    {
        if (present is not { IsRegular: true })
        {
            throw Invalid($"is for the file {Wording.Plain(path)}, which the copy lacks");
        }

        if (present.Value.Links == 1)
        {
            _content = OpenForWriting(own, 0);
            return;
        }

        using var shared = TreeFile.Open(_tree, path)!;
        FileTree.Remove(own);
        _content = OpenForWriting(own, O_CREAT | O_EXCL);
        KeepTime(_parent!);
        foreach (var block in FileSystems.TryClone(shared.Content!, _content) ? [] : shared.Blocks([ByteRange.Whole]))
        {
            Count(block.Data.Length);
            RandomAccess.Write(_content, block.Data.Span, block.Offset);
        }
    }

    private void Write(PatchBlock block)
    {
        if (_content is null || block.Offset < 0 || block.Zeros < 0
            || Math.Max(block.Zeros, block.Data.Length) > _entry!.Size - block.Offset)
        {
            throw Invalid("has a block outside its file");
        }

        Count(block.Data.Length);
        RandomAccess.Write(_content, block.Data.Span, block.Offset);
        if (block.Zeros > 0 && !SparseFile.TryPunchHole(_content, block.Offset, block.Zeros))
        {
            foreach (var piece in new ByteRange(block.Offset, block.Offset + block.Zeros).Split(s_zeros.Length))
            {
                Count(s_zeros.Length);
                RandomAccess.Write(_content, s_zeros.AsSpan(0, (int)(piece.End - piece.Start)), piece.Start);
            }
        }
    }

    private void Count(int bytes)
    {
        _unchecked += bytes;
        if (_unchecked >= CheckEveryBytes)
        {
            _unchecked = 0;
            VolumeArchive.CheckRoom(folder);
        }
    }

    private void Close()
    {
        _content?.Dispose();
        _parent?.Dispose();
        (_entry, _parent, _content) = (null, null, null);
    }
}
