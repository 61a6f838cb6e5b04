using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.StackBackups;

/// <summary>One attempt of the leader to finish a restore. It may end at any point, and the next one goes on from the record.</summary>
internal sealed class RestoreFinisher(ClusterStore store, AskNode askNode, RestoreRecord begun)
{
    /// <summary>So many attempts outlast an election, or the restart of a node's daemon.</summary>
    public const int FailuresUntilStuck = 20;

    private static readonly TimeSpan s_nodeTimeout = TimeSpan.FromMinutes(1);

    public ControlApi Control { get; init; } = new(store);

    /// <summary>Throws unless the volume can be replaced now.</summary>
    public static void CheckReady(StoreView view, StagedVolume volume)
    {
        var node = view.Nodes.Get(volume.NodeID) ?? throw new ApiException(404, $"the node with the copy of {volume.Name} was removed");
        try
        {
            VolumeImport.Check(view, volume.Name, node);
        }
        catch (ControlException refusal)
        {
            throw new ApiException(409, refusal.Message) { Code = ErrorCode.VolumeBusy };
        }
    }

    public async Task TryAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (begun.IsReplacing && IsGivenUp(new(store.View, begun.Stack)))
            {
                await AbandonAsync(cancellationToken);
                return;
            }

            if (begun.IsReplacing)
            {
                await ReplaceAsync(cancellationToken);
            }

