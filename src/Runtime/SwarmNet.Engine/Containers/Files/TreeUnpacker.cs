using SwarmNet.Engine.Images;
using SwarmNet.Grammar;
using SwarmNet.Linux;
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
    private bool _isFirstEntry = true;

    /// <summary>Whether an entry had extended attributes, or was a hard link or a device.</summary>
    public bool HasRareEntries { get; private set; }

    /// <summary>Reads the archive to its end; plain, gzip or zstd. Blocks.</summary>
    public void Unpack(Stream archive, CancellationToken cancellationToken)
    {
        using var content = Decompression.Open(archive);
        var reader = new ArchiveReader(content);
        while (reader.Next() is { } entry)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (PathOf(entry.Name) is var path && path != folder)
            {
                using var above = tree.OpenFolder(Path.GetDirectoryName(path)!);
                try
                {
                    Write(reader, entry, path, $"{above.Path}/{Path.GetFileName(path)}");
                }
                catch (InvalidDataException error)
                {
                    // Docker's client ends its archive within a file that shrinks.
                    throw new InvalidDataException($"{error.Message} in {QuotedText.Quote(entry.Name)}", error);
                }
            }

            _isFirstEntry = false;
            HasRareEntries |= entry.Attributes.Count > 0
                || entry.Type is not (ArchiveEntryType.File or ArchiveEntryType.Directory or ArchiveEntryType.SymbolicLink);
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

    /// <param name="reader">The archive.</param>
    /// <param name="entry">What to write.</param>
    /// <param name="path">Its path in the container.</param>
    /// <param name="place">The same by the descriptor of its folder, for calls that follow no link at the end.</param>
    private void Write(ArchiveReader reader, ArchiveEntry entry, string path, string place)
    {
        var isFolder = entry.Type == ArchiveEntryType.Directory;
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

                if (entry.Type == ArchiveEntryType.File && S_ISREG(old.stx_mode))
                {
                    ReplaceFile(reader, entry, place);
                    return;
                }

                FileTree.Remove(place);
                there = null;
            }
        }

        switch (entry.Type)
        {
            case ArchiveEntryType.Directory:
                if (there is null)
                {
                    FileNodes.CreateDirectory(place);
                }

                _folderTimes.Add((path, entry.Modified));
                break;
            case ArchiveEntryType.File:
                WriteFile(reader, entry, place);
                return;
            case ArchiveEntryType.SymbolicLink:
                FileNodes.LinkSymbolically(entry.LinkName, place);
                break;
            case ArchiveEntryType.HardLink:
                var existing = PathOf(entry.LinkName);
                using (var above = tree.Open(Path.GetDirectoryName(existing)!))
                {
                    FileNodes.Link($"{above.Path}/{Path.GetFileName(existing)}", place);
                }

                return;
            case ArchiveEntryType.CharacterDevice or ArchiveEntryType.BlockDevice or ArchiveEntryType.Fifo:
                FileNodes.Make(place, entry.FileType, makedev(entry.Device.Major, entry.Device.Minor));
                break;
            default:
                throw new ContainerException($"unhandled tar header type {(int)entry.Type} in the archive ({entry.Name})");
        }

        using var made = new ScopedFile(Open(place));
        if ((made.Status.stx_mode & S_IFMT) != entry.FileType)
        {
            throw new ContainerException($"{path} was replaced while it was written", ContainerError.Conflict);
        }

        SetAttributes(made, entry);
    }

    /// <summary>Keeps the earlier file until the new one is whole.</summary>
    private void ReplaceFile(ArchiveReader reader, ArchiveEntry entry, string place)
    {
        var aside = $"{Path.GetDirectoryName(place)}/.{Path.GetRandomFileName()}.tmp";
        try
        {
            WriteFile(reader, entry, aside);
            FileNodes.Rename(aside, place);
        }
        catch when (FileNodes.TryGetStatus(aside) is not null)
        {
            FileTree.Remove(aside);
            throw;
        }
    }

    private void WriteFile(ArchiveReader reader, ArchiveEntry entry, string place)
    {
        // A new file: one that the container has put there meanwhile makes this fail, be it a link or not.
        using var file = FileNodes.Create(place);

        // That is the copy of a single file. A sync for each file of a folder would take too long.
        var syncs = _isFirstEntry && !options.IsTemporary;
        reader.CopyTo(file, syncs ? () => DiskSync.StartWriting(file.SafeFileHandle) : null);
        using var made = new ScopedFile(new FileDescriptor((int)file.SafeFileHandle.DangerousGetHandle(), ownsHandle: false));
        SetAttributes(made, entry);
        if (syncs)
        {
            DiskSync.Flush(file.SafeFileHandle, entry.Name);
        }
    }

    private void SetAttributes(ScopedFile made, ArchiveEntry entry)
    {
        var (uid, gid) = options.Owner ?? (entry.Uid, entry.Gid);
        made.SetOwner(uid, gid, entry.Mode);
        ArchivedAttributes.Apply(entry.Attributes, (name, value) => made.SetAttribute(name, value));
        made.SetTimes(entry.Modified);
    }

    private static FileDescriptor Open(string place) => FileDescriptor.Open(place, O_PATH | O_NOFOLLOW);
}

/// <summary>How an archive is unpacked.</summary>
/// <param name="KeepsKinds">No folder is replaced by something else, and nothing else by a folder.</param>
/// <param name="Owner">Whose all of it is; null for what the archive says.</param>
/// <param name="IsTemporary">Nothing is synced.</param>
internal sealed record UnpackOptions(bool KeepsKinds, (uint Uid, uint Gid)? Owner, bool IsTemporary = false);
