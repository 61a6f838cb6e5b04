using SwarmNet.Grammar;
using SwarmNet.Linux;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Where a folder's repository is, found without git, so that a git that fails is not taken for a missing repository.</summary>
/// <param name="GitDir">Its <c>.git</c>, which may be a file that names the real folder.</param>
/// <param name="WorkTree">The top of its checkout.</param>
internal sealed record GitRepository(string GitDir, string WorkTree)
{
    private const string LinkPrefix = "gitdir:";

    /// <summary>Whether GIT_DIR names it, as for a checkout of a bare repository.</summary>
    public bool IsOfEnvironment { get; private init; }

    /// <summary>The ignore rules that are not in the checkout.</summary>
    public string ExcludeFile => Path.Join(CommonFolder(), "info", "exclude");

    public string ConfigFile => Path.Join(CommonFolder(), "config");

    /// <summary>Whether its configuration names a further file of ignore rules.</summary>
    public bool HasConfiguredRules => StoredPath.IsFile(ConfigFile)
        && File.ReadLines(ConfigFile).Any(line => line.TrimStart().StartsWith("excludesFile", StringComparison.OrdinalIgnoreCase));

    /// <summary>The nearest folder at or above this one that has a <c>.git</c>; null if there is none.</summary>
    public static string? TopOf(string? folder) => folder is null || IsTop(folder) ? folder : TopOf(LocalPath.Parent(folder));

    public static bool IsTop(string folder) => LocalFiles.Current.StatusOf(LocalPath.Join(folder, ".git")) is not null;

    /// <summary>Null without a repository. A hook's GIT_DIR is that of the hook's own repository, so a nearer one wins.</summary>
    public static GitRepository? Of(string folder)
    {
        var found = TopOf(folder) is { } top ? new GitRepository(LocalPath.Join(top, ".git"), top) : null;
        if (PathIn("GIT_DIR") is not { } named || !StoredPath.IsFile(Path.Join(named, "HEAD")))
        {
            return found;
        }

        var tree = PathIn("GIT_WORK_TREE") ?? found?.WorkTree ?? folder;
        var isAround = $"{folder}/".StartsWith($"{tree.TrimEnd('/')}/", LocalPath.Comparison);
        var isNearer = found is null || tree.Length > found.WorkTree.Length;
        return isAround && isNearer ? new(named, tree) { IsOfEnvironment = true } : found;
    }

    private static string? PathIn(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 } path
        ? ProjectPath.Resolve(LocalPath.Full(path), LocalFiles.Current)
        : null;

    /// <summary>gitrepository-layout(5): a submodule's <c>.git</c> is a file, and a linked work tree shares another's folder.</summary>
    private string CommonFolder()
    {
        var own = GitDir;
        if (StoredPath.IsFile(own) && File.ReadAllText(own) is var link && link.StartsWith(LinkPrefix, StringComparison.Ordinal))
        {
            own = Path.Combine(WorkTree, link[LinkPrefix.Length..].Trim());
        }

        var common = Path.Join(own, "commondir");
        return StoredPath.IsFile(common) ? Path.Combine(own, File.ReadAllText(common).Trim()) : own;
    }
}
