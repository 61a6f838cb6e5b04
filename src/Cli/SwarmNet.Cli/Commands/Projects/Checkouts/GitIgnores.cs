using System.Text;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.FileSets;
using SwarmNet.Grammar;
using SwarmNet.Linux;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>What one repository's rules ignore below a folder. Where rules exist and git cannot apply them, it throws.</summary>
/// <param name="top">The folder.</param>
/// <param name="usesRepository">False for a project that was copied without its repository, which still has its ignore files.</param>
/// <param name="unread">A repository that git has failed to read. Its own rules count too.</param>
internal sealed class GitIgnores(string top, bool usesRepository, GitRepository? unread)
{
    // macOS finds a file in any case of its name, so a Compose file may spell it otherwise than git does.
    private static readonly StringComparer s_comparer = OperatingSystem.IsMacOS() ? StringComparer.OrdinalIgnoreCase : LocalPath.Comparer;

    private readonly HashSet<string> _checkedFolders = [];
    private readonly bool _hasGit = GitCommand.IsInstalled;

    /// <summary>Why <see cref="Check"/> has returned null.</summary>
    public string Failure { get; private set; } = "";

    private HashSet<string> Ignored => field ??= FindIgnored();

    private HashSet<string> Untracked => field ??= Require(Ask(git => git.Fields("ls-files", "-z", "--others", "--exclude-standard")))
        .Select(line => LocalPath.Join(top, line)).ToHashSet(s_comparer);

    private string WorkTree => unread?.WorkTree ?? top;

    public static string[]? List(GitCommand git) =>
        git.Fields("ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory");

    /// <summary>Whether a path is here and ignored. A folder stands for all that is in it.</summary>
    public bool Contains(string path)
    {
        var folder = LocalPath.Parent(path);
        while (folder?.Length >= WorkTree.Length && !_checkedFolders.Contains(folder))
        {
            RequireApplied(LocalPath.Join(folder, ".gitignore"));
            _checkedFolders.Add(folder);
            folder = LocalPath.Parent(folder);
        }

        return Ignored.Contains(KeyOf(path));
    }

    /// <summary>
    /// Whether an untracked file is ignored although git has not listed it so. Git takes a failed read of a folder for the folder's end,
    /// and says nothing. So it is asked by name about a file that is in none of its lists.
    /// </summary>
    public bool HasOverlooked(string path)
    {
        var isBelow = path.Length > top.Length;
        if (!_hasGit || !isBelow || LocalFiles.Current.StatusOf(path) is not ({ IsRegular: true } or { IsLink: true }))
        {
            return false;
        }

        var isListed = Untracked.Contains(path) || FileManifests.Ancestry(path).Select(KeyOf).Any(Ignored.Contains);
        if (isListed)
        {
            return false;
        }

        // Git refuses a path that leads through a link.
        var folder = LocalPath.Parent(path)!;
        return ProjectPath.Resolve(folder) == folder && Require(Check([path])).Count > 0;
    }

    /// <summary>Those of the files, present or not, that the rules match; null if git fails.</summary>
    public HashSet<string>? Check(IReadOnlyList<string> files)
    {
        // git-check-ignore(1): 1 means that none is ignored.
        var input = string.Concat(files.Select(file => file + '\0'));
        string[] arguments = ["check-ignore", "-z", "--no-index", "--stdin"];
        return Ask(git => git.Run(arguments, input, GitCommand.ReadText) is (0 or 1, var text) ? git.Split(text) : null)?.ToHashSet();
    }

    /// <summary>On macOS, git composes the accents that the disk lists decomposed. Both spellings lead to one file.</summary>
    private static string KeyOf(string path)
    {
        var mayDiffer = OperatingSystem.IsMacOS() && !Ascii.IsValid(path);
        return mayDiffer && LocalFiles.Current.IdentityOf(path) is { Length: > 0 } identity ? identity : path;
    }

    /// <summary>Git skips a file of rules that it cannot read. Reading it here turns that into an exception.</summary>
    private void RequireApplied(string file)
    {
        var hasRules = LocalFiles.Current.StatusOf(file) is { IsRegular: true }
            && File.ReadLines(file).Any(line => line.Trim() is not ("" or ['#', ..]));
        if (hasRules && !_hasGit)
        {
            throw new CliException($"git is needed to tell from {file} which files are data: install it");
        }
    }

    private HashSet<string> FindIgnored()
    {
        if (unread is not null)
        {
            RequireApplied(unread.ExcludeFile);
        }

        if (!_hasGit)
        {
            if (unread is { HasConfiguredRules: true })
            {
                throw new CliException($"git is needed to tell from {unread.ConfigFile} which files are data: install it");
            }

            return [];
        }

        var lines = Require(Ask(List));

        // git also lists a folder that is not ignored itself if all its files are.
        var parents = lines.Select(line => LocalPath.Parent(line.TrimEnd('/')) + "/").ToHashSet();
        return lines.Where(line => !parents.Contains(line)).Select(line => KeyOf(LocalPath.Join(top, line.TrimEnd('/'))))
            .ToHashSet(s_comparer);
    }

    private T Require<T>(T? answer) => answer ?? throw new CliException(
        $"git cannot tell which files in {top} are data ({Failure}): make `git status --ignored` work there\nNothing was deployed.");

    private string[]? Ask(Func<GitCommand, string[]?> question)
    {
        if (!usesRepository && !StoredPath.IsFolder(Path.GetTempPath()))
        {
            throw new CliException($"the temporary folder {Path.GetTempPath()} does not exist: create it, or set TMPDIR to another");
        }

        var empty = usesRepository ? null : Directory.CreateTempSubdirectory("swarm-up-");
        try
        {
            var git = empty is null ? new(top) : WithEmptyRepository(empty.FullName);
            var answer = question(git);
            Failure = git.Failure;
            return answer;
        }
        finally
        {
            empty?.Delete(recursive: true);
        }
    }

    /// <summary>Git applies rules only in a repository. If that cannot be made, the question fails.</summary>
    private GitCommand WithEmptyRepository(string folder)
    {
        _ = new GitCommand(folder).Text("init", "--quiet", "--bare", "--template=", folder);
        string[] location = [$"--git-dir={folder}", $"--work-tree={WorkTree}"];
        if (unread is null)
        {
            return new(top, location);
        }

        if (StoredPath.IsFile(unread.ExcludeFile))
        {
            File.Copy(unread.ExcludeFile, Path.Join(Directory.CreateDirectory(Path.Join(folder, "info")).FullName, "exclude"));
        }

        // Its configuration may name one more file of rules.
        return new(top, [.. location, "-c", $"include.path={unread.ConfigFile}", "-c", "core.fsmonitor=false"]);
    }
}
