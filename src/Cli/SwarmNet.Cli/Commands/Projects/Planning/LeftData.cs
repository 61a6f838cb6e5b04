using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;
using static SwarmNet.Cli.Commands.Projects.ProjectChoices;
using Kind = SwarmNet.Protocol.ServiceStorage.Types.Mount.Types.Kind;
using StorageMount = SwarmNet.Protocol.ServiceStorage.Types.Mount;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>A volume is copied to another name, while the services that mount it are stopped.</summary>
internal sealed record VolumeCarry(string From, string To, List<string> Users);

/// <summary>Stops a plan in which a service would go on without its data, until the user has said what becomes of that.</summary>
/// <param name="plan">Gets the volumes to copy, and the notes.</param>
/// <param name="wanted">The services of the version.</param>
/// <param name="version">Its files.</param>
internal sealed class LeftData(ProjectPlan plan, IReadOnlyList<ServiceStorage> wanted, IVersionFiles version)
{
    /// <summary>Whether a service that the version lacks is gone from the project.</summary>
    public Func<string, bool> IsDropped { get; init; } = _ => true;

    /// <summary>The volumes that are known to have nothing but the project's files.</summary>
    public IReadOnlySet<string> Unneeded { get; init; } = new HashSet<string>();

    /// <summary>Whether a path's volume has something below <paramref name="part"/> that the version neither has nor deletes.</summary>
    /// <param name="volume">The volume.</param>
    /// <param name="part">A path in it.</param>
    /// <param name="path">The project's path for that part in the version.</param>
    public bool HasOnlyCopy(string volume, string part, string path)
    {
        var report = plan.ReportOf(volume);
        if (report.IsWritten(part) || Absent(report.State.Kept.Concat(report.State.Uploaded)).Count > 0)
        {
            return true;
        }

        var absent = Absent(report.Known.Values);
        return absent.Exists(file => plan.DeployedIn(volume)?.TrackingOf(file) != Tracking.Tracked)
            || (absent.Count > 0 && version.IgnoresAny(path, absent.ConvertAll(NameOf)));

        List<string> Absent(IEnumerable<FileEntry> entries) => [.. entries.Where(entry => entry.SizeBytes > 0).Select(entry => entry.Path)
            .Where(file => FileManifests.IsWithin(file, part) && !version.HasFile(NameOf(file)))];

        string NameOf(string file) => FileManifests.Join(path, file[part.Length..].TrimStart('/'));
    }

    public void Decide()
    {
        var before = plan.Swarm.Record.Services;
        var found = FindSwitches();
        var switches = found.SelectMany(ForEachReplica).Where(one => !KeepsItsData(one) && HasData(one)).ToList();
        if (switches.Count > 0 && plan.Choices.OldData != Leave)
        {
            TakeOrAsk(switches);
        }

        foreach (var to in found.Select(one => one.To).Where(IsResumed))
        {
            plan.Notes.Sentences.Add($"Returning to the earlier data of {Describe(to)}");
        }

        plan.Notes.Sentences.AddRange(LeftHostPaths(before));
        var staying = wanted.Concat(plan.Others(wanted));
        var mounted = staying.SelectMany(service => service.Mounts).Select(mount => mount.Source).ToHashSet();
        mounted.UnionWith([.. mounted.Select(source => ProjectVolumeNames.OfSlot(source, "1"))]);
        var unmounted = before.SelectMany(service => service.Mounts)
            .Where(mount => mount.Kind == Kind.Volume && !mounted.Contains(mount.Source))
            .Where(mount => !found.Exists(one => one.From.Equals(mount)))
            .SelectMany(mount => ForEachReplica(new("", mount, mount))).Where(HasData);
        foreach (var left in switches.Concat(unmounted).Where(one => !plan.Carries.Exists(carry => carry.From == one.From.Source)))
        {
            plan.Notes.Sentences.Add($"Leaving the data of {Describe(left.From)} behind, where it stays until you remove it");
        }
    }

