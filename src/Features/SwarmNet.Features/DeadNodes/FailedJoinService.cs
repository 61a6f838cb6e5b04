using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Manager.Certificates;

namespace SwarmNet.Features.DeadNodes;

/// <summary>
/// A node exists from the moment when it gets its certificate. If its join fails after that, it would stay without a name, and count as
/// a node of every global service. So it asks to be removed.
/// </summary>
internal sealed class FailedJoinService(ClusterStore store) : FailedJoins.FailedJoinsBase
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    /// <summary>The node's side. If no manager can be told, the node stays until it is removed like a dead one.</summary>
    public static async Task WithdrawAsync(IReadOnlyList<string> managers, NodeCertificate certificate)
    {
        var deadline = DateTime.UtcNow + s_timeout;
        foreach (var manager in managers)
        {
            try
            {
                using var channel = SwarmTls.Channel(manager, SwarmRoles.Manager, certificate.Root, certificate);
                await new FailedJoins.FailedJoinsClient(channel).WithdrawJoinAsync(new WithdrawJoinRequest(), deadline: deadline);
                return;
            }
            catch (RpcException)
            {
                // The error of the join is the one to report.
            }
        }
    }

    /// <summary>A member cannot remove itself this way, and neither can a node that votes.</summary>
    public static WithdrawJoinResponse Apply(StoreTransaction transaction, string nodeId)
    {
        if (transaction.View.Nodes.Get(nodeId) is { } node)
        {
            if (!Removal.HasNeverReported(node) || node.ManagerStatus is not null)
            {
                throw RpcError.Precondition($"node {nodeId} has joined: only a manager can remove it");
            }

            node = new Node(node) { RemovalReason = "its join has failed" };
            transaction.Update(node);
            NodeRemoval.Remove(transaction, node);
        }

        return new WithdrawJoinResponse();
    }

    public override Task<WithdrawJoinResponse> WithdrawJoin(WithdrawJoinRequest request, ServerCallContext context) =>
        store.UpdateAsync(transaction => Apply(transaction, context.CallerNode()), context.CancellationToken);
}
