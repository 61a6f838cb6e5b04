using Google.Protobuf;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Sites;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.Projects;

/// <summary>Not Docker's: what <c>swarm up</c> asks the leader before it changes anything.</summary>
internal sealed class ProjectRoutes(Func<ClusterAccess> cluster, AskNode askNode)
{
    private IEnumerable<ApiRoute> All =>
    [
        ProjectCalls.List.Map((request, _) => List(request.Caller)),
        ProjectCalls.Find.Map((request, _) => Find(new(cluster().View, DeploymentRoutes.OwnStack(request)))),
        ProjectCalls.FindVolumes.Map(FindVolumesAsync),
        ProjectCalls.FindNodes.Map(FindNodesAsync),
        ProjectCalls.Compare.Map(CompareAsync),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
    [
        .. new ProjectRoutes(api.Cluster, api.AskNode).All,
        ProjectCalls.SetAsideVolumes.Map((request, _, body) => new SetAsideRoute(api, request).RunAsync(body)),
    ];

    private static FoundProject Find(StackState stack) =>
        new() { Basis = stack.Latest?.Number ?? 0, Project = ProjectRecords.Current(stack)?.ToByteArray() ?? [] };

    private static List<VolumeCopy> HomesOf(StoreView view, string name) =>
        VolumeCopy.Homes(view, null, new VolumeUse(name, "", IsWritable: true, IsPerSlot: true));

    /// <summary>A host's name outlasts its leaving and joining again, but two hosts may have the same.</summary>
    private static string ConstraintFor(StoreView view, Node node)
    {
        var name = NodeAnswer.NameOf(view, node.Id);
        var isUnique = view.Nodes.All.Count(other => name.Equals(other.Description?.Hostname, StringComparison.OrdinalIgnoreCase)) == 1;
        return isUnique && Meets(node, [$"node.hostname=={name}"]) ? $"node.hostname=={name}" : $"node.id=={node.Id}";
    }

    private static bool Meets(Node node, List<string> constraints) =>
        VolumeCopy.Allows(new ServiceSpec { Task = new() { Placement = new() { Constraints = { constraints } } } }, node);

    /// <summary>The stacks of <c>swarm up</c> that the caller may change, including removed ones that have left volumes.</summary>
    private List<ListedProject> List(Caller caller)
    {
        var (view, projects) = (cluster().View, new List<ListedProject>());
        var seesAll = caller.IsAdmin || caller.Role == AccessRole.Operate;
        var names = ProjectRecords.Names(view).Where(name => seesAll || caller.Grant?.Stacks.Contains(name) == true);
        var owners = ProjectRecords.Owners(view);
        foreach (var stack in names.Select(name => new StackState(view, name)))
        {
            var project = ProjectRecords.Current(stack);
            projects.Add(new()
            {
                Name = stack.Name,
                Origin = project?.Origin?.ToByteArray() ?? [],
                Services = [.. (project?.Services ?? []).Select(service => service.Name)],
                WrittenOutside = [.. new ProjectInventory(stack).WrittenOutside.Select(one => one.Source).Distinct()],
                WritablePaths = [.. (project?.Paths ?? []).Where(path => path.IsWritable).Select(path => path.Path)],
                ReadOnlyPaths = [.. (project?.Paths ?? []).Where(path => !path.IsWritable).Select(path => path.Path)],
                IsDeployed = stack.Services.Count > 0,
                HasVolumes = owners.Contains(stack.Name) || ProjectRecords.HasVolumes(stack),
            });
        }

        return projects;
    }

    /// <summary>
    /// The named volumes, and those that <c>swarm up</c> has made for the stack, as far as they are on record. One that was released,
    /// set aside or never used does not exist for a task.
    /// </summary>
    private async Task<List<FoundVolume>> FindVolumesAsync(ApiRequest request, string _, VolumesQuestion body)
    {
        var stack = DeploymentRoutes.OwnStack(request);
        var prefix = ProjectVolumeNames.PrefixOf(stack);
        var names = RequestLimits.Limited(body.Names).ToHashSet();
        var view = cluster().View;
        var mounted = new ProjectInventory(new(view, stack)).Mounted;
        List<FoundVolume> found = [];
        foreach (var namesakes in VolumeCopy.Where(view, volume => NameOf(volume) is not null).GroupBy(copy => NameOf(copy.Volume)!))
        {
            var homes = HomesOf(view, namesakes.Key);
            found.Add(new()
            {
                Name = namesakes.Key,
                Exists = homes.Count > 0 || namesakes.Any(copy => copy.Volume.IsRemote),
                IsLost = homes.Exists(copy => VolumeRestore.IsUnconfirmed(view, copy)),
                NodeIDs = [.. homes.Select(copy => copy.NodeId)],
                Nodes = [.. homes.Select(copy => copy.NodeName)],
                Container = homes is [{ IsOwned: false } unused] ? await ContainerOfAsync(unused, request.Aborted) : null,
            });
        }

        return found;

        string? NameOf(NodeVolume volume)
        {
            if (names.Contains(volume.Name))
            {
                return volume.Name;
            }

            if (SetAsideRules.FormerName(volume) is { } original)
            {
                return mounted.Contains(original) || original.StartsWith(stack + "_", StringComparison.Ordinal) ? original : null;
            }

            var isRenamed = volume.Stamp is { } stamp && stamp.Name != volume.Name;
            return !isRenamed && volume.Name.StartsWith(prefix, StringComparison.Ordinal) ? volume.Name : null;
        }
    }

    /// <summary>A standalone container that writes to the copy, such as one of Compose on that node.</summary>
    private async Task<string?> ContainerOfAsync(VolumeCopy copy, CancellationToken cancellationToken)
    {
        try
        {
            var containers = await StandaloneContainer.ListAsync(askNode, copy.NodeId, cancellationToken);
            return containers.Find(container => container.WritableVolumes.Contains(copy.Name))?.Name;
        }
        catch (ApiException)
        {
            // The node is down, or the swarm's reach forbids the question.
            return null;
        }
    }

    /// <summary>The nodes that meet the constraints, each with what it has at the paths. A node that cannot say has no answers.</summary>
    private async Task<List<FoundNode>> FindNodesAsync(ApiRequest request, string _, NodesQuestion body)
    {
        var stack = DeploymentRoutes.OwnStack(request);
        var paths = RequestLimits.Limited(body.Paths);
        if (paths.Count > 0)
        {
            request.Caller.NeedAdmin($"mount {NodeAnswer.Sentence(paths[0])} of a host");
        }

        var (view, constraints) = (cluster().View, RequestLimits.Limited(body.Constraints));
        var nodes = view.Nodes.All.Where(node => Meets(node, constraints))
            .OrderBy(node => NodeAnswer.NameOf(view, node.Id), StringComparer.Ordinal).ToList();
        var networks = RequestLimits.Limited(body.SiteNetworks)
            .Select(name => view.Networks.FindByName(name)?.Id ?? name).ToHashSet();
        var withProxy = networks.Count > 0 ? SocketProxy.NodesOf(view, SocketProxy.On(view, networks, stack)) : [];
        var answers = new FoundNode[nodes.Count];
        var atOnce = new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = request.Aborted };
        await Parallel.ForAsync(0, nodes.Count, atOnce, async (i, token) => answers[i] = new()
        {
            ID = nodes[i].Id,
            Name = NodeAnswer.NameOf(view, nodes[i].Id),
            Constraint = ConstraintFor(view, nodes[i]),
            TakesTasks = nodes[i] is { Status.State: NodeState.Ready, Spec.Availability: NodeAvailability.Active },
            TakesVolumes = nodes[i].Description?.MovesVolumes == true,
            HasProxy = withProxy.Contains(nodes[i].Id),
            Paths = paths.Count > 0 ? await PathsOfAsync(nodes[i], paths, token) : null,
        });
        return [.. answers];
    }

