using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Orchestrators;

namespace SwarmNet.Features.ImageRelay;

/// <summary>
/// Keeps a task running in a stop-first update until its node has fetched what the next task needs. If that fails, the update goes on:
/// the new task then reports the cause, and the update's failure action applies.
/// </summary>
internal sealed class UpdatePrefetches(ClusterStore store, Func<string, ServiceSpec, CancellationToken, Task> fetch, TimeProvider time)
{
    private const int AtOnce = 16;

    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<Need, (Task Done, CancellationTokenSource Ending)> _running = [];

    /// <summary>Whether the update waits for the node of this task. Pure.</summary>
    public static bool IsAwaited(StoreView view, Service service, SwarmTask task)
    {
        if (!IsUpdating(service) || task is not { DesiredState: TaskState.Running, Status.State: TaskState.Running })
        {
            return false;
        }

        if (task.Lineage?.PrefetchedVersion == service.SpecVersion.Index || ContentOf(task.Spec) == ContentOf(service.Spec.Task))
        {
            return false;
        }

        return view.Nodes.Get(task.NodeId) is { Description.HasOwnEngine: true } node && GetsNextTask(view, service, node);
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var watcher = store.Watch(change => change.After is Service service && IsUpdating(service));
        try
        {
            while (!watcher.Events.Completion.IsCompleted)
            {
                while (watcher.Events.TryRead(out _))
                {
                    // The view has all of it.
                }

                var view = store.View;
                var updating = view.Services.All.Where(IsUpdating).ToList();
                await FollowAsync(view, updating, cancellationToken);
                await (updating.Count > 0
                    ? Task.Delay(s_period, time, cancellationToken)
                    : watcher.Events.WaitToReadAsync(cancellationToken).AsTask());
            }
        }
        finally
        {
            await Task.WhenAll(_running.Keys.ToList().Select(EndAsync)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static bool IsUpdating(Service service) =>
        service is { UpdateStatus.State: UpdateStatus.Types.UpdateState.UpdateUpdating, SpecVersion: not null }
        && service.Spec.Task.Container is not null && service.Spec.Update?.Order != UpdateConfig.Types.UpdateOrder.StartFirst;

    private static (string? Image, string? Files) ContentOf(TaskSpec spec) =>
        (spec.Container?.Image, KnownLabels.ProjectFiles.TextIn(spec.Container?.Labels));

    /// <summary>A global task stays on its node, and another one returns to its named volume or to the only node that it may use.</summary>
    private static bool GetsNextTask(StoreView view, Service service, Node node)
    {
        var constraints = GlobalPlanner.Constraints(service);
        if (!IsEligible(node))
        {
            return false;
        }

        return service.Spec.Global is not null
            || service.Spec.Task.Container.Mounts.Any(mount => mount is { Type: Mount.Types.MountType.Volume, Source.Length: > 0 })
            || !view.Nodes.All.Any(other => other.Id != node.Id && IsEligible(other));

        bool IsEligible(Node one) => Manager.Scheduler.Filter.IsReady(one) && GlobalPlanner.IsEligible(constraints, one);
    }

    private static void Record(StoreTransaction transaction, Need need, string taskId)
    {
        if (transaction.View.Tasks.Get(taskId)?.Clone() is { } task)
        {
            task.Lineage ??= new TaskLineage();
            task.Lineage.PrefetchedVersion = need.Version;
            transaction.Update(task);
        }
    }

    private async Task FollowAsync(StoreView view, List<Service> updating, CancellationToken cancellationToken)
    {
        var needs = (
            from service in updating
            from task in view.TasksOfService(service.Id)
            where IsAwaited(view, service, task)
            orderby task.Slot
            select new Need(task.NodeId, service.Id, service.SpecVersion.Index)).Distinct().ToList();

        // The limit is for each service, so that one slow registry does not hold up the updates of others.
        foreach (var need in needs.Where(need => !_running.ContainsKey(need)))
        {
            if (_running.Keys.Count(other => other.ServiceId == need.ServiceId) < AtOnce)
            {
                var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
                _running[need] = (FetchAsync(need, view.Services.Get(need.ServiceId)!.Spec, ending.Token), ending);
            }
        }

        foreach (var (need, _) in _running.Where(one => one.Value.Done.IsCompleted || !needs.Contains(one.Key)).ToList())
        {
            await EndAsync(need);
        }
    }

    private async Task FetchAsync(Need need, ServiceSpec spec, CancellationToken cancellationToken)
    {
        // The new task fetches again, and reports a failure where users look for it.
        await fetch(need.NodeId, spec, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        foreach (var task in store.View.TasksOfNode(need.NodeId).Where(task => task.ServiceId == need.ServiceId && task.IsRunnable()))
        {
            await store.UpdateAsync(transaction => Record(transaction, need, task.Id), cancellationToken);
        }
    }

    private async Task EndAsync(Need need)
    {
        _running.Remove(need, out var work);
        using var ending = work.Ending;
        await ending.CancelAsync();
        try
        {
            await work.Done;
        }
        catch (OperationCanceledException)
        {
            // No update waits for it any more.
        }
    }

    private readonly record struct Need(string NodeId, string ServiceId, ulong Version);
}
