using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Scheduler;
using State = SwarmNet.Protocol.RebalanceStatus.Types.State;

namespace SwarmNet.Features.Rebalancing;

/// <summary>
/// Begins rebalancings and takes them on, by asking the orchestrator for one move at a time. It hears of no task, so that a swarm without rebalancing pays nothing: one that is
/// under way is looked at by the clock.
/// </summary>
internal sealed class Rebalancer : IReconciler
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly WorkQueue<string> _services = new(StringComparer.Ordinal);
    private DateTimeOffset? _nodesDue;

    public DateTimeOffset? Due => _services.Due is { } due && !(_nodesDue < due) ? due : _nodesDue;

    public bool Wants(in StoreEvent change) => (change.Before, change.After) switch
    {
        (_, Service service) => IsAsked(service) || RebalanceRules.SaysOnJoin(service.Spec.Annotations),
        (_, Cluster cluster) => RebalanceRules.SaysOnJoin(cluster.Spec?.Annotations),
        (var before, Node node) => Filter.IsReady(node) && !(before is Node was && Filter.IsReady(was)),
        _ => false,
    };

    public void Reset(StoreView view, DateTimeOffset now)
    {
        _services.Clear();
        _nodesDue = now;
        foreach (var service in view.Services.All.Where(IsAsked))
        {
            _services.Mark(service.Id, now);
        }
    }

    public void Observe(in StoreEvent change, DateTimeOffset now)
    {
        if (change.After is Service service && IsAsked(service))
        {
            _services.Mark(service.Id, NextLook(now));
        }
        else if (!(_nodesDue < NextLook(now)))
        {
            _nodesDue = NextLook(now);
        }
    }

    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        var arrivals = new Lazy<(DateTimeOffset? Last, DateTimeOffset? Next)>(() => Arrivals.Around(view, now));
        bool IsBehind(Service service) =>
            RebalanceRules.FollowsNodes(view, service) && arrivals.Value.Last > (service.Rebalance?.StartedAt ?? service.Meta.CreatedAt).ToDateTimeOffset();

        if (_nodesDue <= now)
        {
            foreach (var service in view.Services.All.Where(IsBehind))
            {
                _services.Mark(service.Id, now);
            }

            _nodesDue = arrivals.IsValueCreated || RebalanceRules.SaysOnJoin(view.Cluster?.Spec?.Annotations) ? arrivals.Value.Next : null;
        }

        var (batch, planner) = (new WriteBatch(), new MovePlanner(view, now));
        while (batch.Count < WriteBatch.Enough && _services.TryTake(now, out var id))
        {
            if (view.Services.Get(id) is { } service && Begin(service, IsBehind(service), now) is { } status)
            {
                Step(batch, service, status, status.State == State.Running ? new RebalanceStep(view, service, status, now).Take(planner) : null, now);
            }
        }

        return batch.Count > 0 ? batch : null;
    }

    private static bool IsAsked(Service service) => service.Rebalance?.State == State.Running || RebalanceRules.RequestOf(service.Spec) != (service.Rebalance?.Request ?? string.Empty);

    // The same instants for all services, which then share one planner.
    private static DateTimeOffset NextLook(DateTimeOffset now) => now.AddTicks(Interval.Ticks - (now.Ticks % Interval.Ticks));

    /// <summary>A copy of the service's status, of a new rebalancing where its label or a node asks for one.</summary>
    private static RebalanceStatus? Begin(Service service, bool isBehind, DateTimeOffset now)
    {
        var request = RebalanceRules.RequestOf(service.Spec);
        var status = request.Length > 0 && request != service.Rebalance?.Request ? Rebalance.Begin(service, isNamed: true, isAutomatic: false, now.ToTimestamp())
            : isBehind ? Rebalance.Begin(service, RebalanceRules.SaysOnJoin(service.Spec.Annotations), isAutomatic: true, now.ToTimestamp())
            : service.Rebalance?.Clone();
        status?.Request = request;
        return status;
    }

    private void Step(WriteBatch batch, Service service, RebalanceStatus status, PlannedMove? move, DateTimeOffset now)
    {
        if (status.State == State.Running)
        {
            _services.Mark(service.Id, NextLook(now));
        }
        else if (RebalanceRules.SaysOnJoin(service.Spec.Annotations))
        {
            // The label may have come with the request, and a node be on its way.
            _nodesDue = NextLook(now);
        }

        if (!status.Equals(service.Rebalance))
        {
            batch.Add(transaction => Write(transaction, service, status, move), () => _services.Mark(service.Id, NextLook(now)));
        }
    }

    /// <summary>The status and the move that it tells of, together.</summary>
    private static bool Write(StoreTransaction transaction, Service service, RebalanceStatus status, PlannedMove? move)
    {
        if (transaction.View.Services.Get(service.Id)?.Meta.Version.Index != service.Meta.Version.Index)
        {
            return false;
        }

        if (move is not null)
        {
            if (transaction.View.Tasks.Get(move.TaskId) is not { DesiredState: TaskState.Running, Status.State: TaskState.Running } current || current.IsMoving())
            {
                return false;
            }

            if (RebalanceRules.Follows(transaction.View, service) && Volumes.KeptVolumes.Of(transaction.View, current).Count > 0)
            {
                try
                {
                    var (source, target) = (transaction.View.Nodes.Get(current.NodeId)!, transaction.View.Nodes.Get(move.NodeId)!);
                    Volumes.VolumeMoves.Rebalance(transaction, current, source, target);
                }
                catch (ControlException refusal)
                {
                    status = new RebalanceStatus(status) { State = State.Stopped, Message = refusal.Message, TaskId = "" };
                }
            }
            else
            {
                var task = current.Clone();
                (task.Lineage ??= new TaskLineage()).Move = new TaskMove { NodeId = move.NodeId, Since = transaction.Now };
                transaction.Update(task);
            }
        }

        transaction.Update(new Service(service) { Rebalance = status });
        return true;
    }
}
