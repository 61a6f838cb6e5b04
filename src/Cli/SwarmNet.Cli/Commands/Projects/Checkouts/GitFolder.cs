using SwarmNet.Features.Projects;
using SwarmNet.Grammar;
using SwarmNet.Linux;

using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>A folder as git itself lists it, with the submodules and other repositories in it.</summary>
internal sealed class GitFolder : IGitFolder
{
    private const string SubmoduleMode = "160000";

    private readonly string _top;
    private readonly HashSet<string> _tracked = new(LocalPath.Comparer);
    private readonly HashSet<string> _leftOut = new(LocalPath.Comparer);
    private readonly GitIgnores _ignores;

    // For each folder that was asked about, the outermost repository below the top that has it; null if there is none.
    private readonly Dictionary<string, GitFolder?> _nested = new(LocalPath.Comparer);

    public GitFolder(string top, bool isNested = false)
    {
        _top = top;

        // Git would pass over a damaged repository, and answer for the one around it.
        var git = isNested ? new GitCommand(top, "--git-dir=.git", "--work-tree=.") : new GitCommand(top);
        var hasIndex = TryReadIndex(git, top);

        // A repository around it, such as that of a home folder, may ignore it as a whole.
        var ignored = hasIndex && _tracked.Count == 0 ? GitIgnores.List(git) : [];
        var hasAnswered = hasIndex && ignored is not null;
        Tracked = hasAnswered && !ignored!.Contains("./") ? _tracked : null;

        var unread = hasAnswered ? null : GitRepository.Of(top);
        Failure = unread is null ? null : git.Failure;
        _ignores = new GitIgnores(top, usesRepository: Tracked is not null, unread);
        if (_tracked.Count == 0)
        {
            _leftOut.UnionWith(DeclaredSubmodules().Where(path => FolderScan.KindOf(path) != HostPathKind.Filled));
        }
    }

    public IReadOnlySet<string>? Tracked { get; }

    public IReadOnlySet<string> LeftOut => _leftOut;

    public string? Failure { get; private set; }

    public bool IsIgnored(string path)
    {
        if (_ignores.Contains(path))
        {
            return true;
        }

        if (NestedAround(path) is { } nested)
        {
            return nested.IsIgnored(path);
        }

        return !_tracked.Contains(path) && _ignores.HasOverlooked(path);
    }

    public IReadOnlySet<string>? WouldIgnore(IReadOnlyList<string> files)
    {
        var ignored = _ignores.Check(files);
        if (ignored is null)
        {
            Failure ??= GitCommand.IsInstalled ? _ignores.Failure : null;
            return null;
        }

        foreach (var group in files.GroupBy(NestedAround).Where(group => group.Key is not null))
        {
            ignored.UnionWith(group.Key!.WouldIgnore([.. group]) ?? group.ToHashSet());
            Failure ??= group.Key.Failure;
        }

        return ignored;
    }

    public IReadOnlySet<string> Committed(string root, IReadOnlyList<FileEntry> files) =>
        Tracked is null ? [] : GitHistory.Find(_top, root, files);

    /// <summary>Git's answers stop at the top of another repository, so that one is asked too.</summary>
    private GitFolder? NestedAround(string path)
    {
        if (LocalPath.Parent(path) is not { } folder || folder.Length <= _top.Length)
        {
            return null;
        }

        if (!_nested.TryGetValue(folder, out var nested))
        {
            nested = NestedAround(folder) ?? (GitRepository.IsTop(folder) ? new GitFolder(folder, isNested: true) : null);
            _nested[folder] = nested;
        }

        return nested;
    }

    /// <summary>A checkout without its repository names its submodules only in this file.</summary>
    private IEnumerable<string> DeclaredSubmodules()
    {
        var file = LocalPath.Join(_top, ".gitmodules");
        var lines = StoredPath.IsFile(file) ? File.ReadAllLines(file) : [];
        var settings = lines.Select(line => line.Split('=', 2, StringSplitOptions.TrimEntries));
        return settings.Where(setting => setting is ["path", _]).Select(setting => LocalPath.Join(_top, setting[1].Trim('"')));
    }

    private bool TryReadIndex(GitCommand git, string folder)
    {
        // In a submodule whose .git is no repository, the one around it answers with the submodule itself.
        var lines = git.Fields("ls-files", "-z", "-t", "--stage")?.Select(line => line.Split('\t', 2)).ToList();
        if (lines is null || lines.Exists(parts => parts is not [_, not "./"]))
        {
            return false;
        }

        foreach (var parts in lines)
        {
            var (words, path) = (parts[0].Split(' '), LocalPath.Join(folder, parts[1]));
            var isEmptySubmodule = words[1] == SubmoduleMode && !(GitRepository.IsTop(path) && TryReadIndex(new(path), path));
            if (words[0] == "S" || isEmptySubmodule)
            {
                _leftOut.Add(path);
            }

            while (_tracked.Add(path) && path != _top)
            {
                path = LocalPath.Parent(path) ?? _top;
            }
        }

        return true;
    }
}
