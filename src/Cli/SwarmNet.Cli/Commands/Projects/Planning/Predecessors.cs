using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using Kind = SwarmNet.Protocol.ServiceStorage.Types.Mount.Types.Kind;
using StorageMount = SwarmNet.Protocol.ServiceStorage.Types.Mount;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Finds the deployed files that a mounted path succeeds, also if the path or its service has been renamed.</summary>
/// <param name="plan">The plan.</param>
/// <param name="wanted">The services of the version.</param>
/// <param name="open">Finds a path of the project in the checkout.</param>
internal sealed class Predecessors(ProjectPlan plan, IReadOnlyList<ServiceStorage> wanted, Func<string, MountedPath> open)
{
    private readonly HashSet<string> _succeeded = [];

    private ProjectRecord Record => plan.Swarm.Record;

    /// <summary>What a service has had at a target. For a new service, it is what a dropped one of the same image had.</summary>
    public static StorageMount? MountOf(
        IReadOnlyList<ServiceStorage> before, IReadOnlyList<ServiceStorage> wanted, string service, string target)
    {
        var image = wanted.First(one => one.Name == service).Image;
        var candidates = before.FirstOrDefault(one => one.Name == service) is { } same ? [same]
            : before.Where(one => one.Image == image).ExceptBy(wanted.Select(one => one.Name), one => one.Name);
        return candidates.SelectMany(one => one.Mounts).FirstOrDefault(mount => mount.Target == target);
    }

    /// <summary>Null if the path is new.</summary>
    /// <param name="path">The path.</param>
    /// <param name="uses">The services that mount it, each with its target.</param>
    public DeployedFiles? Of(string path, IEnumerable<(string Service, string Target)> uses)
    {
        var mounted = uses.Select(use => RecordOf(MountOf(Record.Services, wanted, use.Service, use.Target), path)).OfType<DeployedPath>();
        var record = Record.Paths.FirstOrDefault(one => one.Path == path && (!one.IsWritable || IsInUse(one)))
            ?? mounted.FirstOrDefault(one => one.Path == path || FolderScan.KindOf(open(one.Path).Root) != HostPathKind.Filled);
        _succeeded.Add(record?.Digest ?? "");
        return plan.Open(record);
    }

    /// <summary>The paths to record. A read-only version that nothing mounts stays if it has the only copy of a file.</summary>
    public List<DeployedPath> PathsToRecord()
    {
        var recorded = plan.PathsToRecord(wanted);
        var mounted = ProjectPlan.DigestsOf(plan.Others(wanted));
        var used = recorded.FindAll(path => mounted.Contains(path.Digest) || plan.Versions.Exists(version => version.Record.Equals(path)));
        var sent = plan.Versions.SelectMany(version => version.Manifest?.Entries ?? []).Select(entry => entry.Sha256).ToHashSet();
        foreach (var path in Record.Paths.Where(path => !path.IsWritable && !_succeeded.Contains(path.Digest) && !used.Contains(path)))
        {
            var (files, local) = (plan.Open(path)!, open(path.Path));
            var absent = files.Entries.Values.Where(entry => entry.SizeBytes > 0 && !sent.Contains(entry.Sha256))
                .Select(entry => entry.Path).Where(file => !StoredPath.IsFile(local.Locate(file))).ToList();
            var ignored = absent.Count > 0 ? local.Git.WouldIgnore(absent.ConvertAll(local.Locate)) : null;
            var only = absent.Where(file => files.TrackingOf(file) != Tracking.Tracked || ignored?.Contains(local.Locate(file)) == true)
                .Select(local.NameOf).ToList();
            if (only.TrueForAll(name => plan.Choices.RemoveAbsent.Any(given => FileManifests.IsWithin(name, given))))
            {
                plan.Notes.Removed.AddRange(only);
                recorded.RemoveAll(one => only.Count > 0 && one.Equals(path));
                continue;
            }

            plan.Notes.Kept.AddRange(only.Select(name => $"{name} (no service mounts it)"));
            recorded.Add(path);
        }

        return [.. recorded.Distinct()];
    }

    private bool IsInUse(DeployedPath path) => plan.IsMounted(ProjectVolumeNames.OfPath(plan.Swarm.Stack, path.Path));

    private DeployedPath? RecordOf(StorageMount? mount, string path)
    {
        if (mount is { Kind: Kind.Volume, Subpath: PlaceNames.Content })
        {
            return plan.DeployedIn(mount.Source)?.Record;
        }

        // An earlier release has not recorded which path the files are of.
        return mount is { Kind: Kind.Files } && FileSet.Parse(plan.Swarm.Stack, mount.Source) is { } files
            ? Record.Paths.FirstOrDefault(one => one.Digest == files.Digest)
                ?? new() { Path = path, Digest = files.Digest, SizeBytes = files.SizeBytes }
            : null;
    }
}
