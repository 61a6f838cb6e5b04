using SwarmNet.Features.FileSets;
using SwarmNet.Grammar;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>A path of the project in the checkout. The paths of files are relative to it.</summary>
internal sealed class MountedPath(ProjectPlan plan, ICheckout checkout, string folder, string path)
{
    public ProjectPlan Plan => plan;

    /// <summary>Relative to the project.</summary>
    public string Name => path;

    /// <summary>Where it is on this machine.</summary>
    public string Root { get; } = ProjectPath.Locate(folder, path);

    public string ProjectFolder => ProjectPath.Locate(folder, ".");

    public IGitFolder Git => field ??= checkout.Around(path);

    public List<string> Mirrors => field ??= Within(plan.Choices.Mirrors);

    private List<string> Removable => field ??= [.. Mirrors, .. Within(plan.Choices.RemoveAbsent)];

    /// <summary>The path under the name that a deployed version had; null without one.</summary>
    public MountedPath? FormerIn(DeployedFiles? deployed) => deployed is null ? null : new(plan, checkout, folder, deployed.Record.Path);

    public string NameOf(string file) => FileManifests.Join(path, file);

    public string Locate(string file) => LocalPath.Join(Root, file);

    /// <summary>The parts of this path that the project's paths cover. One above it covers all of it.</summary>
    public List<string> Within(IEnumerable<string> paths) =>
        [.. paths.Select(other => ProjectPath.Below(folder, path, other) is null ? Below(other) : "").OfType<string>()];

    /// <summary>The rest of a project's path below this one; null if it is elsewhere.</summary>
    public string? Below(string other) => ProjectPath.Below(folder, other, path);

    public bool IsMirror(string file) => Mirrors.Exists(mirror => FileManifests.IsWithin(file, mirror));

    /// <summary>Whether the user has said that the file goes if the checkout lacks it.</summary>
    public bool IsRemovable(string file) => Removable.Exists(one => FileManifests.IsWithin(file, one));

    /// <summary>What git says now about a file of the checkout. Without git, it is what was recorded.</summary>
    public Tracking TrackingOf(string file, DeployedFiles? previous) => Git.Tracked switch
    {
        null => previous?.TrackingOf(file) ?? Tracking.Unknown,
        var tracked => tracked.Contains(Locate(file)) ? Tracking.Tracked : Tracking.Untracked,
    };

    /// <summary>What this very checkout had when it was last deployed from.</summary>
    public SentFiles SentBefore(DeployedFiles? previous) =>
        new(previous?.Record.Checkouts.FirstOrDefault(one => one.CheckoutId == checkout.Id));

    /// <summary>The checkout's files with the owners and modes that they get in the swarm.</summary>
    public List<FileEntry> WithPermissions(List<FileEntry> local, DeployedFiles? previous, IReadOnlyDictionary<string, FileEntry> deployed)
    {
        var entries = plan.Choices.SendsPermissions ? local
            : PermissionsOf(previous).Apply(local, deployed, one => TrackingOf(one, previous));
        if (!entries.SequenceEqual(local))
        {
            plan.Notes.OtherPermissions.Add(path);
        }

        return entries;
    }

    /// <summary>The version of a manifest, whose content comes from the checkout, or else from the previous version.</summary>
    public PathVersion VersionOf(FileManifest manifest, bool isWritable, List<FileEntry> local, DeployedFiles? previous)
    {
        plan.Notes.Sentences.AddRange(SourceFiles.LineEndWarnings(Root, () => local.Select(entry => entry.Path)));
        plan.Notes.LfsPointers.AddRange(local.Where(IsLfsPointer).Select(entry => NameOf(entry.Path)));
        var here = local.ToDictionary(entry => entry.Path);
        var borrowed = manifest.Entries
            .Where(entry => entry.SizeBytes > 0 && !FileManifests.HaveSameContent(entry, here.GetValueOrDefault(entry.Path)))
            .Select(entry => entry.Path).ToHashSet();
        var aboveKept = manifest.Entries.Where(entry => !here.ContainsKey(entry.Path))
            .SelectMany(entry => FileManifests.Ancestry(entry.Path).Skip(1)).ToHashSet();
        var version = PathVersion.Of(path, isWritable, manifest, Recorded);
        var untracked = local.Where(entry => TrackingOf(entry.Path, previous) != Tracking.Tracked);
        version.Record.Checkouts.AddRange(PermissionsOf(previous).Remember(local, isWritable ? [] : SentFiles.Remember(untracked)));
        return version with { Root = Root, Borrowed = borrowed, Basis = borrowed.Count > 0 ? previous!.Files : null };

        Tracking Recorded(string file)
        {
            // A folder that loses its last tracked file must not become a mirror, which would drop what it keeps.
            var earlier = previous?.TrackingOf(file) ?? Tracking.Unknown;
            var isSettled = earlier == Tracking.Tracked && aboveKept.Contains(file);
            return isSettled || !(here.ContainsKey(file) || Path.Exists(Locate(file))) ? earlier : TrackingOf(file, previous);
        }
    }

    /// <summary>A pointer has three short lines: the format's version, a digest and a size.</summary>
    private bool IsLfsPointer(FileEntry entry)
    {
        if (entry is not { Kind: FileEntry.Types.Kind.File, SizeBytes: >= 120 and <= 400 })
        {
            return false;
        }

        using var file = new StreamReader(SourceFiles.Current.OpenRead(Locate(entry.Path)));
        return file.ReadLine() == "version https://git-lfs.github.com/spec/v1";
    }

    private Permissions PermissionsOf(DeployedFiles? previous) => new(previous?.Record.Checkouts ?? [], checkout.Id);
}
