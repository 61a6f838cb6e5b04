using SwarmNet.Features.Volumes.Standbys;
using static SwarmNet.Protocol.VolumeMove.Types;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// The IO of moves and standby copies: while this manager leads, it copies the volumes of the moves that <see cref="MoveRules"/> has made
/// ready, and those for which a standby copy is due.
/// </summary>
/// <param name="store">The leader's store.</param>
/// <param name="carrierFor">Gives the connections for one attempt at a move from a node.</param>
/// <param name="copyStandby">See <see cref="StandbyAttempts"/>.</param>
/// <param name="report">Gets the unexpected failure of one copy. The others go on.</param>
/// <param name="time">The clock.</param>
internal sealed class VolumeMover(
    ClusterStore store, Func<Node, VolumeMove, IVolumeCarrier> carrierFor,
    Func<StandbyPlan, CancellationToken, Task> copyStandby, Action<Exception> report, TimeProvider time)
{
    private const int AtOnce = 4;

    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_progressPeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_stallTimeout = TimeSpan.FromMinutes(15);

    // The nodes read the whole volume before and after they send it, and no task waits for that.
    private static readonly TimeSpan s_precopyStallTimeout = TimeSpan.FromHours(2);

    /// <summary>Moves that are under way at the end stay as they are, for the next leader.</summary>
    /// <param name="closing">The daemon stops. That cuts off the copies from and to this node, which must not count as failures.</param>
    /// <param name="cancellationToken">The term ends.</param>
    public async Task RunAsync(CancellationToken closing, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(closing, cancellationToken);
        try
        {
            await FollowAsync(either.Token);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            // The work is done.
        }
    }

    /// <summary>Ends when the store is disposed. It polls while there are moves or standby copies, and sleeps otherwise.</summary>
    private async Task FollowAsync(CancellationToken cancellationToken)
    {
        using var watcher = store.Watch(change =>
            change.After is Node { VolumeMoves.Count: > 0 } || StandbyPolicy.Of((change.After as Service)?.Spec) is not null);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var standbys = new StandbyAttempts(store, (plan, token) => GuardAsync(copyStandby(plan, token), token), time);
        Dictionary<(string Id, State State), Task> running = [];
        try
        {
            while (!watcher.Events.Completion.IsCompleted)
            {
                while (watcher.Events.TryRead(out _))
                {
                    // The view has all of it.
                }

                foreach (var (id, ended) in running.Where(one => one.Value.IsCompleted).ToList())
                {
                    running.Remove(id);
                    if (ended.Exception?.InnerException is { } failure && !cancellationToken.IsCancellationRequested)
                    {
                        report(failure);
                    }
                }

                var view = store.View;
                var moves = VolumeMoves.Active(view).ToList();
                var hasStandbys = view.Services.All.Any(service => StandbyPolicy.Of(service.Spec) is not null);
                var standbyPause = hasStandbys ? standbys.StartDue(ending.Token) : Timeout.InfiniteTimeSpan;
                foreach (var (source, move) in moves)
                {
                    // A move whose tasks are stopped does not wait for the precopies of others.
                    var key = (move.Id, move.State);
                    if (running.Keys.Count(other => other.State == move.State) < AtOnce && !running.ContainsKey(key)
                        && IsDue(view, source, move))
                    {
                        running[key] = MoveAsync(source, move, ending.Token);
                    }
                }

                // Tasks may be waiting for a move, so a change of one ends the pause.
                using var pause = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
                var period = moves.Count > 0 ? s_period : standbyPause;
                await Task.WhenAny(Task.Delay(period, time, pause.Token), watcher.Events.WaitToReadAsync(pause.Token).AsTask());
                await pause.CancelAsync();
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            await ending.CancelAsync();
            await Task.WhenAll([.. running.Values, standbys.Running]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static bool IsDue(StoreView view, Node source, VolumeMove move) => NeedsCopy(move)
        && Array.TrueForAll([source.Id, move.TargetId], id => view.Nodes.Get(id)?.Status?.State == NodeState.Ready);

    private static bool NeedsCopy(VolumeMove move) =>
        move.State == State.Copying || (Precopies.IsRunning(move) && !Precopies.IsWaiting(move));

    private static bool IsCopying(StoreView view, VolumeMove move) =>
        VolumeMoves.Active(view).Any(one => (one.Move.Id, one.Move.State) == (move.Id, move.State) && NeedsCopy(one.Move));

    private static bool Change(StoreTransaction transaction, VolumeMove move, Action<VolumeMove> change) =>
        IsCopying(transaction.View, move) && VolumeMoves.Change(transaction, move.Id, (_, stored) => change(stored));

    private static void End(StoreTransaction transaction, VolumeMove move, string? failure)
    {
        if (Precopies.IsRunning(move))
        {
            Precopies.End(transaction, move.Id, failure ?? "");
        }
        else if (failure is null)
        {
            Change(transaction, move, stored => (stored.State, stored.CopiedAt) = (State.Copied, transaction.Now));
        }
        else if (IsCopying(transaction.View, move))
        {
            VolumeMoves.Fail(transaction, move.Id, failure);
        }
    }

    /// <summary>An unexpected exception is reported, and then counts as a failed attempt, which <c>why</c> shows.</summary>
    private async Task GuardAsync(Task copying, CancellationToken cancellationToken)
    {
        try
        {
            await copying;
        }
        catch (Exception failure) when (failure is not (ApiException or StoreException) && !cancellationToken.IsCancellationRequested)
        {
            report(failure);
            throw new ApiException(500, $"the leader failed with {failure.GetType().Name}: {failure.Message}");
        }
    }

    /// <summary>Throws only when the store cannot be written. The move then stays as it is, for the next leader or the next look.</summary>
    private async Task MoveAsync(Node source, VolumeMove move, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var copier = carrierFor(source, move);
        var copying = Task.CompletedTask;
        var isPrecopy = Precopies.IsRunning(move);
        var timeout = isPrecopy ? s_precopyStallTimeout : s_stallTimeout;
        try
        {
            await ConfirmAsync(store, move, 0, cancellationToken);
            var preparation = new MovePreparation(() => store.View, source.Id, move, copier);
            copying = GuardAsync(
                isPrecopy ? preparation.RunAsync(ending.Token) : CopyAsync(store, source, move, copier, ending.Token), ending.Token);
            var (bytes, movedAt) = (0L, time.GetTimestamp());
            while (await Task.WhenAny(copying, Task.Delay(s_progressPeriod, time, ending.Token)) != copying)
            {
                (bytes, movedAt) = (copier.Bytes, copier.Bytes == bytes ? movedAt : time.GetTimestamp());
                await ConfirmAsync(store, move, bytes, cancellationToken);
                if (time.GetElapsedTime(movedAt) > timeout)
                {
                    throw new ApiException(504, $"nothing was copied for {timeout.TotalMinutes} minutes");
                }
            }

            await copying;
            await store.UpdateAsync(transaction => End(transaction, move, failure: null), cancellationToken);
        }
        catch (MoveRefusedException refusal) when (!cancellationToken.IsCancellationRequested)
        {
            await store.UpdateAsync(transaction => MoveRefusals.Record(transaction, move.Id, refusal.Message), cancellationToken);
        }
        catch (ApiException failure) when (!cancellationToken.IsCancellationRequested)
        {
            await store.UpdateAsync(transaction => End(transaction, move, failure.Message), cancellationToken);
        }
        finally
        {
            await ending.CancelAsync();
            await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Stores the progress. The write also proves that this manager still leads, and that the move is still wanted.</summary>
    private static async Task ConfirmAsync(ClusterStore store, VolumeMove move, long bytes, CancellationToken cancellationToken)
    {
        if (!await store.UpdateAsync(transaction => Change(transaction, move, stored => stored.Bytes = bytes), cancellationToken))
        {
            throw new ApiException(409, "the move was cancelled");
        }
    }

    private static async Task CopyAsync(
        ClusterStore store, Node source, VolumeMove move, IVolumeCarrier copier, CancellationToken cancellationToken)
    {
        List<(string Name, string Id)> staged = [];
        foreach (var name in move.Names)
        {
            staged.Add((name, await copier.StageAsync(name, cancellationToken)));
        }

        await ConfirmAsync(store, move, copier.Bytes, cancellationToken);
        foreach (var (name, id) in staged)
        {
            await copier.InstallAsync(name, id, MoveRules.ArrivingStamp(source, move, name), cancellationToken);
        }
    }
}
