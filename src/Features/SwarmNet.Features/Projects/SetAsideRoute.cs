using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.Projects;

/// <summary>
/// Not Docker's: one request to set a project's volumes aside. All are checked before the first is renamed. The store learns the result
/// from the nodes' reports, so a request that was interrupted can be repeated.
/// </summary>
internal sealed class SetAsideRoute(RouteContext api, ApiRequest request)
{
    private static readonly TimeSpan s_reportTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(25);

    private readonly List<(VolumeCopy Copy, string NewName)> _renamed = [];
    private readonly Dictionary<string, string> _kept = [];

    private StoreView View => api.Cluster().View;

    public async Task<SetAsideAnswer> RunAsync(SetAsideRequest body)
    {
        var selection = new VolumeSelection(DeploymentRoutes.OwnStack(request))
        {
            Services = RequestLimits.Limited(body.Services),
            Names = RequestLimits.Limited(body.Names),
            External = RequestLimits.Limited(body.External),
            IsWhole = body.All,
        };
        var copies = await ChooseAsync(selection, RequestLimits.Limited(body.Leaving));
        var failure = body.DryRun ? null : await RenameAllAsync(copies);
        var listed = body.DryRun ? copies.ConvertAll(copy => (Copy: copy, NewName: "")) : _renamed;
        return new()
        {
            Volumes = listed.ConvertAll(one => new SetAsideVolume(one.Copy.Name, ReferenceTo(one.Copy), one.NewName)),
            Kept = [.. _kept.Select(one => new KeptVolume(one.Key, one.Value))],
            Error = failure,
        };
    }

    /// <summary>The node as a command can name it. A host chooses its own name, which may be ambiguous, or unfit for a shell.</summary>
    private string ReferenceTo(VolumeCopy copy) =>
        VolumeUse.IsName(copy.NodeName) && View.Nodes.All.Count(node => node.Description?.Hostname == copy.NodeName) == 1
            ? copy.NodeName
            : copy.NodeId;

    private async Task<List<VolumeCopy>> ChooseAsync(VolumeSelection selection, List<string> leaving)
    {
        List<VolumeCopy> chosen = [];
        var recorded = new ProjectInventory(new StackState(View, selection.Stack)).Recorded;
        HashSet<string> known = [.. recorded, .. await FindLabelledAsync(SetAsideRules.Unrecorded(View, selection, recorded), selection)];
        foreach (var copy in SetAsideRules.Candidates(View, selection, known))
        {
            if (SetAsideRules.StayingUser(View, copy.Name, leaving) is { } user)
            {
                _kept[copy.Name] = $"the service {user} mounts it";
            }
            else if ((ReachPolicy.Refusal(View.Cluster?.Spec, ReachLevel.All) ?? SetAsideRules.Obstacle(View, copy)) is { } obstacle)
            {
                throw new ApiException(409, $"volume {copy.Name} cannot be set aside: {obstacle}");
            }
            else if (await IsOwnAndFreeAsync(copy, selection))
            {
                chosen.Add(copy);
            }
        }

        // The next task would get the copy that stays.
        chosen.RemoveAll(copy => _kept.ContainsKey(copy.Name));
        foreach (var copies in chosen.GroupBy(copy => copy.NodeId))
        {
            if (View.Nodes.Get(copies.Key) is { } node && !SetAsideRules.HasRoom(node, copies.Count()))
            {
                throw new ApiException(409, $"a node keeps at most {VolumeCatalogService.MaxVolumes} volumes, of which "
                    + $"{SetAsideRules.MaxPerNode} may be set aside: see `swarm volume ls --cluster`, and remove some with "
                    + $"`swarm volume rm --node {ReferenceTo(copies.First())} NAME`");
            }
        }

        return chosen;
    }

