using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Reach;

/// <summary>Carries out the stored <see cref="VolumeMove"/>s while this manager leads.</summary>
internal sealed class VolumeMover(Func<ClusterAccess?> cluster, Func<Task> managerChanged, NodeClient nodes, TimeProvider time)
{
    private const int AtOnce = 4;

    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_progressPeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_stallTimeout = TimeSpan.FromMinutes(15);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            var changed = managerChanged();
            if (cluster() is { } own)
            {
                await FollowAsync(own.Store, own.NodeId, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            await changed.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Ends when the store is disposed. It polls while there are moves, and sleeps otherwise.</summary>
    private async Task FollowAsync(ClusterStore store, string ownId, CancellationToken cancellationToken)
    {
        using var watcher = store.Watch(change => change.After is Node { VolumeMoves.Count: > 0 });
        Dictionary<string, Task> running = [];
        try
        {
            while (!watcher.Events.Completion.IsCompleted)
            {
                while (watcher.Events.TryRead(out _))
                {
                    // The view has all of it.
                }

                running.Where(one => one.Value.IsCompleted).ToList().ForEach(one => running.Remove(one.Key));
                var view = store.View;
                var moves = VolumeMoves.Active(view).ToList();
                foreach (var (source, move) in view.Nodes.Get(ownId)?.ManagerStatus?.Leader == true ? moves : [])
                {
                    if (running.Count < AtOnce && !running.ContainsKey(move.Id) && IsDue(view, source, move))
                    {
                        running[move.Id] = MoveAsync(store, source, move, cancellationToken);
                    }
                }

                await (moves.Count > 0 ? Task.Delay(s_period, time, cancellationToken)
                    : watcher.Events.WaitToReadAsync(cancellationToken).AsTask());
            }
        }
        finally
        {
            await Task.WhenAll(running.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Both nodes are ready and their tasks have stopped, or one is lost and the move can only fail.</summary>
    private static bool IsDue(StoreView view, Node source, VolumeMove move) => Lost(view, source.Id, move) is not null
        || Array.TrueForAll([source.Id, move.TargetId], id => view.Nodes.Get(id)!.Status.State == NodeState.Ready
            && VolumeMoves.Users(view, id, move.Names).Count == 0 && !view.TasksOfNode(id).Any(VolumeRecorder.IsDue));

    private static string? Lost(StoreView view, string sourceId, VolumeMove move) =>
        Array.Find([sourceId, move.TargetId], id => view.Nodes.Get(id)?.Status?.State is null or NodeState.Down);

    /// <summary>Throws only when the store cannot be written. The move then stays as it is, for the next leader or the next look.</summary>
    private async Task MoveAsync(ClusterStore store, Node source, VolumeMove move, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var sourceId = source.Id;

        // The cause of a failure may be a direct path that loses large packets, so the next attempt is relayed.
        var copier = new VolumeCopier(nodes, source, move.TargetId, triesDirect: move.Failures % 2 == 0);
        var copying = Task.CompletedTask;
        try
        {
            await ConfirmAsync(store, sourceId, move, 0, cancellationToken);
            copying = CopyAsync(store, sourceId, move, copier, ending.Token);
            var (bytes, movedAt) = (0L, time.GetTimestamp());
            while (await Task.WhenAny(copying, Task.Delay(s_progressPeriod, time, ending.Token)) != copying)
            {
                (bytes, movedAt) = (copier.Bytes, copier.Bytes == bytes ? movedAt : time.GetTimestamp());
                await ConfirmAsync(store, sourceId, move, bytes, cancellationToken);
                if (time.GetElapsedTime(movedAt) > s_stallTimeout)
                {
                    throw new ApiException(504, $"nothing was copied for {s_stallTimeout.TotalMinutes} minutes");
                }
            }

            await copying;
            await store.UpdateAsync(transaction => VolumeMoves.Complete(transaction, sourceId, move), cancellationToken);
        }
        catch (ApiException failure)
        {
            await store.UpdateAsync(
                transaction => VolumeMoves.Change(
                    transaction, move.Id, (_, stored) => (stored.Failure, stored.FailedAt) = (failure.Message, transaction.Now)),
                cancellationToken);
        }
        finally
        {
            await ending.CancelAsync();
            await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Stores the progress. The write also proves that this manager still leads, and that the move is still wanted.</summary>
    private async Task ConfirmAsync(ClusterStore store, string sourceId, VolumeMove move, long bytes, CancellationToken cancellationToken)
    {
        if (Lost(store.View, sourceId, move) is { } lost)
        {
            throw new ApiException(503, $"node {nodes.NameOf(lost)} is down");
        }

        if (!await store.UpdateAsync(transaction => VolumeMoves.Change(transaction, move.Id, (_, stored) => stored.Bytes = bytes),
            cancellationToken))
        {
            throw new ApiException(409, "the move was cancelled");
        }
    }

    private async Task CopyAsync(
        ClusterStore store, string sourceId, VolumeMove move, VolumeCopier copier, CancellationToken cancellationToken)
    {
        List<string> installs = [];
        foreach (var name in move.Names)
        {
            installs.Add($"/swarmnet/volumes/{name}/install?id={Uri.EscapeDataString(await copier.StageAsync(name, cancellationToken))}");
        }

        await ConfirmAsync(store, sourceId, move, copier.Bytes, cancellationToken);
        foreach (var install in installs)
        {
            await nodes.AskAsync(move.TargetId, "POST", install, null, cancellationToken);
        }
    }
}
