using SwarmNet.Agent.Network.Policy;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Dispatcher;

namespace SwarmNet.Features.Policy;

/// <summary>
/// Sends each node the policy of its networks and of its own services, in the message that has its tasks. So a task never starts
/// without its rules, nor without knowing of the tasks that were assigned before it.
/// </summary>
internal sealed class PolicyAssignments(ClusterStore store) : IAssignmentExtension
{
    private readonly Lock _lock = new();
    private SwarmPolicy _latest = SwarmPolicy.Empty;

    public bool ConcernsAllNodes(in StoreEvent change) => change.Subject is Cluster
        ? LimitIn(change.Before) != LimitIn(change.After)
        : (store.View.PolicyHolders.Count > 0 || StoreView.HoldsPolicy(change.Before) || StoreView.HoldsPolicy(change.After))
        && (change is not { Before: Service before, After: Service after }
            || !before.Spec.Annotations.Equals(after.Spec.Annotations) || !Equals(before.Endpoint, after.Endpoint)
            || !NetworkRules.Attachments(before.Spec).SequenceEqual(NetworkRules.Attachments(after.Spec)));

    public IAssignmentExtension.IStream Open(string nodeId) => new NodeStream(this, nodeId);

    private static string? LimitIn(object? cluster) => KnownLabels.EgressLimit.TextIn((cluster as Cluster)?.Spec?.Annotations?.Labels);

    /// <summary>The policy as of this view, or a later one.</summary>
    private SwarmPolicy Of(StoreView view)
    {
        lock (_lock)
        {
            return _latest = _latest != SwarmPolicy.Empty && _latest.Index >= view.Index ? _latest : new SwarmPolicy(view, _latest);
        }
    }

    private sealed class NodeStream(PolicyAssignments owner, string nodeId) : IAssignmentExtension.IStream
    {
        // The key of the node's own services, among the ids of networks.
        private const string Own = "";

        private Dictionary<string, PolicyPart> _sent = [];
        private bool _isNew = true;

        public IEnumerable<string> WatchedNetworks => _sent.Keys.Where(id => id != Own);

        public bool AddChanges(StoreView view, AssignmentsMessage message)
        {
            var policy = view.PolicyHolders.Count > 0 || StopsProtectedTask(view) ? owner.Of(view) : SwarmPolicy.Empty;
            _isNew = false;
            if (policy == SwarmPolicy.Empty && _sent.Count == 0)
            {
                return false;
            }

            var wanted = PartsOf(view, policy);
            foreach (var id in _sent.Keys.Where(id => !wanted.ContainsKey(id)))
            {
                message.Policy[id] = new PolicyChange { IsRemoved = true };
            }

            foreach (var (id, part) in wanted)
            {
                if (!_sent.TryGetValue(id, out var sent) || (sent != part && !part.IsSameAs(sent)))
                {
                    message.Policy[id] = part.Since(sent ?? PolicyPart.Empty);
                }
            }

            _sent = wanted;
            return message.Policy.Count > 0;
        }

        /// <summary>Whether the node runs a task of a removed service that had rules. That cannot begin while it has no policy.</summary>
        private bool StopsProtectedTask(StoreView view) => (_isNew || _sent.Count > 0) && view.TasksOfNode(nodeId).Any(task =>
            SwarmPolicy.IsLive(task) && view.Services.Get(task.ServiceId) is null
            && (ServicePolicies.HasRules(task.ServiceAnnotations) || ServicePolicies.LimitOf(view, task.ServiceAnnotations) is not null));

        private Dictionary<string, PolicyPart> PartsOf(StoreView view, SwarmPolicy policy)
        {
            var (parts, own) = (new Dictionary<string, PolicyPart>(), new PolicyPart());
            foreach (var task in view.TasksOfNode(nodeId).Where(task => task.Status?.State is >= TaskState.Assigned and <= TaskState.Running))
            {
                // The tasks of a removed service keep their rules until they have stopped.
                var name = task.ServiceAnnotations?.Name ?? "";
                var kept = view.Services.FindByName(name) is null ? _sent.GetValueOrDefault(Own)?.Services.GetValueOrDefault(name) : null;
                if ((kept ?? policy.Services.GetValueOrDefault(name)) is { } service && AssignedPolicy.Limits(service))
                {
                    own.Services[name] = service;
                    parts[Own] = own;
                }

                foreach (var id in task.Networks.Select(attachment => attachment.Network.Id))
                {
                    if ((policy.Networks.GetValueOrDefault(id) ?? (kept is { AcceptFrom.Length: > 0 } ? _sent.GetValueOrDefault(id) : null)) is { } part)
                    {
                        parts[id] = part;
                    }
                }
            }

            return parts;
        }
    }
}
