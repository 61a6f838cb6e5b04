using System.Formats.Tar;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Linux;
using Tmds.Linux;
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
        // Not pax: what .NET reads of that has no line feeds in names.
        using var writer = new TarWriter(output, TarEntryFormat.Gnu, leaveOpen: true);
        Add(writer, source, name);
    }

    public void Unpack(Stream archive)
    {
        using var reader = new TarReader(archive, leaveOpen: true);
        var last = "";
        while (Next(reader, last) is { } entry)
        {
            if (entry.EntryType != TarEntryType.GlobalExtendedAttributes)
            {
                Write(entry, Resolve(entry.Name));
                last = entry.Name;
            }
        }

        foreach (var (path, time) in Enumerable.Reverse(_folders))
        {
            FileNodes.ChangeTimes(path, time);
        }
    }

    private static TarEntry? Next(TarReader reader, string last)
    {
        try
        {
            return reader.GetNextEntry();
        }
        catch (InvalidDataException e)
        {
            var copied = last.Length > 0 ? $"all up to {GoText.Quote(last)} is copied, and what follows" : "nothing is copied: what the engine sent";
            throw new CliException($"{copied} cannot be read, such as a long name with a line feed in it: {e.Message}");
        }
    }

    private static void Add(TarWriter writer, string path, string name)
    {
        var status = FileNodes.TryGetStatus(path) ?? throw new CliException($"lstat {path}: no such file or directory");
        var type = status.stx_mode & S_IFMT;
        if (type == S_IFSOCK)
        {
            // Archives have none.
            return;
        }

        writer.WriteEntry(path, name);
        if (type == S_IFDIR)
        {
            foreach (var child in Directory.EnumerateFileSystemEntries(path).Order(StringComparer.Ordinal))
            {
                Add(writer, child, $"{name}/{Path.GetFileName(child)}");
            }
        }
    }

    private void Write(TarEntry entry, string path)
    {
        var isFolder = Directory.Exists(path) && new FileInfo(path).LinkTarget is null;
        if (entry.EntryType == TarEntryType.Directory)
        {
            if (path == _root)
            {
                return;
            }

            if (!isFolder && Path.Exists(path) && !Directory.Exists(path))
            {
                throw new CliException($"cannot overwrite non-directory {GoText.Quote(path)} with directory {GoText.Quote(_root)}");
            }

            Directory.CreateDirectory(path);
            File.SetUnixFileMode(path, entry.Mode);
            _folders.Add((path, entry.ModificationTime));
            return;
        }

        if (isFolder)
        {
            throw new CliException($"cannot overwrite directory {GoText.Quote(path)} with non-directory {GoText.Quote(_root)}");
        }

        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.Delete(path);
        switch (entry.EntryType)
        {
            case TarEntryType.SymbolicLink:
                File.CreateSymbolicLink(path, entry.LinkName);
                _links.Add(path);
                break;
            case TarEntryType.HardLink:
                Link(Resolve(entry.LinkName), path);
                break;
            default:
                entry.ExtractToFile(path, overwrite: false);
                File.SetUnixFileMode(path, entry.Mode);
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

    private static unsafe void Link(string existing, string path)
    {
        using CString from = new(existing);
        using CString to = new(path);
        if (link(from, to) != 0)
        {
            LinuxException.ThrowLast($"link {existing} {path}");
        }
    }
}