            while (Current(store.View) is not null)
            {
                await ChangeAsync(StartNext, cancellationToken);
            }
        }
        catch (Exception failure) when (failure is ApiException or ControlException && !cancellationToken.IsCancellationRequested)
        {
            await NoteAsync(Wording.Plain(failure.Message), cancellationToken);
        }
    }

    /// <summary>Leaves the volumes as they are, and deletes the copies that have no name yet.</summary>
    public async Task AbandonAsync(CancellationToken cancellationToken)
    {
        await ChangeAsync((_, record) => record.Status.State = RestoreState.Abandoned, cancellationToken);
        foreach (var volume in begun.Status.Volumes.Where(one => one.Replaced is null && VolumeMoves.IsReady(store.View, one.NodeID)))
        {
            // A node that does not answer deletes its copy when that has expired.
            Task deleting = AskAsync(TransferCalls.Discard, new(volume.Name, volume.ID), volume, cancellationToken);
            await deleting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static void StartNext(StoreTransaction transaction, RestoreRecord record)
    {
        if (PauseSteps.StartNext(transaction, record.Pause) is { } service)
        {
            record.Status.Steps.Add(new(service.Spec.Annotations.Name, service.Id, "update"));
        }
        else
        {
            (record.Status.State, record.Status.Failure) = (RestoreState.Done, "");
        }
    }

    /// <summary>The stack was removed, or an earlier release has led and let it go on. Its data may then be newer.</summary>
    private bool IsGivenUp(StackState stack)
    {
        var wasRemoved = begun.ServiceIds.Count > 0 && stack.Services.Count == 0;
        var wasDeployed = stack.Latest?.Number > begun.Basis;
        var wasStarted = stack.Services.Exists(service => begun.Pause.StoppedAt.ContainsKey(service.Id) && !begun.Pause.Holds(service));
        return wasRemoved || wasDeployed || wasStarted;
    }

    private async Task ReplaceAsync(CancellationToken cancellationToken)
    {
        var view = store.View;
        CheckWanted(view);
        var order = RestoreOrder.Load(view, begun.Stack, begun.Status.ID);
        var isOfProject = (order.Deployment.Project ?? ProjectRecords.Current(new(view, begun.Stack))) is not null;
        var waiting = begun.Status.Volumes.FindAll(volume => volume.Replaced is null);
        waiting.ForEach(volume => CheckReady(view, volume));
        foreach (var volume in waiting)
        {
            // The write proves that this manager still leads.
            await ChangeAsync((transaction, record) => NoteAsking(transaction, record, volume), cancellationToken);
            CheckWanted(store.View);
            var installed = volume with { Replaced = await InstallAsync(volume, cancellationToken) };
            await ChangeAsync((transaction, record) => NoteInstalled(transaction, record, installed, isOfProject), cancellationToken);
        }

        CheckWanted(store.View);
        var objects = new RestoredObjects(order, Control, () => store.View);
        await objects.PrepareAsync(cancellationToken);
        await ChangeAsync(
            (transaction, record) =>
            {
                CheckWanted(transaction.View);
                Deploy(transaction, record, objects);
            },
            cancellationToken);
    }

    private void NoteAsking(StoreTransaction transaction, RestoreRecord record, StagedVolume volume)
    {
        CheckWanted(transaction.View);
        record.Unanswered = volume.Name;
    }

    private async Task<string> InstallAsync(StagedVolume volume, CancellationToken cancellationToken)
    {
        try
        {
            var installed = await AskAsync(TransferCalls.Install, new(volume.Name, volume.ID), volume, cancellationToken);
            return NodeAnswer.Sentence(installed.Replaced);
        }
        catch (ApiException refusal) when (refusal.Status is not (502 or 503 or 504))
        {
            // The node itself has refused, which it does not do for a copy that it has installed.
            await ChangeAsync((_, record) => record.Unanswered = null, cancellationToken);
            throw;
        }
    }

    private static void NoteInstalled(StoreTransaction transaction, RestoreRecord record, StagedVolume volume, bool isOfProject)
    {
        transaction.WithOneUpdatePerNode(() =>
        {
            VolumeImport.Record(transaction, volume.Name, volume.NodeID);

            // That gets it a stamp, which keeps it from a prune although no task has used it.
            VolumeCopy.On(transaction.View.Nodes.Get(volume.NodeID)!, volume.Name)!.Change(transaction, one => one.IsMoved |= isOfProject);
        });
        BackupRecord.Change(transaction, record.Stack, known => known with
        {
            RestoredVolumes = [.. (known.RestoredVolumes ?? []).Union([volume.Name]).Where(Exists)],
        });
        record.Status.Volumes = record.Status.Volumes.ConvertAll(one => one.Name == volume.Name ? volume : one);
        record.Unanswered = null;
        (record.Failures, record.Status.State, record.Status.Failure) = (0, RestoreState.Replacing, "");

        bool Exists(string name) => VolumeCopy.Named(transaction.View, name).Count > 0;
    }

    /// <summary>The last write of a restore, apart from the starts of paused services. The caller stores the record.</summary>
    public static void Deploy(StoreTransaction transaction, RestoreRecord record, RestoredObjects objects)
    {
        (record.Failures, record.Status.State, record.Status.Failure) = (0, RestoreState.Starting, "");
        if (objects.Deploy(transaction) is { } result)
        {
            (record.Status.State, record.Status.Number) = (RestoreState.Done, result.Record.Number);
            record.Status.Steps = result.Steps.ConvertAll(step => new ServiceStep(step.Name, step.Id, step.Action));
            var stack = new StackState(transaction.View, record.Stack);
            var finished = FinishedServices.Of(stack).Except(result.Steps.Select(step => step.Name)).Select(name => stack.Find(name)!);
            var leftOut = stack.Services.FindAll(record.Pause.Restarts).ConvertAll(service => service.Clone());
            leftOut.AddRange(finished.Select(service => AsUndone(transaction, service)));
            foreach (var service in leftOut)
            {
                service.History[^1].Fields.Add(StopMarks.LeftOut);
                transaction.Update(service, isSpecified: !service.Spec.Equals(stack.View.Services.Get(service.Id)!.Spec));
            }
        }
    }

    /// <summary>The restored data lacks the work of a later migration, so that must run again when a deployment next has it.</summary>
    private static Service AsUndone(StoreTransaction transaction, Service service)
    {
        var spec = service.Spec.Clone();
        spec.Annotations.Labels[KnownLabels.Stopped.Name] = "true";
        spec.Task.ForceUpdate++;
        return ControlApi.RevisedService(transaction, service.Id, service.Meta.Version.Index, spec, RollbackMode.None);
    }

    /// <summary>A <c>down</c> that has begun must not get its services back.</summary>
    private void CheckWanted(StoreView view)
    {
        if (Current(view) is null)
        {
            throw new ApiException(409, "another command has taken over");
        }

        if (begun.IsWhole && begun.ServiceIds.Exists(id => view.Services.Get(id) is null))
        {
            throw new ApiException(409, "a service of the stack was removed meanwhile");
        }
    }

    private Task NoteAsync(string failure, CancellationToken cancellationToken)
    {
        var isKnown = Current(store.View)?.Status is { State: RestoreState.Stuck } status && status.Failure == failure;
        return isKnown ? Task.CompletedTask : ChangeAsync((_, record) => Note(record), cancellationToken);

        void Note(RestoreRecord record)
        {
            record.Status.Failure = failure;
            if (++record.Failures >= FailuresUntilStuck)
            {
                // A service that the swarm refuses to start must be open to corrections.
                record.Status.State = record.IsReplacing ? RestoreState.Stuck : RestoreState.Done;
            }
        }
    }

    private async Task<TAnswer> AskAsync<TTarget, TAnswer>(
        Call<TTarget, None, TAnswer> call, TTarget target, StagedVolume volume, CancellationToken cancellationToken)
        where TTarget : class
        where TAnswer : class
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(s_nodeTimeout);
        try
        {
            return await call.AskAsync(askNode, volume.NodeID, target, deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ApiException(504, $"{Wording.NodeName(store.View, volume.NodeID)} has not answered for volume {volume.Name}");
        }
    }

    private RestoreRecord? Current(StoreView view) =>
        RestoreRecord.Open(view, begun.Stack) is { } record && record.Status.ID == begun.Status.ID ? record : null;

    /// <summary>Does nothing if the restore has ended, or another one has taken over.</summary>
    private async Task ChangeAsync(Action<StoreTransaction, RestoreRecord> change, CancellationToken cancellationToken) =>
        await StoreCommand.RunAsync(
            Control,
            transaction =>
            {
                var record = Current(transaction.View);
                if (record is not null)
                {
                    change(transaction, record);
                    record.Store(transaction);
                }

                return record;
            },
            cancellationToken);
}
