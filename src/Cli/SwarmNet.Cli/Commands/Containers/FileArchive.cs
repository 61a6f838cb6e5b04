using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Grammar;
using SwarmNet.Linux;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands;

/// <summary>Files of this machine as tar archives. What is unpacked belongs to who unpacks it, and stays in its folder whatever the archive says.</summary>
/// <param name="target">Where to unpack.</param>
internal sealed class FileArchive(CopyTarget target)
{
    private readonly LocalFiles _files = LocalFiles.Current;
    private readonly string _root = LocalPath.Full(target.Folder).TrimEnd('/');

    // Nothing is written through a link that came with the archive.
    private readonly HashSet<string> _links = new(StringComparer.Ordinal);
    private readonly HashSet<string> _targets = new(StringComparer.Ordinal);

    // Writing into a folder changes its time, so folders get theirs at the end.
    private readonly List<(string Path, DateTimeOffset Time)> _folders = [];

    /// <summary>Writes an archive of a file or a whole folder, which has the given name in it.</summary>
    public static void Pack(Stream output, string source, string name, ShrunkFiles? shrunk = null)
    {
        var writer = new ArchiveWriter(output) { Shrunk = shrunk };
        Add(writer, source, name);
        writer.Finish();
    }

    public void Unpack(Stream archive)
    {
        var reader = new ArchiveReader(archive);
        var last = "";
        string? report = null;
        try
        {
            while (reader.Next() is { } entry)
            {
                report = ShrunkFiles.ReportIn(entry);
                if (report is not null)
                {
                    break;
                }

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
            _files.SetTime(path, time);
        }

        if (report is not null)
        {
            throw new CliException(report);
        }
    }

    /// <summary>Adds a file or a whole folder to an archive, without the paths that <paramref name="skips"/> selects.</summary>
    public static void Add(ArchiveWriter writer, string path, string name, Func<string, bool>? skips = null)
    {
        if (skips?.Invoke(path) == true)
        {
            return;
        }

        var files = SourceFiles.Current;
        files.Pack(writer, path, name);
        foreach (var child in files.Require(path).IsFolder ? files.List(path) : [])
        {
            Add(writer, $"{path}/{child}", $"{name}/{child}", skips);
        }
    }

    private void Write(ArchiveReader reader, ArchiveEntry entry, string path)
    {
        if (_links.Remove(path) || IsAliasOfOwnLink(path))
        {
            _files.Remove(path);
        }

        var there = _files.StatusOf(path);
        if (entry.Type == ArchiveEntryType.Directory)
        {
            if (path == _root)
            {
                return;
            }

            if (there is not null && _files.StatusOf(path + "/") is not { IsFolder: true })
            {
                throw new CliException($"cannot overwrite non-directory {GoText.Quote(path)} with directory {GoText.Quote(_root)}");
            }

            _files.CreateFolder(path);
            _files.SetMode(path, entry.Mode);
            _folders.Add((path, entry.Modified));
            return;
        }

        if (there is { IsFolder: true })
        {
            throw new CliException($"cannot overwrite directory {GoText.Quote(path)} with non-directory {GoText.Quote(_root)}");
        }

        _files.CreateFolder(LocalPath.Parent(path)!);
        if (entry.Type == ArchiveEntryType.File)
        {
            Replace(reader, entry, path);
        }
        else
        {
            var local = entry.Type == ArchiveEntryType.HardLink ? entry with { LinkName = Resolve(entry.LinkName) } : entry;
            _files.Remove(path);
            _files.Unpack(reader, local, path);
        }

        if (_files.ReadLink(path) is not { } linked)
        {
            _files.SetMode(path, entry.Mode);
        }
        else
        {
            _links.Add(path);
            _targets.Add(linked);
        }

        _files.SetTime(path, entry.Modified);
    }

    /// <summary>Keeps the earlier file until the new one is whole. A sync for each file of a folder would take too long.</summary>
    private void Replace(ArchiveReader reader, ArchiveEntry entry, string path)
    {
        var aside = PrivateFiles.NameBeside(path);
        try
        {
            _files.Unpack(reader, entry, aside);
            _files.Commit(aside, path, syncs: !entry.Name.Contains('/', StringComparison.Ordinal));
        }
        catch (Exception error) when (_files.StatusOf(aside) is not null)
        {
            _files.Remove(aside);
            if (error is InvalidDataException)
            {
                throw;
            }

            throw new CliException($"{GoText.Quote(path)} was not copied: {error.Message}");
        }
    }

    private string Resolve(string name)
    {
        if (OperatingSystem.IsWindows() && !target.Rename(name).Split('/').All(IsWindowsName))
        {
            throw new CliException($"Windows cannot have a file with the name {GoText.Quote(name)}: copy to - to get an archive");
        }

        var path = LocalPath.Full(LocalPath.Join(_root, target.Rename(name))).TrimEnd('/');
        if (path != _root && !path.StartsWith(_root + "/", StringComparison.Ordinal))
        {
            throw new CliException($"the archive names a file outside of {target.Folder}: {name}");
        }

        for (var folder = path; folder.Length > _root.Length + 1; folder = LocalPath.Parent(folder)!)
        {
            if (folder != path && (_links.Contains(folder) || IsAliasOfOwnLink(folder)))
            {
                throw new CliException($"the archive has a file behind a symbolic link of its own: {name}");
            }
        }

        return path;
    }

    /// <summary>Other systems have several spellings of one name, so a link is recognized by its target there.</summary>
    private bool IsAliasOfOwnLink(string path) =>
        !OperatingSystem.IsLinux() && path != _root && _files.ReadLink(path) is { } linked && _targets.Contains(linked);

    private static bool IsWindowsName(string name) =>
        name is "." or ".." || (name is not [.., '.' or ' '] && !name.AsSpan().ContainsAny(Path.GetInvalidFileNameChars()));
}
