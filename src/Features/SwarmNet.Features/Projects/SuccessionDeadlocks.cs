using SwarmNet.Features.Dependencies;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Projects;

/// <summary>
/// Stops a task ahead of its update if a successor waits for it, and that update in turn waits for a successor. This happens when a
/// service depends on the one that takes its volume, or when two services exchange their volumes.
/// </summary>
internal sealed class SuccessionDeadlocks : QueueReconciler
{
    // Such waits are few, so they are polled.
    private static readonly TimeSpan s_pace = TimeSpan.FromSeconds(1);

    public override bool Wants(in StoreEvent change) => change.After is SwarmTask task && MayWait(task);

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(((SwarmTask)change.After!).Id, now);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) =>
        view.Tasks.All.Where(MayWait).Select(task => task.Id);

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (view.Tasks.Get(id) is not { } task || !MayWait(task))
        {
            return;
        }

        foreach (var wait in Succession.Of(view, task))
        {
            Queue.Mark(id, now + s_pace);
            if (!Succession.HasGivenUp(view, task, wait.Data) && IsDeadlocked(view, wait.Writer))
            {
                batch.ChangeTask(wait.Writer.Id, TaskStates.IsRunnable, (writer, _) => writer.DesiredState = TaskState.Shutdown);
            }
        }
    }

    private static bool MayWait(SwarmTask task) =>
        Succession.IsPending(task) && task.Status.Err.Length > 0 && ServiceStates.ProjectOf(task.ServiceAnnotations) is not null;

    private static bool IsDeadlocked(StoreView view, SwarmTask writer)
    {
        if (!writer.IsRunnable() || view.Services.Get(writer.ServiceId) is not { UpdateStatus.State: State.UpdateUpdating } updated)
        {
            return false;
        }

        HashSet<string> seen = [updated.Id];
        Queue<Service> awaited = new([updated]);
        while (awaited.TryDequeue(out var service))
        {
            if (view.TasksOfService(service.Id).Any(task => MayWait(task) && Succession.Of(view, task).Any(wait => !wait.IsEnding)))
            {
                return true;
            }

            foreach (var dependency in updated.IsOnHold() ? DependenciesFeature.Of(service.Spec) : [])
            {
                if (view.Services.FindByName(dependency.Service) is { } next && seen.Add(next.Id))
                {
                    awaited.Enqueue(next);
                }
            }
        }

        return false;
    }
}
