using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Services that share volumes or writable paths of a host, and so must run on one node. Most groups have one service.</summary>
internal sealed class ServiceGroup(ProjectDraft draft, List<ServiceSpec> services)
{
    private FoundNode? _dataNode;

    public List<ServiceSpec> Services => services;

    public string Names => string.Join(", ", services.Select(service => service.Name));

    public List<string> Constraints => [.. services.SelectMany(service => service.TaskTemplate!.Placement!.Constraints ?? []).Distinct()];

    private IEnumerable<string> Volumes =>
        services.SelectMany(SpecParts.MountsOf).Where(SpecParts.IsNodeVolume).Select(mount => ImageVolumes.FirstOf(mount.Source!));

    /// <summary>The nodes that have one of its volumes.</summary>
    public List<string> HomeIds =>
        [.. Volumes.Select(draft.Plan.SourceOf).SelectMany(name => draft.Volumes.GetValueOrDefault(name)?.NodeIDs ?? [])];

    /// <summary>The networks on which a proxy must find the project's services. All its data prefers that proxy's node.</summary>
    private List<string> SiteNetworks =>
    [
        .. (from site in draft.Stack.Services
            let labels = SpecParts.ContainerOf(site).Labels!
            where labels.Keys.Any(name => name.StartsWith("traefik.", StringComparison.Ordinal))
            where !labels.Contains(new("traefik.enable", "false"))
            let owner = draft.Stack.Services.FirstOrDefault(other => other.Name == NetworkGroup.OwnerOf(site)) ?? site
            from network in owner.TaskTemplate!.Networks ?? []
            select network.Target!).Distinct(),
    ];

    public static List<ServiceGroup> Of(ProjectDraft draft)
    {
        List<List<ServiceSpec>> groups = [];
        foreach (var service in draft.Stack.Services.Concat(draft.Unselected).OrderBy(service => service.Name, StringComparer.Ordinal))
        {
            var joined = groups.FindAll(group => group.Exists(other => Share(service, other)));
            groups.RemoveAll(joined.Contains);
            groups.Add([.. joined.SelectMany(group => group).Append(service).OrderBy(one => one.Name, StringComparer.Ordinal)]);
        }

        return groups.FindAll(group => group.Exists(draft.Stack.Services.Contains)).ConvertAll(group => new ServiceGroup(draft, group));
    }

    public bool Mounts(string volume) => Volumes.Contains(volume) && !SpecParts.IsGlobal(services[0]);

    /// <summary>The nodes that meet the constraints of all its services, each with what it has at the paths.</summary>
    public List<FoundNode> Nodes(List<string> paths) =>
        draft.FindNodes(new() { Constraints = Constraints, Paths = paths, SiteNetworks = SiteNetworks });

    /// <summary>Gives the services their labels and constraints.</summary>
    public void Place()
    {
        foreach (var service in services)
        {
            service.Labels![KnownLabels.ProjectGroup.Name] = services[0].Name!;
            KeepWithVolumes(service);
        }

        var constraints = Constraints;
        if (services.Count > 1 && constraints.Count > 0 && Nodes([]).Count == 0)
        {
            var (shared, remedy) = Bond();
            throw new CliException($"{Names} share {shared} and must run on one node, "
                + $"but no node meets {string.Join(" and ", constraints)}: change their constraints, or {remedy}");
        }

        constraints = [.. constraints.Union(new HostMounts(draft, this).Constraints())];
        services.ForEach(service => service.TaskTemplate!.Placement!.Constraints = constraints.Count > 0 ? [.. constraints] : null);
    }

    /// <summary>The node that gets the data which is uploaded for this group. It prefers the node of the project's other data.</summary>
    public string NodeForData(List<ServiceGroup> project)
    {
        var (homes, ownId) = (HomeIds, draft.Client.Get<EngineInfo>("/info").Swarm.NodeID);
        var others = project.SelectMany(group => group.HomeIds.Append(SpecParts.BoundNodeOf(group.Constraints))).ToHashSet();
        _dataNode ??= Nodes([]).Where(node => node.TakesTasks && node.TakesVolumes)
            .MaxBy(node => (
                homes.Contains(node.ID), others.Overlaps([node.ID, node.Name]), node.HasProxy,
                node.ID == ownId));
        return _dataNode?.ID ?? throw new CliException($"no node can take the data of {Names} now: see `swarm node ls`");
    }

    private static bool Share(ServiceSpec one, ServiceSpec other) => !SpecParts.IsGlobal(one) && !SpecParts.IsGlobal(other)
        && SpecParts.MountsOf(one).Any(mine => SpecParts.MountsOf(other).Any(theirs => Share(mine, theirs)));

    private static bool Share(Mount one, Mount other)
    {
        if (SpecParts.IsNodeVolume(one))
        {
            return one.Source == other.Source;
        }

        // A monitor that reads "/" shares nothing.
        return HostMounts.PathOf(one) is { Length: > 1 } mine && HostMounts.PathOf(other) is { Length: > 1 } theirs
            && (one.ReadOnly != true || other.ReadOnly != true) && !RivalWriters.IsOfSystem(mine) && !RivalWriters.IsOfSystem(theirs)
            && (FileManifests.IsWithin(mine, theirs) || FileManifests.IsWithin(theirs, mine));
    }

    private (string Shared, string Remedy) Bond()
    {
        if (Volumes.Any(AnchorNames.IsOfNetwork))
        {
            return ("a network namespace", "remove network_mode");
        }

        return Mounts(AnchorNames.OfProxy(draft.Stack.Name))
            ? ("a proxy", "use the proxy's swarm provider")
            : ("data", "give each its own volume");
    }

    private void KeepWithVolumes(ServiceSpec service)
    {
        var volumes = SpecParts.MountsOf(service).Where(SpecParts.IsNodeVolume).ToList();
        if (SpecParts.IsGlobal(service))
        {
            foreach (var mount in volumes.Where(mount => draft.Stack.Services.Any(other =>
                other != service && SpecParts.MountsOf(other).Any(theirs => theirs.Source == mount.Source))))
            {
                draft.Note($"warning: {service.Name} is global, so it has a volume {mount.Source} of its own on each node: "
                    + "to share one with the other services, remove deploy.mode");
            }
        }
        else if (volumes.Count > 0)
        {
            service.Labels!.TryAdd(KnownLabels.VolumePolicy.Name, "follow");
        }
    }
}
