using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Tells where a project's volumes are, and what the loss of each host would stop.</summary>
internal sealed class ProjectHosts(CliContext context, string stack)
{
    private readonly ProjectSwarm _swarm = new(context.Client, stack, []);
    private readonly List<EngineNode> _nodes = context.Client.GetAll<EngineNode>("/nodes");

    private readonly ILookup<string, string> _nodesOfService = (
        from service in context.Client.ServicesIn(stack)
        join task in context.Client.TasksIn(stack) on service.ID equals task.ServiceId
        where task.State == "running" && task.Desired == "running"
        select (Service: service.Name, Node: task.NodeId)).Distinct().ToLookup(one => one.Service, one => one.Node);

    /// <param name="configuration">The writable paths that have nothing but a few tracked files.</param>
    public void Write(IEnumerable<string> configuration)
    {
        foreach (var path in configuration.Where(IsNeedlesslyWritable))
        {
            context.Error.WriteLine($"note: no task has written to {path}: if none will, add :ro, so that it ties no service to a node");
        }

        foreach (var node in _nodes.OrderBy(NameOf, StringComparer.Ordinal))
        {
            var volumes = _swarm.Homes.Where(volume => volume.Value.NodeIDs.Contains(node.ID))
                .Select(volume => volume.Key).Where(volume => _swarm.Specs.Values.Any(spec => Mounts(spec, volume))).ToList();
            if (volumes.Count > 0)
            {
                context.Out.WriteLine($"{NameOf(node)} has {(volumes.Count > 1 ? "volumes" : "volume")} {List(volumes)}");
            }

            var alone = _swarm.Specs.Values.Where(spec => _nodesOfService[spec.Name!].SequenceEqual([node.ID]));
            foreach (var group in alone.GroupBy(spec => OutageOf(spec, node), spec => spec.Name!).Where(group => group.Key is not null))
            {
                context.Out.WriteLine($"Losing {NameOf(node)} would stop {List(group)} {group.Key}");
            }
        }
    }

    private static string NameOf(EngineNode node) => PrintableWriter.Cell(node.Hostname);

    private static string List(IEnumerable<string> names) => string.Join(", ", names.Order(StringComparer.Ordinal));

    private static bool Mounts(ServiceSpec spec, string volume) =>
        SpecParts.MountsOf(spec).Any(mount => ProjectVolumeNames.OfSlot(mount.Source ?? "", volume.Split('.')[^1]) == volume);

    private bool IsNeedlesslyWritable(string path)
    {
        var volume = ProjectVolumeNames.OfPath(stack, path);
        return _swarm.Specs.Values.SelectMany(SpecParts.MountsOf).Any(mount => mount.Source == volume && mount.ReadOnly != true)
            && _nodes.Count > 1 && new VolumeReport(_swarm, volume) is { Exists: true } report && !report.IsWritten("");
    }

    /// <summary>How long a service that runs only on this node would be gone; null if it starts elsewhere at once.</summary>
    private string? OutageOf(ServiceSpec spec, EngineNode node)
    {
        const string UntilBack = "until that host is back";
        var managers = _nodes.FindAll(one => one.IsManager);
        var remaining = managers.Count(one => one != node && one.Reachability == "reachable");
        if (2 * remaining <= managers.Count)
        {
            return $"{UntilBack}, because too few managers would remain";
        }

        var eligible = _swarm.FindNodes(new() { Constraints = [.. spec.TaskTemplate?.Placement?.Constraints ?? []] });
        if (!eligible.Exists(other => other.TakesTasks && other.ID != node.ID))
        {
            return UntilBack;
        }

        if (KnownLabels.VolumePolicy.TextIn(spec.Labels) is null or "anywhere")
        {
            return null;
        }

        var group = _swarm.Specs.Values.Where(other => GroupOf(other) == GroupOf(spec)).ToList();
        if (group.Exists(other => KnownLabels.VolumeFailover.TextIn(other.Labels) is not null))
        {
            return "until a standby copy takes over";
        }

        var hasCopies = group.Exists(other => KnownLabels.VolumeCopyEvery.TextIn(other.Labels) is not null);
        if (hasCopies)
        {
            return $"{UntilBack}, or you fail over to a standby copy";
        }

        var mayBeUnchanged = group.TrueForAll(other => KnownLabels.VolumePolicy.TextIn(other.Labels) != "stay")
            && group.SelectMany(SpecParts.MountsOf).Where(SpecParts.IsNodeVolume).All(mount => !IsNamed(mount.Source!));
        return mayBeUnchanged ? $"{UntilBack}, if a task has changed a volume" : UntilBack;

        bool IsNamed(string volume) =>
            !volume.StartsWith(ProjectVolumeNames.PrefixOf(stack), StringComparison.Ordinal) && !AnchorNames.Matches(volume);

        static string? GroupOf(ServiceSpec one) => KnownLabels.ProjectGroup.TextIn(one.Labels);
    }
}
