using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using static Tmds.Linux.LibC;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Lists a project's file or folder with the digests of its files. Links stay links, so nothing outside is read.</summary>
internal sealed class FolderScan
{
    private readonly SortedDictionary<string, FileEntry> _entries = new(StringComparer.Ordinal);
    private readonly HashSet<string> _skipped;
    private readonly string _root;
    private readonly string _name;
    private long _bytes;

    /// <param name="root">Where it is on this machine. If nothing is there, it is an empty folder.</param>
    /// <param name="name">Its path in the project, for messages.</param>
    /// <param name="skipped">The paths below it that are left out.</param>
    public FolderScan(string root, string name, HashSet<string> skipped)
    {
        (_root, _name, _skipped) = (root, name, skipped);
        Add("");
    }

    /// <summary>What the user may not look at counts as filled.</summary>
    public static HostPathKind KindOf(string path)
    {
        try
        {
            return HostPaths.KindOf(path);
        }
        catch (Exception error) when (error is UnauthorizedAccessException or LinuxException { Errno: Errno.EACCES })
        {
            return HostPathKind.Filled;
        }
    }

    /// <summary>Null if nothing is there. A link at the path's end is not followed.</summary>
    public static ScopedFile? Open(string path) =>
        FileNodes.TryGetStatus(path) is null ? null : new(FileDescriptor.Open(path, O_PATH | O_NOFOLLOW));

    /// <summary>Adds a file or folder without its content, as it is on this machine.</summary>
    public void AddEmpty(string path)
    {
        using var file = Open(Path.Join(_root, path));
        if (file is not null && FileManifests.DescribeEmpty(file, path) is { Kind: Kind.File or Kind.Folder } entry)
        {
            AddEmpty(entry);
        }
    }

    /// <summary>Adds an entry without its content, and the folders above it that are missing.</summary>
    public void AddEmpty(FileEntry entry)
    {
        var parent = FileManifests.ParentOf(entry.Path);
        if (entry.Path != "" && !_entries.ContainsKey(parent))
        {
            AddEmpty(parent);
            AddMountPoint(parent, isFile: false);
        }

        if (entry.Path == "" || _entries.GetValueOrDefault(parent)?.Kind == Kind.Folder)
        {
            _entries.TryAdd(entry.Path, FileManifests.Emptied(entry));
        }
    }

    public void AddMountPoint(string path, bool isFile) =>
        AddEmpty(new FileEntry { Path = path, Kind = isFile ? Kind.File : Kind.Folder, Mode = FileManifests.FolderMode });

    public FileManifest ToManifest(IEnumerable<string> dataPaths)
    {
        AddMountPoint("", isFile: false);
        var manifest = new FileManifest { Entries = { _entries.Values }, DataPaths = { dataPaths.Order(StringComparer.Ordinal) } };
        return FileManifests.Flaw(manifest) is { } flaw ? throw Refusal(flaw) : manifest;
    }

    private CliException Refusal(string reason) => new($"{_name} cannot travel with the deployment: {reason}. "
        + "Mount a smaller folder, put the files into an image or a volume, or mount an absolute path of a host");

    private void Add(string path)
    {
        try
        {
            using var file = _skipped.Contains(path) ? null : Open(Path.Join(_root, path));
            if (file is null)
            {
                return;
            }

            _bytes += file.IsFolder ? 0 : (long)(ulong)file.Status.stx_size;
            if (_bytes > FileManifests.MaxContentBytes || _entries.Count > FileManifests.MaxEntries)
            {
                throw Refusal($"it has more than {FileManifests.MaxContentBytes >> 30} GiB or {FileManifests.MaxEntries} files");
            }

            if (!System.Text.Unicode.Utf8.IsValid(PathEncoding.GetBytes(path + (file.IsLink ? file.ReadLink() : ""))))
            {
                throw new CliException($"the name or link of {FileManifests.Join(_name, path)} is not UTF-8: rename it");
            }

            if (FileManifests.Describe(file, path) is { Kind: not Kind.Special } entry)
            {
                _entries[path] = entry;
            }

            // Git changes its own folder even when it only reads, which would restart the tasks.
            foreach (var name in file.IsFolder ? file.List().Where(name => name != ".git") : [])
            {
                Add(FileManifests.Join(path, name));
            }
        }
        catch (Exception error) when (error is UnauthorizedAccessException or LinuxException { Errno: Errno.EACCES })
        {
            throw new CliException($"you may not read {FileManifests.Join(_name, path)}: change its permissions, or run this as root");
        }
    }
}
