using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Planning;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.StackBackups;

/// <summary>The leader takes a restore over from the client that holds the pause. It replaces nothing, and can be repeated.</summary>
/// <param name="store">The leader's store.</param>
/// <param name="askNode">Reaches the nodes with the staged volumes.</param>
/// <param name="order">The objects.</param>
/// <param name="status">The pause's ID, and the staged volumes.</param>
/// <param name="basis">The number of the stack's latest deployment when the client planned.</param>
internal sealed class RestoreHandover(ClusterStore store, AskNode askNode, RestoreOrder order, RestoreStatus status, ulong basis)
{
    private const int ShortIdLength = 12;

    private readonly PauseSteps _pause = new(order.Deployment.Stack, status.ID);

    public ControlApi Control { get; init; } = new(store);

    /// <summary>Set if the archive was made of volumes of two times.</summary>
    public MixedVolumes? MixedInArchive { get; init; }

    private string Stack => order.Deployment.Stack;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (IsAccepted(store.View))
        {
            return;
        }

        await RehearseAsync(isPaused: true, cancellationToken);
        foreach (var volume in status.Volumes)
        {
            if (store.View.Nodes.Get(volume.NodeID) is { } node)
            {
                await TransferCalls.Keep.AskAsync(askNode, node.Id, new(volume.Name, volume.ID), cancellationToken);
            }
        }

        foreach (var part in order.ToParts(status.ID))
        {
            await StoreCommand.RunAsync(Control, transaction => Add(transaction, part), cancellationToken);
        }

