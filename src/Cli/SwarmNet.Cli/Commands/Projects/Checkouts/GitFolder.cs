using SwarmNet.Cli.CommandLine;
using SwarmNet.Grammar;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>A folder as git itself lists it.</summary>
internal sealed class GitFolder : IGitFolder
{
    private const string SubmoduleMode = "160000";

    private readonly string _top;
    private readonly HashSet<string> _tracked = new(LocalPath.Comparer);
    private readonly HashSet<string> _leftOut = new(LocalPath.Comparer);
    private readonly bool _hasIndex;

    public GitFolder(string top)
    {
        _top = top;
        _hasIndex = TryReadIndex(top);

        // A repository around it, such as that of a home folder, may ignore it as a whole.
        Tracked = _hasIndex && (_tracked.Count > 0 || ListIgnored(new(top))?.Contains("./") == false) ? _tracked : null;
    }

    public IReadOnlySet<string>? Tracked { get; }

    public IReadOnlySet<string> LeftOut => _leftOut;

    public IReadOnlySet<string> Ignored => field ??= FindIgnored();

    /// <summary>The nearest folder at or above this one that has a <c>.git</c>; null if there is none.</summary>
    public static string? RepositoryOf(string? folder) =>
        folder is null || Path.Exists(LocalPath.Join(folder, ".git")) ? folder : RepositoryOf(LocalPath.Parent(folder));

    public IReadOnlySet<string>? WouldIgnore(IReadOnlyList<string> files)
    {
        // git-check-ignore(1): 1 means that none is ignored.
        var input = string.Concat(files.Select(file => file + '\0'));
        return WithRules(git => git.Run(["check-ignore", "-z", "--no-index", "--stdin"], input, GitCommand.ReadText)) is (0 or 1, var text)
            ? text.Split('\0', StringSplitOptions.RemoveEmptyEntries).ToHashSet()
            : null;
    }

    public IReadOnlySet<string> Committed(string root, IReadOnlyList<FileEntry> files) =>
        Tracked is null ? [] : GitHistory.Find(_top, root, files);

    private static string[]? ListIgnored(GitCommand git) =>
        git.Fields("ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory");

    private bool TryReadIndex(string folder)
    {
        var lines = new GitCommand(folder).Fields("ls-files", "-z", "-t", "--stage");
        foreach (var parts in (lines ?? []).Select(line => line.Split('\t', 2)))
        {
            var (words, path) = (parts[0].Split(' '), LocalPath.Join(folder, parts[1]));
            var isEmptySubmodule = words[1] == SubmoduleMode && !(Path.Exists(LocalPath.Join(path, ".git")) && TryReadIndex(path));
            if (words[0] == "S" || isEmptySubmodule)
            {
                _leftOut.Add(path);
            }

            while (_tracked.Add(path) && path != _top)
            {
                path = LocalPath.Parent(path) ?? _top;
            }
        }

        return lines is not null;
    }

    private HashSet<string> FindIgnored()
    {
        var rules = LocalPath.Join(_top, ".gitignore");
        var lines = WithRules(ListIgnored)
            ?? (File.Exists(rules) ? throw new CliException($"git is needed to tell from {rules} which files are data: install it") : []);

        // git also lists a folder that is not ignored itself if all its files are.
        var parents = lines.Select(line => LocalPath.Parent(line.TrimEnd('/')) + "/").ToHashSet();
        return lines.Where(line => !parents.Contains(line)).Select(line => LocalPath.Join(_top, line.TrimEnd('/')))
            .ToHashSet(LocalPath.Comparer);
    }

    /// <summary>A project that was copied without its repository, or whose repository git refuses, still has its ignore rules.</summary>
    private T WithRules<T>(Func<GitCommand, T> ask)
    {
        if (Tracked is not null)
        {
            return ask(new(_top));
        }

        var empty = Directory.CreateTempSubdirectory("swarm-up-");
        try
        {
            _ = new GitCommand(_top).Text("init", "--quiet", "--bare", "--template=", empty.FullName);
            return ask(new(_top, $"--git-dir={empty.FullName}", $"--work-tree={(_hasIndex ? _top : RepositoryOf(_top) ?? _top)}"));
        }
        finally
        {
            empty.Delete(recursive: true);
        }
    }
}
