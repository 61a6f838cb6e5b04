using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;
using MountKind = SwarmNet.Protocol.ServiceStorage.Types.Mount.Types.Kind;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Plans a project's return to a recorded deployment. Its files take the place of a checkout's.</summary>
/// <param name="plan">Is filled in.</param>
/// <param name="target">The deployment, with the services that return.</param>
internal sealed class RollbackPlanner(ProjectPlan plan, ProjectRecord target) : IVersionFiles
{
    private string Stack => plan.Swarm.Stack;

    /// <summary>Returns what the rollback records.</summary>
    public ProjectRecord Run()
    {
        new LeftData(plan, target.Services, this).Decide();
        var mounted = target.Services.SelectMany(service => service.Mounts).Select(mount => mount.Source).ToHashSet();
        foreach (var path in target.Paths.Where(path => !path.IsWritable || mounted.Contains(ProjectVolumeNames.OfPath(Stack, path.Path))))
        {
            plan.Versions.Add(path.IsWritable ? PlanPlace(path) : new(path, Manifest: null));
        }

        NoteReadOnlyRemovals();
        plan.Notes.RefuseConflicts("Deploy the earlier version without its change, or make");
        return new()
        {
            Origin = target.Origin,
            WantsStandbys = target.WantsStandbys,
            Paths = { plan.PathsToRecord(target.Services) },
            SecretFiles = { target.SecretFiles },
            SecretCheckouts = { target.SecretCheckouts },
        };
    }

    private static CliException Lost(string path) =>
        new($"no node that is up has the earlier files of {path}: deploy that version's files\nNothing was deployed.");

    /// <summary>The earlier files under today's answers about data. What either version keeps goes on being kept.</summary>
    private static FileManifest Wanted(string path, FileManifest earlier, PlaceChange change)
    {
        var (then, now) = (new DataPaths(earlier), change.Volume.State.Base is null ? new(earlier) : change.Answers);
        var entries = earlier.Entries.Where(entry => entry.Path == "" || entry.Kind == Kind.Folder || !IsSentSince(entry.Path)).ToList();
        var returning = entries.Where(entry => entry.Kind == Kind.Folder || !IsSentSince(entry.Path)).Select(entry => entry.Path);
        var kept = change.Volume.State.Kept.Select(entry => entry.Path).Concat(change.Deployed?.Manifest?.KeptPaths ?? [])
            .Concat(change.Volume.Known.Keys.Where(IsSentSince)).Except(returning).Union(earlier.KeptPaths)
            .Where(file => change.Volume.Known.GetValueOrDefault(file) is { Kind: not Kind.Folder }).ToList();
        var files = new ManifestDraft(path, entries);
        foreach (var folder in kept.SelectMany(file => FileManifests.Ancestry(file).Skip(1)).Distinct().Order(StringComparer.Ordinal))
        {
            if (change.Volume.Known.GetValueOrDefault(folder) is { Kind: Kind.Folder } entry)
            {
                files.Add(entry);
            }
        }

        return files.ToManifest(now, kept);

        bool IsSentSince(string file) => then.Contains(file) && !now.Contains(file);
    }

    public bool IgnoresAny(string path, List<string> files) => false;

    public bool HasFile(string file) => target.Paths.Any(path =>
        FileManifests.IsWithin(file, path.Path) && plan.Open(path)!.Entries.ContainsKey(file[path.Path.Length..].TrimStart('/')));

    private PathVersion PlanPlace(DeployedPath path)
    {
        var change = new PlaceChange(plan, path.Path);
        if (change.Volume.IsSilent)
        {
            plan.Notes.Sentences.Add($"warning: the files of {path.Path} may not return, because the node with its volume does not "
                + "answer: roll back to the same deployment again later");
            return new(path, Manifest: null);
        }

        var earlier = new DeployedFiles(plan.Swarm, path, change.Volume.State.Base);
        var wanted = Wanted(path.Path, earlier.Manifest ?? throw Lost(path.Path), change);
        var isUnchanged = change.IsDeployed(wanted) && (change.Deployed!.IsStored || change.Deployed.Files == earlier.Files);
        var manifest = isUnchanged ? change.Deployed!.Manifest! : change.Numbered(wanted);
        change.Preview(manifest);
        plan.Notes.Kept.AddRange(wanted.KeptPaths.Select(file => FileManifests.Join(path.Path, file)));
        plan.Notes.Missing.AddRange(
            earlier.Manifest.KeptPaths.Except(wanted.KeptPaths).Select(file => FileManifests.Join(path.Path, file)));
        var version = PathVersion.Of(
            path.Path, isWritable: true, manifest,
            file => earlier.TrackingOf(file) ?? change.Deployed?.TrackingOf(file) ?? Tracking.Unknown);
        version.Record.Checkouts.AddRange(path.Checkouts);
        return isUnchanged ? version with { Manifest = null }
            : version with { Basis = earlier.Files, Borrowed = [.. earlier.Entries.Keys] };
    }

    /// <summary>The record may remember a removed service. If its renamed successor is pruned, that one has the current files.</summary>
    private ServiceStorage.Types.Mount? CurrentMount(string service, string mountTarget)
    {
        var replaced = plan.Choices.Prunes ? Predecessors.MountOf(plan.Running, target.Services, service, mountTarget) : null;
        return replaced ?? Predecessors.MountOf(plan.Swarm.Record.Services, target.Services, service, mountTarget);
    }

    private void NoteReadOnlyRemovals()
    {
        var changes =
            from service in target.Services
            from mount in service.Mounts
            where mount.Kind == MountKind.Files
            let current = CurrentMount(service.Name, mount.Target)
            where current is { Kind: MountKind.Files } && current.Source != mount.Source
            select (mount.Target, Now: FileSet.Parse(Stack, current.Source)!, Then: FileSet.Parse(Stack, mount.Source)!);
        foreach (var (mountTarget, now, then) in changes.Distinct())
        {
            var name = plan.Swarm.Record.Paths.FirstOrDefault(path => path.Digest == now.Digest)?.Path ?? mountTarget;
            var gone = FilesOf(plan.Swarm.ManifestOf(now) ?? new()).Except(FilesOf(plan.Swarm.ManifestOf(then) ?? throw Lost(name)));
            plan.Notes.Removed.AddRange(gone.Select(file => FileManifests.Join(name, file)));
        }

        static IEnumerable<string> FilesOf(FileManifest manifest) =>
            manifest.Entries.Where(entry => entry.Kind != Kind.Folder).Select(entry => entry.Path);
    }
}