        await StoreCommand.RunAsync(
            Control, transaction => IsAccepted(transaction.View) ? null : Accept(transaction), cancellationToken);
    }

    /// <summary>Changes nothing. Throws what the pause, the handover or the leader would refuse, while the services still run.</summary>
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        // The client waits for the end of that restore, and then asks again.
        if (RestoreRecord.Open(store.View, Stack) is { Status.State: not RestoreState.Stuck })
        {
            return;
        }

        new ProjectInventory(new(store.View, Stack)).CheckPause(new() { Volumes = status.Volumes.ConvertAll(volume => volume.Name) });
        await RehearseAsync(isPaused: false, cancellationToken);
        foreach (var volumes in status.Volumes.GroupBy(volume => volume.NodeID, volume => volume.Name))
        {
            await CheckContainersAsync(volumes.Key, [.. volumes], cancellationToken);
        }
    }

    private static ApiException Refused(string message) => new(409, message) { Code = ErrorCode.RestoreRefused };

    private static ApiException Outdated(string change) => new(409, $"{change} meanwhile: try again") { Code = ErrorCode.PlanOutdated };

    /// <summary>An earlier restore may have replaced some volumes, and only one that covers all of it makes the stack whole.</summary>
    private static void TakeOver(RestoreRecord record, RestoreRecord earlier)
    {
        var covers = record.IsWhole || (!earlier.IsWhole && !earlier.VolumeNames.Except(record.VolumeNames).Any());
        if (earlier.Status.State != RestoreState.Stuck || !covers)
        {
            throw earlier.Refusal();
        }

        earlier.Pause.StoppedAt.ToList().ForEach(stop => record.Pause.StoppedAt.TryAdd(stop.Key, stop.Value));
        record.Pause.KeptStopped.UnionWith(earlier.Pause.KeptStopped);
    }

    private bool IsAccepted(StoreView view) => RestoreRecord.Of(view, Stack)?.Status.ID == status.ID;

    /// <summary>Throws whatever the store would refuse later.</summary>
    private async Task RehearseAsync(bool isPaused, CancellationToken cancellationToken)
    {
        await using var draft = new SwarmDraft(store);
        var objects = new RestoredObjects(order, draft.Control, () => draft.View);
        try
        {
            if (!isPaused)
            {
                await PauseAsync(draft, cancellationToken);
            }

            await StoreCommand.RunAsync(draft.Control, Accept, cancellationToken);
            await objects.PrepareAsync(cancellationToken);
            await StoreCommand.RunAsync(draft.Control, Finish, cancellationToken);
        }
        catch (Exception refusal) when (refusal is ControlException or ApiException { Code: ErrorCode.None })
        {
            throw Refused($"the swarm would refuse the restore: {draft.WithoutDraftIds(refusal.Message)}\n"
                + "Correct that, restore only the data with --volume, or make a copy with --name.");
        }

        RestoreRecord Finish(StoreTransaction transaction)
        {
            var record = RestoreRecord.Of(transaction.View, Stack)!;
            RestoreFinisher.Deploy(transaction, record, objects);
            record.Store(transaction);
            return record;
        }
    }

    /// <summary>Stops the services in a draft as the client's pause is going to. It takes the place of any other pause.</summary>
    private async Task PauseAsync(SwarmDraft draft, CancellationToken cancellationToken)
    {
        var stack = new StackState(draft.View, Stack);
        var volumes = order.Deployment.Services.Count > 0 ? null : status.Volumes.Select(volume => volume.Name);
        var active = new ProjectInventory(stack).ActiveOn(volumes);
        await StoreCommand.RunAsync(draft.Control, Begin, cancellationToken);
        foreach (var name in active)
        {
            await StoreCommand.RunAsync(draft.Control, transaction => _pause.Stop(transaction, name), cancellationToken);
        }

        await draft.StopAsync(active.SelectMany(name => draft.View.TasksOfService(stack.Find(name)!.Id)), cancellationToken);

        StackPause Begin(StoreTransaction transaction)
        {
            var pause = new StackPause(Stack, status.ID, PauseRequest.ForRestore, []);
            pause.Store(transaction);
            return pause;
        }
    }

    /// <summary>A node replaces no volume that a running container mounts, and a pause stops only tasks.</summary>
    private async Task CheckContainersAsync(string nodeId, List<string> volumes, CancellationToken cancellationToken)
    {
        foreach (var container in await StandaloneContainer.ListAsync(askNode, nodeId, cancellationToken))
        {
            if (container.Volumes.FirstOrDefault(volumes.Contains) is { } volume)
            {
                var id = string.Concat(container.Id.Where(char.IsAsciiLetterOrDigit).Take(ShortIdLength));
                var node = Wording.NodeName(store.View, nodeId);
                throw Refused($"the standalone container {id} on {node} uses volume {volume}: stop that container first");
            }
        }
    }

    private StackPause Add(StoreTransaction transaction, Secret part)
    {
        if (transaction.View.Secrets.Get(part.Id) is null)
        {
            transaction.Create(part.Clone());
        }

        return _pause.Renew(transaction);
    }

    private RestoreRecord Accept(StoreTransaction transaction)
    {
        var pause = _pause.Take(transaction);
        var stack = new StackState(transaction.View, Stack);
        var record = new RestoreRecord(pause, basis, stack.Services.ConvertAll(one => one.Id), order.Deployment.Services.Count > 0, status);
        if ((stack.Latest?.Number ?? 0) != basis)
        {
            throw Outdated($"another command has deployed {Stack}");
        }

        var active = new ProjectInventory(stack).ActiveOn(record.IsWhole ? null : record.VolumeNames);
        if (active.Find(name => !stack.Find(name)!.IsStopped()) is { } started)
        {
            throw Outdated($"{started} has started");
        }

        if (RestoreRecord.Open(stack.View, Stack) is { } earlier)
        {
            TakeOver(record, earlier);
        }

        record.MixedBefore = RestoreRecord.Of(stack.View, Stack) is { } previous ? GivenUpRestores.LeftBy(stack.View, previous) : null;

        // Services that ran at the backup have used those volumes already.
        var startsNothing = order.Deployment.Services.All(member => new Service { Spec = member.Spec }.IsStopped());
        record.MixedInArchive = startsNothing ? MixedInArchive : null;
        status.Volumes.ForEach(volume => RestoreFinisher.CheckReady(stack.View, volume));
        record.Store(transaction);
        return record;
    }
}
