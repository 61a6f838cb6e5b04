using Microsoft.Extensions.Logging;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>Turns changes of the store into "look again" for the streams that they concern.</summary>
internal sealed partial class StreamSignals(SessionTable sessions, TimeProvider time, ILogger logger)
{
    public NodeSignals Sessions { get; } = new();

    public NodeSignals Assignments { get; } = new();

    public IReadOnlyList<IAssignmentExtension> Extensions { get; init; } = [];

    private PacedTopics Names => field ??= new(Assignments, time);

    public bool ConcernsAllNodes(StoreEvent change) =>
        change.Subject is Service or Network or Cluster && Extensions.Any(extension => extension.ConcernsAllNodes(change));

    public static bool Wants(StoreEvent change) => change.Subject switch
    {
        SwarmTask => AssignmentSet.Matters(change.Before as SwarmTask, change.After as SwarmTask),
        Service => ServiceNameIndex.Differ(change.Before as Service, change.After as Service),
        Cluster after when change.Before is Cluster before =>
            !before.NetworkBootstrapKeys.Equals(after.NetworkBootstrapKeys) || before.RootCa?.CaCert != after.RootCa?.CaCert,
        _ => change.Subject is not Network,
    };

    public async Task RouteAsync(StoreWatcher changes, CancellationToken cancellationToken)
    {
        using (changes)
        {
            try
            {
                await foreach (var change in changes.Events.ReadAllAsync(cancellationToken))
                {
                    Route(change);
                }
            }
            catch (OperationCanceledException)
            {
            }
        }
    }

    public void Route(in StoreEvent change)
    {
        if (ConcernsAllNodes(change))
        {
            Assignments.RaiseAll();
        }

        switch (change.Subject)
        {
            case Network:
                break;
            case SwarmTask task:
                foreach (var attachment in Extensions.Count > 0 ? task.Networks : [])
                {
                    Assignments.RaiseTopic(AssignmentSet.TopicOfTasksOn(attachment.Network.Id));
                }

                Assignments.Raise(task.NodeId);
                if (change.Before is SwarmTask before && before.NodeId != task.NodeId)
                {
                    Assignments.Raise(before.NodeId);
                }

                break;
            case Node node:
                if (change.Kind == StoreEventKind.Removed)
                {
                    sessions.Remove(node.Id);
                    if (node.RemovalReason.Length > 0)
                    {
                        NodeRemoved(node.Id, Wording.Name(node), node.RemovalReason);
                    }
                }

                if (ManagerAddress(change.Before) != ManagerAddress(change.After))
                {
                    Sessions.RaiseAll();
                }
                else
                {
                    Sessions.Raise(node.Id);
                }

                break;
            case Cluster:
                Sessions.RaiseAll();
                break;
            case Service:
                RaiseNames(change.Before as Service, change.After as Service);
                break;
            case Secret or Config:
                Assignments.RaiseTopic(StoreObject.Id(change.Subject));
                break;
            default:
                // Events were lost.
                Assignments.RaiseAll();
                Sessions.RaiseAll();
                break;
        }
    }

    /// <summary>A delay never holds names back from a new task, because each message has all changes of names until then.</summary>
    private void RaiseNames(Service? before, Service? after)
    {
        // Until a node knows a project's name, that name may lead to another project's service.
        var isUrgent = IsOfProject(before) || IsOfProject(after);
        foreach (var networkId in ServiceNameIndex.NetworksOf(before, after))
        {
            if (isUrgent)
            {
                Assignments.RaiseTopic(networkId);
            }
            else
            {
                Names.Raise(networkId);
            }
        }
    }

    private static bool IsOfProject(Service? service) => ServiceStates.ProjectOf(service?.Spec?.Annotations) is not null;

    private static string ManagerAddress(Google.Protobuf.IMessage? node) => (node as Node)?.ManagerStatus?.Addr ?? "";

    [LoggerMessage(2140, LogLevel.Warning, "Node {NodeId} ({Name}) was removed: {Reason}")]
    private partial void NodeRemoved(string nodeId, string name, string reason);
}
