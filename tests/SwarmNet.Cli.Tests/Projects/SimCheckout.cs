using System.Security.Cryptography;
using System.Text;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Features.FileSets;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>A real folder with a repository, which is either git's own or a model of it. Git ignores the names in <see cref="Rules"/>.</summary>
internal sealed class SimCheckout(string top, bool usesRealGit) : ICheckout, IGitFolder
{
    private readonly HashSet<(string Path, string Text)> _history = [];
    private int _folders;
    private int _umask = 0b000_010_010;

    public string Folder { get; private set; } = Directory.CreateDirectory(Path.Join(top, "checkout")).FullName;

    public string Id { get; private set; } = "first";

    public bool HasGit { get; private set; } = true;

    /// <summary>The tracked files, relative to the folder.</summary>
    public SortedSet<string> Index { get; } = new(StringComparer.Ordinal);

    public HashSet<string> Rules { get; } = ["key", "cache"];

    public IReadOnlySet<string>? Tracked { get; private set; }

    public IReadOnlySet<string> LeftOut { get; } = new HashSet<string>();

    public string? Failure => null;

    private HashSet<string> Ignored { get; set; } = [];

    public bool IsIgnored(string path) => Ignored.Contains(path);

    /// <summary>The regular files at or below a path, each with its text.</summary>
    public static SortedDictionary<string, string> Read(string? root)
    {
        var files = Directory.Exists(root) ? Directory.GetFiles(root, "*", SearchOption.AllDirectories) : File.Exists(root) ? [root] : [];
        return new(files.ToDictionary(file => file[root!.Length..].TrimStart('/'), File.ReadAllText), StringComparer.Ordinal);
    }

    public static void CopyTree(string from, string to)
    {
        if (File.Exists(from))
        {
            File.Copy(from, to);
            return;
        }

        Directory.CreateDirectory(to).UnixFileMode = File.GetUnixFileMode(from);
        FileNodes.List(from).ToList().ForEach(name => CopyTree(Path.Join(from, name), Path.Join(to, name)));
    }

    public static void Git(string folder, params string[] arguments) => Assert.That(
        new GitCommand(folder, "-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false").Text(arguments),
        Is.Not.Null, $"git {string.Join(' ', arguments)}");

    public bool Ignores(string path) => path.Split('/').Any(Rules.Contains);

    public IGitFolder Around(string path) => this;

    public IReadOnlySet<string>? WouldIgnore(IReadOnlyList<string> files) => files.Where(file => Ignores(file[Folder.Length..])).ToHashSet();

    public IReadOnlySet<string> Committed(string root, IReadOnlyList<FileEntry> files) => files
        .Where(entry => HasGit && _history.Any(one => Path.Join(Folder, one.Path) == Path.Join(root, entry.Path)
            && entry.Sha256.Span.SequenceEqual(SHA256.HashData(Encoding.UTF8.GetBytes(one.Text)))))
        .Select(entry => Path.Join(root, entry.Path)).ToHashSet();

    public void Write(string path, string text)
    {
        foreach (var folder in FileManifests.Ancestry(path).Skip(1).Reverse().Select(one => Path.Join(Folder, one)).Where(one => !Path.Exists(one)))
        {
            Directory.CreateDirectory(folder).UnixFileMode = (UnixFileMode)(0b111_111_111 & ~_umask);
        }

        var file = Path.Join(Folder, path);
        var mode = File.Exists(file) ? File.GetUnixFileMode(file) : (UnixFileMode)(0b110_110_110 & ~_umask);
        File.WriteAllText(file, text);
        File.SetUnixFileMode(file, mode);
    }

    public void Remove(string path)
    {
        FileTree.Remove(Path.Join(Folder, path));
        Index.RemoveWhere(one => FileManifests.IsWithin(one, path));
    }

    public void Move(string from, string to)
    {
        if (Path.Exists(Path.Join(Folder, from)))
        {
            Directory.Move(Path.Join(Folder, from), Path.Join(Folder, to));
        }

        var moved = Index.Where(one => FileManifests.IsWithin(one, from)).ToList();
        Index.ExceptWith(moved);
        Index.UnionWith(moved.Select(one => to + one[from.Length..]));
    }

    public void RenameFolder() => Directory.Move(Folder, Folder = Path.Join(top, $"renamed{++_folders}"));

    /// <summary>Replaces the folder by one that has only the tracked files.</summary>
    public void Clone(int umask, bool hasGit)
    {
        var old = Folder;
        Id = $"clone{++_folders}";
        (Folder, HasGit, _umask) = (Directory.CreateDirectory(Path.Join(top, Id)).FullName, hasGit, umask);
        Index.ToList().ForEach(path => Write(path, File.ReadAllText(Path.Join(old, path))));
        FileTree.Remove(old);
    }

    /// <summary>Commits the tracked files, and returns the checkout as the planner sees it.</summary>
    public ICheckout Commit()
    {
        if (usesRealGit)
        {
            return CommitWithGit();
        }

        _history.UnionWith(Index.Select(path => (path, File.ReadAllText(Path.Join(Folder, path)))));
        Tracked = HasGit ? Index.SelectMany(FileManifests.Ancestry).Select(path => Path.Join(Folder, path)).ToHashSet() : null;
        Ignored = Directory.GetFileSystemEntries(Folder, "*", SearchOption.AllDirectories)
            .Where(path => Ignores(path[Folder.Length..]) && Tracked?.Contains(path) != true).ToHashSet();
        return this;
    }

    private Checkout CommitWithGit()
    {
        var repository = Path.Join(top, "repository");
        string[] places = [$"--git-dir={repository}", $"--work-tree={Folder}"];
        File.WriteAllLines(Path.Join(Folder, ".gitignore"), Rules);
        Git(Folder, [.. places, "init", "--template="]);
        File.Delete(Path.Join(repository, "index"));
        Git(Folder, [.. places, "add", "--force", ".gitignore", .. Index]);
        Git(Folder, [.. places, "commit", "--allow-empty", "--message=next"]);
        if (HasGit && !Path.Exists(Path.Join(Folder, ".git")))
        {
            File.WriteAllText(Path.Join(Folder, ".git"), $"gitdir: {repository}\n");
        }

        return new(Folder);
    }
}
