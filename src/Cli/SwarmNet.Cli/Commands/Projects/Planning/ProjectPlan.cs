using SwarmNet.Features.Projects;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// What a deployment, its dry run or a rollback does to a project's files and volumes. Making it changes nothing. It asks about each
/// volume and each version once, so all its parts see the same swarm.
/// </summary>
internal sealed class ProjectPlan(IProjectSwarm swarm, ProjectChoices choices)
{
    private readonly Dictionary<string, VolumeReport> _reports = [];
    private readonly Dictionary<(string Path, string Digest), DeployedFiles> _deployed = [];

    public IProjectSwarm Swarm => swarm;

    public ProjectChoices Choices => choices;

    public PlanNotes Notes { get; } = new(choices.ListsAll);

    public List<PathVersion> Versions { get; } = [];

    /// <summary>The volumes that are copied before the services change.</summary>
    public List<VolumeCarry> Carries { get; } = [];

    /// <summary>The services whose anonymous volumes are set aside before they change.</summary>
    public List<string> Renewed { get; } = [];

    /// <summary>The services that exist now.</summary>
    public List<ServiceStorage> Running => [.. swarm.Record.Services.Where(service => swarm.Running.Contains(service.Name))];

    /// <summary>Has the digest of each read-only version that the services mount.</summary>
    public static HashSet<string> DigestsOf(IEnumerable<ServiceStorage> services) =>
        [.. services.SelectMany(service => service.Mounts).Select(mount => mount.Source.Split(',')[0])];

    /// <summary>The recorded services that stay a part of the project although the version lacks them.</summary>
    public IEnumerable<ServiceStorage> Others(IEnumerable<ServiceStorage> wanted) => swarm.Record.Services
        .Where(service => choices.Declared.Contains(service.Name) || (!choices.Prunes && swarm.Running.Contains(service.Name)))
        .ExceptBy(wanted.Select(service => service.Name), service => service.Name);

    /// <summary>As <see cref="Others"/>, but in a partial deployment a service that the files lack may have a successor to come.</summary>
    public IEnumerable<ServiceStorage> Remembered(IReadOnlyList<ServiceStorage> wanted) => Others(wanted).Union(swarm.Record.Services
        .Where(service => choices.IsPartial && !HasSuccessor(service, wanted))
        .ExceptBy(wanted.Select(service => service.Name), service => service.Name));

    public VolumeReport ReportOf(string volume) => _reports.GetValueOrDefault(volume) ?? (_reports[volume] = new(swarm, volume));

    /// <summary>The volume whose content this one has when the services start.</summary>
    public string SourceOf(string volume) => Carries.Find(carry => carry.To == volume)?.From ?? volume;

    public bool IsMounted(string volume) =>
        Running.SelectMany(service => service.Mounts).Any(mount => ProjectVolumeNames.OfSlot(mount.Source, "1") == volume);

    /// <summary>The recorded version of a writable path's volume; null if it has none, or the volume was removed.</summary>
    public DeployedFiles? DeployedIn(string volume) =>
        Open(swarm.Record.Paths.FirstOrDefault(path => path.IsWritable && VolumeOf(path) == volume && IsAlive(path)));

    public DeployedFiles? Open(DeployedPath? path)
    {
        if (path is null)
        {
            return null;
        }

        return _deployed.GetValueOrDefault((path.Path, path.Digest))
            ?? (_deployed[(path.Path, path.Digest)] = new(swarm, path, path.IsWritable ? ReportOf(VolumeOf(path)).State.Base : null));
    }

    /// <summary>The paths to record: the planned ones, and the earlier ones that a volume or another service still has.</summary>
    /// <param name="wanted">The services of the version.</param>
    public List<DeployedPath> PathsToRecord(IReadOnlyList<ServiceStorage> wanted)
    {
        var mounted = DigestsOf(Remembered(wanted));
        var earlier = swarm.Record.Paths.Where(path => path.IsWritable ? IsAlive(path) : mounted.Contains(path.Digest));
        return [.. Versions.Select(version => version.Record).UnionBy(earlier, path => (path.Path, path.IsWritable))];
    }

    /// <summary>Whether the version has all of the files' new services, and one of them has the service's image.</summary>
    private bool HasSuccessor(ServiceStorage service, IReadOnlyList<ServiceStorage> wanted)
    {
        var added = choices.Declared.Except(swarm.Record.Services.Select(one => one.Name)).ToHashSet();
        return added.IsSubsetOf(wanted.Select(one => one.Name))
            && wanted.Any(one => added.Contains(one.Name) && one.Image == service.Image);
    }

    private string VolumeOf(DeployedPath path) => ProjectVolumeNames.OfPath(swarm.Stack, path.Path);

    private bool IsAlive(DeployedPath path) => swarm.Volumes.GetValueOrDefault(VolumeOf(path)) || IsMounted(VolumeOf(path));
}