    /// <summary>Asks each node once which of these volumes have the stack's label.</summary>
    private async Task<List<string>> FindLabelledAsync(List<VolumeCopy> copies, VolumeSelection selection)
    {
        var filters = new JsonObject { ["label"] = new JsonArray((JsonNode)$"{StoreView.StackLabel}={selection.Stack}") };
        List<string> labelled = [];
        foreach (var ofNode in copies.GroupBy(copy => copy.NodeId))
        {
            try
            {
                var answer = await AskAsync(ofNode.First(), $"/volumes?filters={Uri.EscapeDataString(filters.ToJsonString())}");
                var listed = NodeAnswer.Objects(NodeAnswer.At(answer, "Volumes")).Select(volume => NodeAnswer.Text(volume["Name"]));
                labelled.AddRange(ofNode.Select(copy => copy.Name).Intersect(listed));
            }
            catch (ApiException failure)
            {
                // These are most likely another stack's, so they must not fail the command.
                foreach (var copy in ofNode)
                {
                    _kept[copy.Name] = $"{copy.NodeName} has not said whether it is this project's: {failure.Message}";
                }
            }
        }

        return labelled;
    }

    private async Task<bool> IsOwnAndFreeAsync(VolumeCopy copy, VolumeSelection selection)
    {
        JsonNode? labels;
        try
        {
            labels = NodeAnswer.At(await AskAsync(copy, $"/volumes/{copy.Name}"), "Labels");
        }
        catch (ApiException gone) when (gone.Status == 404)
        {
            return false;
        }

        var owner = NodeAnswer.Text(NodeAnswer.At(labels, StoreView.StackLabel) ?? NodeAnswer.At(labels, "com.docker.compose.project"));
        if (owner != selection.Stack && !selection.Declares(copy.Name))
        {
            return false;
        }

        // An imported volume may have no labels.
        if (owner != selection.Stack && owner.Length > 0)
        {
            _kept[copy.Name] = $"it belongs to {NodeAnswer.Sentence(owner)}";
            return false;
        }

        // A project that was taken over from Compose on this node has left stopped containers, which do not count.
        var isHeld = (await StandaloneContainer.ListAsync(api.AskNode, copy.NodeId, request.Aborted, includesStopped: true))
            .Exists(container => !(container.HasExited && container.ComposeProject == selection.Stack)
                && container.Volumes.Contains(copy.Name));
        if (isHeld)
        {
            _kept[copy.Name] = $"a standalone container on {copy.NodeName} mounts it";
        }

        return !isHeld;
    }

    /// <summary>Returns a failure instead of throwing it, because the caller must also learn what has been renamed.</summary>
    private async Task<string?> RenameAllAsync(List<VolumeCopy> copies)
    {
        foreach (var copy in copies)
        {
            try
            {
                var name = (await TransferCalls.SetAside.AskAsync(api.AskNode, copy.NodeId, copy.Name, request.Aborted)).Name;
                _renamed.Add((copy, VolumeUse.IsName(name) ? name : throw new ApiException(502, "the node gave no valid name")));
            }
            catch (ApiException failure)
            {
                return $"setting volume {copy.Name} on {copy.NodeName} aside has failed: {failure.Message}";
            }
        }

        // Until the report, a new task would wait for that node, or fail over to a standby copy of the old data.
        var (time, start) = (api.Options.Time, api.Options.Time.GetTimestamp());
        while (_renamed.Find(one => !IsReported(one.Copy, one.NewName)).Copy is { } awaited)
        {
            if (time.GetElapsedTime(start) > s_reportTimeout)
            {
                return $"{awaited.NodeName} has not reported that volume {awaited.Name} is gone";
            }

            await Task.Delay(s_interval, time, request.Aborted);
        }

        return null;
    }

    private bool IsReported(VolumeCopy copy, string newName) =>
        View.Nodes.Get(copy.NodeId) is { } node && VolumeCopy.On(node, copy.Name) is null && VolumeCopy.On(node, newName) is not null;

    private Task<JsonNode?> AskAsync(VolumeCopy copy, string path) => api.AskNode(copy.NodeId, "GET", path, null, request.Aborted);
}
