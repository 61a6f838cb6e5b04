using Google.Protobuf;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar.Labels;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;
using StorageMount = SwarmNet.Protocol.ServiceStorage.Types.Mount;

namespace SwarmNet.Features.Deployments;

/// <summary>The part of a stack's records that belongs to <c>swarm up</c>. Pure.</summary>
internal static class ProjectRecords
{
    /// <summary>Reads a client's record. It may name services, but not say where they keep their data.</summary>
    public static ProjectRecord Parse(byte[] bytes)
    {
        try
        {
            var project = ProjectRecord.Parser.ParseFrom(bytes);
            var names = project.Services.Select(service => new ServiceStorage { Name = service.Name }).ToList();
            project.Services.Clear();
            project.Services.AddRange(names);
            return project.Paths.All(path => FileSet.Parse("", FileSet.Of("", path).Pin) is not null)
                ? project
                : throw new ApiException(400, "each path of Project needs the digest and the size of its files");
        }
        catch (InvalidProtocolBufferException)
        {
            throw new ApiException(400, "Project is not the record of a project");
        }
    }

    /// <summary>
    /// Fills in the storage of the services that a client's record names. Those are in its files, but neither exist nor are deployed
    /// now, and the deployment that brings them back must know which volumes they had.
    /// </summary>
    public static ProjectRecord? WithAbsent(ProjectRecord? asked, StackState before, StoreView after)
    {
        if (asked is not { Services.Count: > 0 })
        {
            return asked;
        }

        var names = asked.Services.Select(service => service.Name).Where(name => after.Services.FindByName(name) is null);
        var project = asked.Clone();
        project.Services.Clear();
        project.Services.AddRange((Current(before)?.Services ?? []).IntersectBy(names, service => service.Name));
        return project;
    }

    /// <summary>The stacks that have a service, a record or a volume of <c>swarm up</c>.</summary>
    public static IEnumerable<string> Names(StoreView view) => view.Services.All.Select(service => service.Spec).Where(IsOfUp)
        .Select(StackState.NameOf).OfType<string>()
        .Union(DeploymentRecords.All(view).Where(record => record.Project is not null).Select(record => record.Stack))
        .Union(Copies(view).Select(copy => copy.Name.Split("_.")).Where(parts => parts.Length > 1).Select(parts => parts[0]))
        .Union(Owners(view)).Order(StringComparer.Ordinal);

    /// <summary>The stacks that have written to a volume with their name. That is all that an earlier release knows after down.</summary>
    public static HashSet<string> Owners(StoreView view) =>
    [
        .. from copy in Copies(view)
           from slot in copy.Volume.Users
           let length = slot.AsSpan(0, slot.AsSpan().CommonPrefixLength(copy.Name)).LastIndexOf('_')
           where length > 0
           select slot[..length],
    ];

    /// <summary>The project as it was last deployed, with the storage of its services; null if the stack is none.</summary>
    public static ProjectRecord? Current(StackState stack)
    {
        var recorded = stack.Latest is { } latest ? Of(stack, latest) : null;
        if (recorded is null && !stack.Services.Exists(service => IsOfUp(service.Spec)))
        {
            return null;
        }

        // An update may have been undone since, and a service may have been removed by hand.
        var project = recorded ?? new();
        var services = stack.Services.Select(service => ServiceStorages.Of(service.Spec, stack.IsJob(service)))
            .UnionBy(project.Services.Select(service => WithEarlierVolumes(stack, service)), service => service.Name).ToList();
        project.Services.Clear();
        project.Services.AddRange(services);
        return project;
    }

    /// <summary>What a rollback brings back of a project: its paths, and the services that are no jobs. The origin stays.</summary>
    public static ProjectRecord? Returning(StackState stack, DeploymentRecord target)
    {
        if (Of(stack, target) is not { } project)
        {
            return null;
        }

        project.Origin = Current(stack)?.Origin;
        var returning = target.Services.Where(member => !member.IsJob).Select(member => member.Spec.Annotations.Name);
        project.Services.ExceptBy(returning, service => service.Name).ToList().ForEach(other => project.Services.Remove(other));
        return project;
    }