    private async Task<List<HostPathKind>?> PathsOfAsync(Node node, List<string> paths, CancellationToken cancellationToken)
    {
        try
        {
            var kinds = await ProjectCalls.NodePaths.AskAsync(askNode, node.Id, None.Value, new() { Paths = paths }, cancellationToken);
            return kinds.Count == paths.Count && kinds.TrueForAll(Enum.IsDefined) ? kinds : null;
        }
        catch (ApiException)
        {
            return null;
        }
    }

    /// <summary>Passes the question on to the node that has the volume.</summary>
    private Task<VolumeComparison> CompareAsync(ApiRequest request, ProjectVolume target, CompareRequest body)
    {
        var (volume, stack) = (target.Volume, new StackState(cluster().View, DeploymentRoutes.OwnStack(request)));
        var isPlain = ProjectVolumeNames.PathOf(stack.Name, volume) is null;
        if (isPlain && !new ProjectInventory(stack).Recorded.Contains(volume))
        {
            throw new ApiException(400, $"that is no volume of the project {stack.Name}");
        }

        if (isPlain && body.Manifest.Length > 0)
        {
            request.Caller.NeedAdmin($"compare files with volume {volume}");
        }

        var node = VolumeMoves.Current(cluster().View, volume).NodeId;
        var question = new NodeCompareRequest { Manifest = body.Manifest, IsPlain = isPlain };
        return ProjectCalls.NodeCompare.AskAsync(askNode.Cleaning(), node, volume, question, request.Aborted);
    }
}
