using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using static SwarmNet.Cli.Commands.Projects.ProjectChoices;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>What a plan tells the user. Paths are relative to the project.</summary>
internal sealed class PlanNotes(bool listsAll)
{
    private const int PathsShown = 50;

    public List<string> Conflicts { get; } = [];

    public List<string> Removed { get; } = [];

    /// <summary>The files that stay although the checkout lacks them.</summary>
    public List<string> Kept { get; } = [];

    /// <summary>The files that a version keeps, and that the swarm no longer has.</summary>
    public List<string> Missing { get; } = [];

    /// <summary>The files that stay because a task has changed them.</summary>
    public List<string> Spared { get; } = [];

    /// <summary>What the checkout has and does not send, each with the reason.</summary>
    public List<string> Withheld { get; } = [];

    /// <summary>The mounts in which the checkout has other owners or modes.</summary>
    public List<string> OtherPermissions { get; } = [];

    public List<string> Sentences { get; } = [];

    /// <summary>The files that have only the pointer to their content in Git LFS.</summary>
    public List<string> LfsPointers { get; } = [];

    /// <summary>Why git could not say whether the kept files were deleted on purpose, or whether it tracks withheld ones.</summary>
    public string? GitFailure { get; set; }

    private string[] GitWarning =>
        GitFailure is null ? [] : [$"warning: git has failed, so no absent file is removed, and no ignored one is sent: {GitFailure}"];

    public IEnumerable<string> Lines => Sentences.Concat(GitWarning).Concat(new (string Heading, List<string> Paths)[]
    {
        ("Removing these files, which this version does not have:", Removed),
        ($"warning: keeping these files, which the project lacks (swarm up --{RemoveFlag} PATH removes them):", Kept),
        ("warning: keeping these files, which this version does not have, because a task has changed them:", Spared),
        ("warning: these files were deployed earlier, and neither this version nor their volume has them:", Missing),
        ("warning: sending Git LFS pointers in place of these files (git lfs pull fetches their content):", LfsPointers),
        ($"Not sending these paths, nor edits in them (--{SendFlag} PATH sends one from now on):", Withheld),
        ($"Keeping the deployed owners and modes, which differ in this checkout (--{PermissionsFlag} sends them):", OtherPermissions),
    }.Where(part => part.Paths.Count > 0).Select(part => part.Heading + List(part.Paths)));

    /// <summary>One indented line for each path.</summary>
    public string List(IEnumerable<string> paths)
    {
        var all = paths.Distinct().Order(StringComparer.Ordinal).ToList();
        var shown = listsAll ? all.Count : PathsShown;
        return string.Concat(all.Take(shown).Select(path => $"\n  {(path.Any(char.IsControl) ? GoText.Quote(path) : path)}"))
            + (all.Count > shown ? $"\n  and {all.Count - shown} more, which --dry-run lists" : "");
    }

    public void RefuseConflicts(string remedy)
    {
        if (Conflicts.Count > 0)
        {
            throw new CliException($"both the project and a task have changed these files, so nothing was deployed:{List(Conflicts)}\n"
                + $"{remedy} both versions equal: swarm cp copies a file out of a task, and into it.");
        }
    }
}