    /// <summary>Gives a specification the record's version of each writable path that it mounts.</summary>
    public static void SetVersions(ServiceSpec spec, ProjectRecord? project)
    {
        var (stack, sets) = (StackState.NameOf(spec) ?? "", SetsOf(spec));
        foreach (var path in (project?.Paths ?? []).Where(path => path.IsWritable))
        {
            var volume = ProjectVolumeNames.OfPath(stack, path.Path);
            if (sets.ContainsKey(volume))
            {
                sets[volume] = FileSet.Of(stack, path);
                spec.Task.Container.Labels[KnownLabels.ProjectFiles.Name] = FileSetLabel.Write(sets);
            }
        }
    }

    /// <summary>Read-only files such as keys may exist only in the swarm, so the record of a removed stack goes on naming them.</summary>
    public static void KeepReadOnlyFiles(ServiceSpec whole, ServiceSpec remainder)
    {
        var sets = SetsOf(whole).Where(entry => entry.Key.StartsWith('/')).ToList();
        if (sets.Count > 0)
        {
            remainder.Annotations.Labels[StoreView.StackLabel] = StackState.NameOf(whole);
            remainder.Task.Container.Labels[KnownLabels.ProjectFiles.Name] = FileSetLabel.Write(sets);
        }
    }

    /// <summary>The volumes that exist of those that <c>swarm up</c> has made for a stack, or that its project mounts.</summary>
    public static IEnumerable<string> VolumesOf(StackState stack)
    {
        var mounted = (Current(stack)?.Services ?? []).SelectMany(service => service.Mounts).Select(mount => mount.Source).ToHashSet();
        return Copies(stack.View).Select(copy => copy.Name)
            .Where(name => mounted.Contains(name) || name.StartsWith(ProjectVolumeNames.PrefixOf(stack.Name), StringComparison.Ordinal));
    }

    public static bool HasVolumes(StackState stack) => VolumesOf(stack).Any();

    public static bool Exists(StoreView view, StorageMount mount) =>
        Copies(view).Any(copy => copy.Name == ProjectVolumeNames.OfSlot(mount.Source, "1"));

    /// <summary>A service that is gone may have run any version since the last successful deployment.</summary>
    private static ServiceStorage WithEarlierVolumes(StackState stack, ServiceStorage service)
    {
        var settled = stack.Records.FindLastIndex(record => record.Outcome == Outcome.Succeeded);
        var earlier = stack.Records.Skip(settled).SkipLast(1).SelectMany(record => record.Services)
            .Where(member => member.Spec.Annotations.Name == service.Name)
            .SelectMany(member => ServiceStorages.Of(member.Spec, member.IsJob).Mounts)
            .Where(mount => mount.Kind == StorageMount.Types.Kind.Volume && !VolumeSwitch.Sees(service, mount));
        return new(service) { Mounts = { earlier.Distinct() } };
    }

    private static IEnumerable<VolumeCopy> Copies(StoreView view) =>
        VolumeCopy.Where(view, volume => volume is { IsReleased: false, IsBlank: false } && !SetAsideNames.Matches(volume.Name));

    private static Dictionary<string, FileSet> SetsOf(ServiceSpec spec) => FileSetLabel.Of(spec.Annotations, spec.Task.Container);

    private static bool IsOfUp(ServiceSpec spec) => KnownLabels.ProjectGroup.TextIn(spec.Annotations.Labels) is not null;

    private static ProjectRecord? Of(StackState stack, DeploymentRecord record)
    {
        if (record.Outcome == Outcome.Removed || !record.Services.Any(member => IsOfUp(member.Spec)))
        {
            return record.Project?.Clone();
        }

        var project = record.Project?.Clone() ?? FromLabels(stack, record);
        project.Services.AddRange(record.Services.Select(member => ServiceStorages.Of(member.Spec, member.IsJob)));
        return project;
    }

    /// <summary>An earlier release records no project. What is known about the same files from before still holds.</summary>
    private static ProjectRecord FromLabels(StackState stack, DeploymentRecord record)
    {
        var earlier = stack.Records.FindLast(other => other.Project is not null)?.Project;
        var specs = record.Services.OrderBy(member => member.IsBystander).Select(member => member.Spec).ToList();
        var digests = specs.SelectMany(SetsOf).Select(set => set.Value.Digest).ToHashSet();
        var known = (earlier?.Paths ?? []).Where(path => !path.IsWritable && digests.Contains(path.Digest));
        var writable = ServiceStorages.WritablePathsOf(stack.Name, specs)
            .Select(path => earlier?.Paths.FirstOrDefault(one => one.Path == path.Path && one.Digest == path.Digest) ?? path);
        return new ProjectRecord { Origin = earlier?.Origin, Paths = { known, writable } }.Clone();
    }
}
