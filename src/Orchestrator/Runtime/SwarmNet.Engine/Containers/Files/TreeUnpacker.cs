using System.Formats.Tar;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using Tmds.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Files;

/// <summary>
/// Unpacks an archive into a folder of a tree that a container may change meanwhile. Links on the way lead where they lead in the container; what is written is new
/// or held by a descriptor.
/// </summary>
/// <param name="tree">The tree.</param>
/// <param name="folder">The folder in it, which is there.</param>
/// <param name="options">What replaces what, and whose it is.</param>
internal sealed class TreeUnpacker(ScopedTree tree, string folder, UnpackOptions options)
{
    // Writing into a folder changes its time, so folders get theirs at the end.
    private readonly List<(string Path, DateTimeOffset Time)> _folderTimes = [];

    /// <summary>Reads the archive to its end; plain, gzip or zstd. Blocks.</summary>
    public void Unpack(Stream archive, CancellationToken cancellationToken)
    {
        using var content = LayerStore.Decompress(archive);
        using var reader = new TarReader(content, leaveOpen: true);
        while (reader.GetNextEntry() is { } entry)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (entry.EntryType is not TarEntryType.GlobalExtendedAttributes && PathOf(entry.Name) is var path && path != folder)
            {
                using var above = tree.OpenFolder(Path.GetDirectoryName(path)!);
                Write(entry, path, $"{above.Path}/{Path.GetFileName(path)}");
            }
        }

        // What follows the end of the archive, lest the client fails at writing it.
        content.CopyTo(Stream.Null);
        foreach (var (path, time) in Enumerable.Reverse(_folderTimes))
        {
            using var made = tree.FindPlain(path);
            made?.SetTimes(time);
        }
    }

    private string PathOf(string name)
    {
        string[] names = [.. name.Split('/').Where(static part => part is not ("" or "."))];
        return names.Contains("..") ? throw new ContainerException($"the archive's {name} leads out of it")
            : names.Length == 0 ? folder : folder.TrimEnd('/') + "/" + string.Join('/', names);
    }

    /// <param name="entry">What to write.</param>
    /// <param name="path">Its path in the container.</param>
    /// <param name="place">The same by the descriptor of its folder, for calls that follow no link at the end.</param>
    private void Write(TarEntry entry, string path, string place)
    {
        var isFolder = entry.EntryType == TarEntryType.Directory;
        var there = FileNodes.TryGetStatus(place);
        if (there is { } old)
        {
            if (options.KeepsKinds && S_ISDIR(old.stx_mode) != isFolder)
            {
                throw new ContainerException(isFolder ? $"cannot overwrite non-directory \"{path}\" with directory \"{folder}\"" : $"cannot overwrite directory \"{path}\" with non-directory \"{folder}\"");
            }

            if (!isFolder || !S_ISDIR(old.stx_mode))
            {
                // The kernel keeps mounts of its own namespace only: those of the container would vanish.
                if ((old.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)
                {
                    throw new ContainerException($"unlinkat {path}: device or resource busy", ContainerError.Conflict);
                }

                FileTree.Remove(place);
                there = null;
            }
        }

        switch (entry.EntryType)
        {
            case TarEntryType.Directory:
                if (there is null)
                {
                    Directory.CreateDirectory(place);
                }

                _folderTimes.Add((path, entry.ModificationTime));
                break;
            case TarEntryType.RegularFile or TarEntryType.V7RegularFile or TarEntryType.ContiguousFile:
                WriteFile(entry, place);
                return;
            case TarEntryType.SymbolicLink:
                FileNodes.LinkSymbolically(entry.LinkName, place);
                break;
            case TarEntryType.HardLink:
                var existing = PathOf(entry.LinkName);
                using (var above = tree.Open(Path.GetDirectoryName(existing)!))
                {
                    FileNodes.Link($"{above.Path}/{Path.GetFileName(existing)}", place);
                }

                return;
            case TarEntryType.CharacterDevice or TarEntryType.BlockDevice or TarEntryType.Fifo when entry is PosixTarEntry node:
                FileNodes.Make(place, TypeOf(entry), makedev((uint)node.DeviceMajor, (uint)node.DeviceMinor));
                break;
            default:
                throw new ContainerException($"the archive has an entry of type {entry.EntryType} ({entry.Name}), which is no file");
        }

        using var made = new ScopedFile(Open(place));
        if ((made.Status.stx_mode & S_IFMT) != TypeOf(entry))
        {
            throw new ContainerException($"{path} was replaced while it was written", ContainerError.Conflict);
        }

        SetAttributes(made, entry);
    }

    private void WriteFile(TarEntry entry, string place)
    {
        // A new file: one that the container has put there meanwhile makes this fail, be it a link or not.
        using var file = new FileStream(place, FileMode.CreateNew, FileAccess.Write, FileShare.None, 1);
        entry.DataStream?.CopyTo(file, 1 << 18);
        using var made = new ScopedFile(new FileDescriptor((int)file.SafeFileHandle.DangerousGetHandle(), ownsHandle: false));
        SetAttributes(made, entry);
    }

    private void SetAttributes(ScopedFile made, TarEntry entry)
    {
        var (uid, gid) = options.Owner ?? ((uint)entry.Uid, (uint)entry.Gid);
        made.SetOwner(uid, gid, (ushort)entry.Mode);
        foreach (var (name, value) in LayerUnpacker.Attributes(entry))
        {
            made.SetAttribute(name, value);
        }

        made.SetTimes(entry.ModificationTime);
    }

    private static FileDescriptor Open(string place) => FileDescriptor.Open(place, O_PATH | O_NOFOLLOW);

    private static mode_t TypeOf(TarEntry entry) => entry.EntryType switch
    {
        TarEntryType.Directory => S_IFDIR,
        TarEntryType.SymbolicLink => S_IFLNK,
        TarEntryType.CharacterDevice => S_IFCHR,
        TarEntryType.BlockDevice => S_IFBLK,
        _ => S_IFIFO,
    };
}

/// <summary>How an archive is unpacked.</summary>
/// <param name="KeepsKinds">No folder is replaced by something else, and nothing else by a folder.</param>
/// <param name="Owner">Whose all of it is; null for what the archive says.</param>
internal sealed record UnpackOptions(bool KeepsKinds, (uint Uid, uint Gid)? Owner);
