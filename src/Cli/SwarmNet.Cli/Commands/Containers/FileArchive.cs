using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Commands;

/// <summary>Files of this machine as tar archives. What is unpacked belongs to who unpacks it, and stays in its folder whatever the archive says.</summary>
/// <param name="target">Where to unpack.</param>
internal sealed class FileArchive(CopyTarget target)
{
    private readonly string _root = Path.GetFullPath(target.Folder).TrimEnd('/');

    // Nothing is written through a link that came with the archive.
    private readonly HashSet<string> _links = new(StringComparer.Ordinal);

    // Writing into a folder changes its time, so folders get theirs at the end.
    private readonly List<(string Path, DateTimeOffset Time)> _folders = [];

    /// <summary>Writes an archive of a file or a whole folder, which has the given name in it.</summary>
    public static void Pack(Stream output, string source, string name)
    {
        var writer = new ArchiveWriter(output);
        Add(writer, source, name);
        writer.Finish();
    }

    public void Unpack(Stream archive)
    {
        var reader = new ArchiveReader(archive);
        var last = "";
        try
        {
            while (reader.Next() is { } entry)
            {
                Write(reader, entry, Resolve(entry.Name));
                last = entry.Name;
            }
        }
        catch (InvalidDataException e)
        {
            var copied = last.Length > 0 ? $"all up to {GoText.Quote(last)} is copied, and what follows"
                : "nothing is copied: what the engine sent";
            throw new CliException($"{copied} cannot be read: {e.Message}");
        }

        foreach (var (path, time) in Enumerable.Reverse(_folders))
        {
            FileNodes.ChangeTimes(path, time);
        }
    }

    /// <summary>Adds a file or a whole folder to an archive, without the paths that <paramref name="skips"/> selects.</summary>
    public static void Add(ArchiveWriter writer, string path, string name, Func<string, bool>? skips = null)
    {
        if (skips?.Invoke(path) == true)
        {
            return;
        }

        using var file = new ScopedFile(FileDescriptor.Open(path, O_PATH | O_NOFOLLOW));
        writer.Add(file, name, attribute => attribute == "security.capability");
        foreach (var child in file.IsFolder ? file.List() : [])
        {
            Add(writer, $"{path}/{child}", $"{name}/{child}", skips);
        }
    }

    private void Write(ArchiveReader reader, ArchiveEntry entry, string path)
    {
        if (_links.Remove(path))
        {
            FileTree.Remove(path);
        }

        var there = FileNodes.TryGetStatus(path);
        if (entry.Type == ArchiveEntryType.Directory)
        {
            if (path == _root)
            {
                return;
            }

            if (there is not null && !FileNodes.IsDirectory(path))
            {
                throw new CliException($"cannot overwrite non-directory {GoText.Quote(path)} with directory {GoText.Quote(_root)}");
            }

            FileNodes.CreateDirectory(path);
            FileNodes.ChangeMode(path, entry.Mode);
            _folders.Add((path, entry.Modified));
            return;
        }

        if (there is { } old && S_ISDIR(old.stx_mode))
        {
            throw new CliException($"cannot overwrite directory {GoText.Quote(path)} with non-directory {GoText.Quote(_root)}");
        }

        FileNodes.CreateDirectory(Path.GetDirectoryName(path)!);
        FileTree.Remove(path);
        WriteNode(reader, entry, path);
        if (FileNodes.TryReadLink(path) is null)
        {
            FileNodes.ChangeMode(path, entry.Mode);
        }
        else
        {
            _links.Add(path);
        }

        FileNodes.ChangeTimes(path, entry.Modified);
    }

    private void WriteNode(ArchiveReader reader, ArchiveEntry entry, string path)
    {
        switch (entry.Type)
        {
            case ArchiveEntryType.SymbolicLink:
                FileNodes.LinkSymbolically(entry.LinkName, path);
                break;
            case ArchiveEntryType.HardLink:
                FileNodes.Link(Resolve(entry.LinkName), path);
                break;
            case ArchiveEntryType.CharacterDevice or ArchiveEntryType.BlockDevice or ArchiveEntryType.Fifo:
                FileNodes.Make(path, entry.FileType, LibCExtras.makedev(entry.Device.Major, entry.Device.Minor));
                break;
            default:
                using (var file = FileNodes.Create(path))
                {
                    reader.CopyTo(file);
                }

                break;
        }
    }

    private string Resolve(string name)
    {
        var path = Path.GetFullPath(Path.Join(_root, target.Rename(name))).TrimEnd('/');
        if (path != _root && !path.StartsWith(_root + "/", StringComparison.Ordinal))
        {
            throw new CliException($"the archive names a file outside of {target.Folder}: {name}");
        }

        for (var folder = path; folder.Length > _root.Length; folder = Path.GetDirectoryName(folder)!)
        {
            if (folder != path && _links.Contains(folder))
            {
                throw new CliException($"the archive has a file behind a symbolic link of its own: {name}");
            }
        }

        return path;
    }
}