    /// <summary>A running service may also return to an earlier name, which the record still has.</summary>
    private List<VolumeSwitch> FindSwitches()
    {
        var found = VolumeSwitch.Find(plan.Swarm.Record.Services, wanted, IsDropped);
        var returning = VolumeSwitch.Find(plan.Running, wanted, IsDropped);
        return [.. found, .. returning.Where(one => !found.Exists(other => other.From.Equals(one.From)))];
    }

    /// <summary>The swarm neither reads nor copies a host's path, so it can only warn.</summary>
    private IEnumerable<string> LeftHostPaths(IEnumerable<ServiceStorage> before) =>
        from old in before
        join service in wanted on old.Name equals service.Name
        from mount in old.Mounts
        where mount is { IsWritable: true, Kind: Kind.HostPath or Kind.OtherVolume } && !RivalWriters.IsOfSystem(mount.Source)
        let successor = service.Mounts.FirstOrDefault(own => own.Target == mount.Target)
        where successor is not null && !VolumeSwitch.Sees(service, mount)
        select $"warning: {service.Name} gets {Describe(successor)} at {mount.Target}, without what it wrote to {Describe(mount)}. "
            + "That data stays there: copy it if the service needs it";

    private bool IsResumed(StorageMount to) => PathOf(to) is not null && plan.SourceOf(to.Source) == to.Source
        && !plan.ReportOf(to.Source).IsEmpty && plan.ReportOf(to.Source).IsWritten(PartOf(to));

    private void TakeOrAsk(List<VolumeSwitch> switches)
    {
        var obstacle = switches.Select(one => ObstacleOf(one, switches)).FirstOrDefault(one => one is not null);
        if (plan.Choices.OldData != Take || obstacle is not null)
        {
            var lines = plan.Notes.List(switches.Select(one => $"{one.Service}: from {Describe(one.From)} to {Describe(one.To)}"));
            var offer = obstacle switch
            {
                null => $"Pass --{OldDataFlag} {Take} to stop them and copy it, or --{OldDataFlag} {Leave} to go on without it.",
                { CanPass: true } => $"{obstacle}. Put that right first, or pass --{OldDataFlag} {Leave}.",
                _ => $"{obstacle}. Copy it by hand if you need it, and pass --{OldDataFlag} {Leave}.",
            };
            throw new CliException($"these services would leave their data behind:{lines}\nNothing was deployed. {offer}");
        }

        foreach (var (_, from, to) in switches.DistinctBy(one => (one.From.Source, one.To.Source)))
        {
            plan.Carries.Add(new(from.Source, to.Source, UsersOf(from.Source)));
            var replaced = plan.Swarm.Volumes.GetValueOrDefault(to.Source) ? ", whose present data is set aside" : "";
            plan.Notes.Sentences.Add($"Taking the data of {Describe(from)} along to {Describe(to)}{replaced}");
            foreach (var user in UsersOf(from.Source).Intersect(plan.Others(wanted).Select(service => service.Name)))
            {
                plan.Notes.Sentences.Add($"warning: {user} is stopped too, and keeps {Describe(from)}, because this deployment leaves it "
                    + $"out. Deploy it along, or later with --{OldDataFlag} {Leave} --reset-scale");
            }
        }
    }

