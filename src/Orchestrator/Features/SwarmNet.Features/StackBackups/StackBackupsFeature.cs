using Google.Protobuf;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.RemoteAccess;

namespace SwarmNet.Features.StackBackups;

/// <summary>The leader finishes the restores that clients have handed over, and lets no task start on half of one.</summary>
internal sealed class StackBackupsFeature : ExplainingFeature
{
    private const string Work = "finishing of restores";

    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(2);

    /// <summary>The restore during which no task of this specification may start.</summary>
    public static RestoreRecord? Blocking(StoreView view, ServiceSpec spec) =>
        RestoreRecord.All(view).FirstOrDefault(record => record.IsReplacing && Affects(record, spec));

    public override IEnumerable<IReconciler> Reconcilers() => [new RestoreCleanup()];

    public override void Lead(ManagerEndpoint port, LeaderSupervisor supervisor)
    {
        if (port.Items.Get<INodeClient>() is { } nodes)
        {
            supervisor.Start(Work, token => FollowAsync(port.Options.Store, nodes, supervisor, token));
        }
    }

    public override void CheckChange(StoreView view, IMessage? before, IMessage? after)
    {
        if (after is Service service && !service.IsStopped() && Blocking(view, service.Spec) is { } restore)
        {
            throw Refuse.Precondition(restore.Refusal().Message);
        }
    }

    /// <summary>A stack that has stopped services is explained by those.</summary>
    public override IEnumerable<Reason> ExplainStacks(StoreView view) =>
        from restore in RestoreRecord.All(view)
        where restore.Status.State == RestoreState.Stuck
        where !new StackState(view, restore.Stack).Services.Exists(restore.Pause.Holds)
        select restore.Explain($"stack {restore.Stack}");

    public override IEnumerable<Finding> Examine(StoreView view, DateTimeOffset now) =>
        from restore in RestoreRecord.All(view)
        where restore.Status.State == RestoreState.Stuck
        let reason = restore.Explain($"stack {restore.Stack}")
        select new Finding(Finding.Warning, "volumes", "", $"{reason.Subject} {reason.Text}", reason.Remedy);

    private static bool Affects(RestoreRecord record, ServiceSpec spec) => (record.IsWhole && StackState.NameOf(spec) == record.Stack)
        || StackMounts.UsesOf(spec).Select(use => use.Name).Intersect(record.VolumeNames).Any();

    /// <summary>Each stack has one attempt at a time, so that a restore's installations all come before its successor's.</summary>
    private static async Task FollowAsync(ClusterStore store, INodeClient nodes, LeaderSupervisor supervisor, CancellationToken token)
    {
        using var watcher = store.Watch(change =>
            change.After is Secret secret && secret.Id.StartsWith(RestoreRecord.Prefix, StringComparison.Ordinal));
        Dictionary<string, Task> running = [];
        var changed = Task.FromResult(true);
        try
        {
            while (!changed.IsCompleted || await changed)
            {
                while (watcher.Events.TryRead(out _))
                {
                    // The view has all of it.
                }

                changed = changed.IsCompleted ? watcher.Events.WaitToReadAsync(token).AsTask() : changed;
                running = running.Where(one => !one.Value.IsCompleted).ToDictionary();
                foreach (var record in RestoreRecord.All(store.View).Where(one => one.IsOpen && !running.ContainsKey(one.Stack)))
                {
                    running[record.Stack] = AttemptAsync(record);
                }

                await Task.WhenAny([changed, .. running.Values]);
            }
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
            await Task.WhenAll(running.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task AttemptAsync(RestoreRecord record)
        {
            try
            {
                await new RestoreFinisher(store, nodes.AskAsync, record).TryAsync(token);
            }
            catch (Exception failure) when (!token.IsCancellationRequested)
            {
                supervisor.Report(Work, failure);
            }

            await Task.Delay(RestoreRecord.Open(store.View, record.Stack) is null ? TimeSpan.Zero : s_retryPause, store.Time, token);
        }
    }
}
