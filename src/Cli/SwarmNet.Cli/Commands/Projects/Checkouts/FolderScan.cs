using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar;
using SwarmNet.Linux;
using SwarmNet.Portable;
using SwarmNet.Protocol;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Lists a project's file or folder with the digests of its files. Links stay links, so nothing outside is read.</summary>
internal sealed class FolderScan
{
    private readonly SortedDictionary<string, FileEntry> _entries = new(StringComparer.Ordinal);
    private readonly HashSet<string> _skipped;
    private readonly string _root;
    private readonly string _name;
    private readonly (long Bytes, int Entries) _limits;
    private long _bytes;

    /// <param name="root">Where it is on this machine.</param>
    /// <param name="name">Its path in the project, for messages.</param>
    /// <param name="skipped">The paths below it that are left out.</param>
    /// <param name="maxBytes">More content is refused.</param>
    /// <param name="maxEntries">More files are refused.</param>
    public FolderScan(
        string root, string name, HashSet<string> skipped,
        long maxBytes = FileManifests.MaxContentBytes, int maxEntries = FileManifests.MaxEntries)
    {
        (_root, _name, _skipped, _limits) = (root, name, skipped, (maxBytes, maxEntries));
        Add("");
    }

    /// <summary>In the order of their paths. There is none if nothing is at the root.</summary>
    public List<FileEntry> Entries => [.. _entries.Values];

    /// <summary>What the user may not look at counts as filled.</summary>
    public static HostPathKind KindOf(string path)
    {
        try
        {
            return SourceFiles.Current.KindOf(path);
        }
        catch (Exception error) when (LocalFiles.IsDenied(error))
        {
            return HostPathKind.Filled;
        }
    }

    /// <summary>Adds a skipped file or folder without its content, and the folders above it.</summary>
    public void AddEmpty(string path)
    {
        foreach (var part in FileManifests.Ancestry(path))
        {
            var file = SourceFiles.Current.StatusOf(LocalPath.Join(_root, part));
            if (file is not null && FileManifests.DescribeEmpty(file, part) is { Kind: Kind.File or Kind.Folder } entry)
            {
                _entries.TryAdd(part, entry);
            }
        }
    }

    private void Add(string path)
    {
        try
        {
            var location = LocalPath.Join(_root, path);
            var file = _skipped.Contains(path) ? null : SourceFiles.Current.StatusOf(location);
            if (file is null)
            {
                // This throws for a name in a folder that can be listed but not searched, which must not count as deleted.
                if (path.Length > 0 && !_skipped.Contains(path))
                {
                    _ = StoredPath.Exists(location);
                }

                return;
            }

            _bytes += file.IsFolder ? 0 : file.Size;
            if (_bytes > _limits.Bytes || _entries.Count > _limits.Entries)
            {
                throw ManifestDraft.Refusal(_name, $"it has more than {_limits.Bytes >> 30} GiB or {_limits.Entries} files");
            }

            if (!System.Text.Unicode.Utf8.IsValid(PathEncoding.GetBytes(path + file.LinkTarget)))
            {
                throw new CliException($"the name or link of {FileManifests.Join(_name, path)} is not UTF-8: rename it");
            }

            if (FileManifests.Describe(file, path, () => SourceFiles.Current.OpenRead(location)) is { Kind: not Kind.Special } entry)
            {
                _entries[path] = entry;
            }

            // Git changes its own folder even when it only reads, which would restart the tasks.
            foreach (var name in file.IsFolder ? SourceFiles.Current.List(location).Where(name => name != ".git") : [])
            {
                Add(FileManifests.Join(path, name));
            }
        }
        catch (Exception error) when (LocalFiles.IsDenied(error))
        {
            throw new CliException($"you may not read {FileManifests.Join(_name, path)}: change its permissions, or run this as root");
        }
    }
}
