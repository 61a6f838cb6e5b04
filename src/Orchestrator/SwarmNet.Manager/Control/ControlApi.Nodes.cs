using System.Threading.Channels;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Control;

public sealed partial class ControlApi
{
    // A promotion takes a second or two: a new certificate, a snapshot, a vote.
    private static readonly TimeSpan PromotionPatience = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Changes role, availability or labels of a node. The stored object. A manager whose vote the swarm cannot spare yet, because others are still being
    /// promoted, is demoted as soon as they have theirs.
    /// </summary>
    public async Task<Node> UpdateNodeAsync(string id, ulong version, NodeSpec spec, CancellationToken cancellationToken)
    {
        LabelRules.Check(LabelTargets.Node, spec.Annotations?.Labels, store.View.Nodes.Get(id)?.Spec?.Annotations?.Labels);
        using var changes = store.Watch(change => change.Subject is null or Node);
        using var patience = new CancellationTokenSource(PromotionPatience, store.Time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        while (true)
        {
            ControlException? refusal = null;
            List<string> promoted = [];
            try
            {
                return await WriteAsync(
                    transaction =>
                    {
                        var current = transaction.View.Nodes.Get(id) ?? throw Refuse.NotFound($"node {id} not found");
                        refusal = RefusalOfRole(transaction.View, current, spec.DesiredRole);
                        if (refusal is not null)
                        {
                            promoted = [.. transaction.View.Nodes.All.Where(IsBeingPromoted).Select(node => node.Description?.Hostname ?? node.Id)];
                            throw refusal;
                        }

                        var node = AtVersion(current, version);
                        if (spec.Availability == NodeAvailability.Active && current.Spec?.Availability > NodeAvailability.Active)
                        {
                            node.ActivatedAt = transaction.Now;
                        }

                        node.Spec = spec.Clone();
                        transaction.Update(node, isSpecified: true);
                        return node;
                    },
                    cancellationToken);
            }
            catch (ControlException) when (refusal is not null && promoted.Count > 0)
            {
                try
                {
                    await changes.Events.ReadAsync(waiting.Token);
                }
                catch (Exception end) when (end is ChannelClosedException || (end is OperationCanceledException && !cancellationToken.IsCancellationRequested))
                {
                    throw new ControlException(
                        refusal.Code, $"{refusal.Message}: {string.Join(", ", promoted)} is to become a manager and has no vote yet. Try again when it is reachable.");
                }
            }
        }
    }

    /// <summary>
    /// Removes a node: its certificate is blocked, its tasks become orphans. A node that is ready is refused unless
    /// <paramref name="force"/>; a member of Raft always is, but one that is being demoted is waited for. The removed object.
    /// </summary>
    public async Task<Node> RemoveNodeAsync(string id, bool force, CancellationToken cancellationToken)
    {
        await WaitForDemotionAsync(id, cancellationToken);
        var removed = await WriteAsync(
            transaction =>
            {
                var node = transaction.View.Nodes.Get(id) ?? throw Refuse.NotFound($"node {id} not found");
                CheckRemovable(transaction.View, node, force);
                NodeRemoval.Remove(transaction, node);
                return node;
            },
            cancellationToken);

        // What did not fit: the leader's node monitor would find these too.
        while (store.View.TasksOfNode(id).Any(NodeRemoval.IsLive))
        {
            await store.UpdateAsync(transaction => NodeRemoval.Orphan(transaction, id), cancellationToken);
        }

        return removed;
    }

    private async Task WaitForDemotionAsync(string id, CancellationToken cancellationToken)
    {
        using var changes = store.Watch(change => change.Subject is null or Node);
        using var timeout = new CancellationTokenSource(PromotionPatience, store.Time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            while (store.View.Nodes.Get(id) is { Spec.DesiredRole: NodeRole.Worker, ManagerStatus.RaftId: not 0 })
            {
                await changes.Events.ReadAsync(waiting.Token);
            }
        }
        catch (Exception end) when (end is ChannelClosedException or OperationCanceledException
            && !cancellationToken.IsCancellationRequested)
        {
            // It is still a member, which the removal says.
        }
    }

    /// <summary>Promoting is always granted; what is left of it happens on the node. Demoting must leave a swarm that can go on.</summary>
    internal static ControlException? RefusalOfRole(StoreView view, Node node, NodeRole desired)
    {
        if (node.Spec.DesiredRole != NodeRole.Manager || desired != NodeRole.Worker)
        {
            return null;
        }

        var managers = ManagerQuorum.Of(view);
        return managers.IsLast(node.Id) ? Refuse.Precondition("attempting to demote the last manager of the swarm")
            : !managers.IsMember(node.Id) ? Refuse.NotFound("can't find manager in raft memberlist")
            : !managers.SurvivesWithout(node.Id) ? Refuse.Precondition("can't remove member from the raft: this would result in a loss of quorum")
            : null;
    }

    private static bool IsBeingPromoted(Node node) => node.Spec?.DesiredRole == NodeRole.Manager
        && node.Status?.State == NodeState.Ready
        && node.ManagerStatus is null or { Leader: false, Reachability: Reachability.Unknown };

    /// <summary>A member of Raft keeps its object, which says so, until it has been removed there; a node that never joined may go.</summary>
    private static void CheckRemovable(StoreView view, Node node, bool force)
    {
        if (ManagerQuorum.Of(view).IsMember(node.Id))
        {
            throw Refuse.Precondition(
                $"node {node.Id} is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal");
        }

        if (!force && node.Status?.State == NodeState.Ready)
        {
            throw Refuse.Precondition($"node {node.Id} is not down and can't be removed");
        }
    }
}
