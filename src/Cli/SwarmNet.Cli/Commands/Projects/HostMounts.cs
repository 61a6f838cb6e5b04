using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Keeps a group on the host whose paths it writes to, and away from the hosts that lack a path that it needs.</summary>
internal sealed class HostMounts(ProjectDraft draft, ServiceGroup group)
{
    private readonly List<(ServiceSpec Service, Mount Mount, string Path)> _mounts =
    [
        .. from service in @group.Services
           from mount in SpecParts.MountsOf(service)
           let path = PathOf(mount)
           where path is not null
           select (service, mount, path),
    ];

    private List<string> Paths => [.. _mounts.Select(one => one.Path).Distinct()];

    /// <summary>The host's path that a mount stands for; null for none, and for the API socket, which every node provides.</summary>
    public static string? PathOf(Mount mount)
    {
        var options = mount.VolumeOptions?.DriverConfig is { Name: null or "" or "local" } driver ? driver.Options : null;
        var path = mount.Type == "bind" ? mount.Source : options?.TryGetValue("device", out var device) == true ? device : null;
        return path is ['/', not '/', ..] or "/" && !path.Contains("{{", StringComparison.Ordinal)
            && Path.GetFileName(path) != "docker.sock"
            ? UnixPath.Clean(path)
            : null;
    }

    /// <summary>The constraints to add to those of the files.</summary>
    public List<string> Constraints()
    {
        if (_mounts.Count == 0)
        {
            return [];
        }

        var nodes = group.Nodes(Paths);
        var written = _mounts.Where(one => one.Mount.ReadOnly != true && !FileManifests.IsWithin(one.Path, "/dev"))
            .Select(one => one.Path).Where(path => !nodes.Exists(node => KindAt(node, path) == HostPathKind.Special)).Distinct().ToList();
        if (SpecParts.IsGlobal(group.Services[0]))
        {
            CreateMissing(nodes);
            return [];
        }

        if (written.Count == 0)
        {
            return AwayFromMissing(nodes);
        }

        var host = Earlier(nodes, written) ?? First(nodes, written);
        CreateMissing([host]);
        return [host.Constraint];
    }

    private HostPathKind? KindAt(FoundNode node, string path) =>
        node.Paths?.Select(kind => (HostPathKind?)kind).ElementAtOrDefault(Paths.IndexOf(path));

    private bool HasData(FoundNode node, string path) => KindAt(node, path) == HostPathKind.Filled && !RivalWriters.IsOfSystem(path);

    private List<string> AwayFromMissing(List<FoundNode> nodes)
    {
        var existing = Paths.FindAll(path => nodes.Exists(node => KindAt(node, path) is not (null or HostPathKind.Missing)));
        var lacking = nodes.FindAll(node => existing.Exists(path => KindAt(node, path) == HostPathKind.Missing));
        CreateMissing([.. nodes.Except(lacking)]);
        return lacking.ConvertAll(node => node.Constraint.Replace("==", "!=", StringComparison.Ordinal));
    }

    /// <summary>
    /// The host that the running services are bound to, or that has their tasks. The files' constraints can overrule that.
    /// </summary>
    private FoundNode? Earlier(List<FoundNode> nodes, List<string> written)
    {
        var running = _mounts.Select(one => (one.Path, Spec: draft.Running.GetValueOrDefault(one.Service.Name!)))
            .Where(one => SpecParts.MountsOf(one.Spec).Any(mount => PathOf(mount) == one.Path && mount.ReadOnly != true))
            .Select(one => one.Spec!).Distinct().ToList();

        // The record also knows a service that was renamed, or removed by down.
        var recorded = draft.Plan.Swarm.Record.Services.Where(service =>
            service.Mounts.Any(mount => mount.IsWritable && written.Contains(mount.Source) && !RivalWriters.IsOfSystem(mount.Source)));
        var constraints = running.Select(spec => spec.TaskTemplate?.Placement?.Constraints ?? [])
            .Concat(recorded.Select(service => service.Constraints)).FirstOrDefault(one => SpecParts.BoundNodeOf(one) is not null) ?? [];
        var bound = SpecParts.BoundNodeOf(constraints);
        if (bound is null)
        {
            var tasks = running.SelectMany(spec => draft.Client.TasksOf(spec.Name!));
            var latest = tasks.Where(task => task.ContainerId.Length > 0).MaxBy(task => task.Created);
            return nodes.Find(node => node.ID == latest?.NodeID);
        }

        var same = nodes.Find(node => bound.Equals(node.Name, StringComparison.OrdinalIgnoreCase) || bound == node.ID);

        // That only one node is left is not the user's choice of it.
        var isChosen = nodes is [_] && group.Constraints.Except(constraints).Any();
        if (same is null && !isChosen)
        {
            throw new CliException($"{group.Names} wrote to a path of the host {bound}, which is gone or does not meet the constraints: "
                + "bring the data to another host, and name that in deploy.placement.constraints");
        }

        return same;
    }

    /// <summary>The host that has the data. Without any, that of the proxy. Among equals, the one that gets the command.</summary>
    private FoundNode First(List<FoundNode> nodes, List<string> written)
    {
        var (ownId, homes, paths) = (draft.Client.Get<EngineInfo>("/info").Swarm.NodeID, group.HomeIds, string.Join(", ", written));
        var host = nodes.MaxBy(node => (
            written.Count(path => HasData(node, path)),
            Paths.Count(path => KindAt(node, path) is not (null or HostPathKind.Missing)),
            node.TakesTasks,
            homes.Contains(node.ID),
            node.HasProxy && !written.Exists(path => HasData(node, path)),
            node.ID == ownId))
            ?? throw new CliException($"no node meets the constraints of {group.Names}, so there is no host for {paths}: change them");
        var silent = nodes.Find(node => node != host && node.Paths is null);
        if (silent is not null && written.Exists(path => KindAt(host, path) != HostPathKind.Filled))
        {
            throw new CliException(
                $"{silent.Name} does not say whether it has data in {paths}, which {group.Names} would write to: "
                + "try again when it answers, or name the host in deploy.placement.constraints");
        }

        draft.Note($"Keeping {group.Names} on {host.Name}, because of the writable path {paths} of that host");
        return host;
    }

    /// <summary>
    /// Compose creates a missing source. Any other stays an error, so that a disk which is not mounted gives no empty folder.
    /// </summary>
    private void CreateMissing(List<FoundNode> nodes)
    {
        var optional = _mounts.Where(one => ProjectDraft.BindOf(draft.Stack, one.Service, one.Mount)?.CreatesSource == true);
        foreach (var (service, mount, path) in optional)
        {
            var before = SpecParts.MountsOf(draft.Running.GetValueOrDefault(service.Name!))
                .FirstOrDefault(one => (one.Source, one.Target) == (mount.Source, mount.Target));
            var isMissing = nodes.Exists(node => KindAt(node, path) == HostPathKind.Missing) && !FileManifests.IsWithin(path, "/dev");
            if (before?.BindOptions?.CreateMountpoint == true || (isMissing && (before is null || mount.ReadOnly == true)))
            {
                (mount.BindOptions ??= new()).CreateMountpoint = true;
            }
        }
    }
}