    /// <summary>Why a copy of the whole volume would not give the service its data; null if it would.</summary>
    private Obstacle? ObstacleOf(VolumeSwitch one, List<VolumeSwitch> all)
    {
        var (_, from, to) = one;
        if (to.Kind != Kind.Volume || wanted.First(service => service.Name == one.Service).IsGlobal)
        {
            return new("only a volume in one node's own folder can take a copy");
        }

        if (from.Source == to.Source || PartOf(from) != PartOf(to) || (from.Target != to.Target && AreNested(from.Target, to.Target)))
        {
            return new("it would lie at another path in the volume");
        }

        if (all.Exists(other => (other.From.Source == from.Source) != (other.To.Source == to.Source)))
        {
            return new("the old volumes do not match the new ones one to one");
        }

        if (KeepersOf(to.Source) is [var user, ..])
        {
            return new($"{user} uses {Describe(to)} already");
        }

        return plan.ReportOf(from.Source).IsSilent ? new("its node does not answer", CanPass: true) : null;

        static bool AreNested(string a, string b) => FileManifests.IsWithin(a, b) || FileManifests.IsWithin(b, a);
    }

    private List<string> UsersOf(string volume) => UsersAmong(plan.Running, volume);

    /// <summary>The services that expect their data in a volume. One that is down comes back to it, unless the volume is gone.</summary>
    private List<string> KeepersOf(string volume) =>
        plan.Swarm.Volumes.GetValueOrDefault(volume) ? UsersAmong(plan.Swarm.Record.Services, volume) : UsersOf(volume);

    private static List<string> UsersAmong(IEnumerable<ServiceStorage> services, string volume) => [.. services
        .Where(service => !service.IsJob && service.Mounts
            .Any(mount => ProjectVolumeNames.OfSlot(mount.Source, volume.Split('.')[^1]) == volume))
        .Select(service => service.Name)];

    /// <summary>Only volumes that exist count.</summary>
    private IEnumerable<VolumeSwitch> ForEachReplica(VolumeSwitch one) =>
        from volume in plan.Swarm.Volumes.Where(volume => volume.Value).Select(volume => volume.Key).Order(StringComparer.Ordinal)
        let slot = volume == one.From.Source ? "1" : volume[volume.AsSpan().TrimEnd("0123456789").Length..]
        where ProjectVolumeNames.OfSlot(one.From.Source, slot) == volume
        select new VolumeSwitch(
            one.Service, new(one.From) { Source = volume }, new(one.To) { Source = ProjectVolumeNames.OfSlot(one.To.Source, slot) });

    /// <summary>A replica's volume may be named with a template in one version, and with its slot's number in the next.</summary>
    private static bool KeepsItsData(VolumeSwitch one) => one.From.Source == one.To.Source && one.From.Subpath == one.To.Subpath;

    private bool HasData(VolumeSwitch one)
    {
        var (volume, part) = (one.From.Source, PartOf(one.From));
        if (Unneeded.Contains(volume) || plan.ReportOf(volume).IsEmpty)
        {
            return false;
        }

        var state = plan.ReportOf(volume).State;
        if (PathOf(one.From) is not { } path || state.Uploaded.Concat(state.Kept).Any(entry => FileManifests.IsWithin(entry.Path, part)))
        {
            return true;
        }

        return HasOnlyCopy(volume, part, PathOf(one.To) ?? path);
    }

    /// <summary>The path of the project that a mount stands for; null for other storage.</summary>
    private string? PathOf(StorageMount mount) =>
        ProjectVolumeNames.PathOf(plan.Swarm.Stack, mount.Source) is { } path ? FileManifests.Join(path, PartOf(mount)) : null;

    private string PartOf(StorageMount mount) => ProjectVolumeNames.PathOf(plan.Swarm.Stack, mount.Source) is null
        ? mount.Subpath
        : mount.Subpath.Split('/', 2).ElementAtOrDefault(1) ?? "";

    private string Describe(StorageMount mount) => mount.Kind switch
    {
        Kind.Files => "read-only files",
        Kind.HostPath => $"the host's {mount.Source}",
        _ when PathOf(mount) is { } path => $"{path} (volume {mount.Source})",
        _ => $"volume {FileManifests.Join(mount.Source, mount.Subpath)}",
    };

    private sealed record Obstacle(string Reason, bool CanPass = false)
    {
        public override string ToString() => $"It cannot be taken along, because {Reason}";
    }
}
