using System.Net;
using Grpc.Core;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Dispatcher;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>Stores which floating addresses a node holds, and what keeps it from others.</summary>
internal sealed class FloatingReportService(ClusterStore store) : FloatingReports.FloatingReportsBase
{
    private readonly ReportLimiter _limiter = new(store.Time);

    public override async Task<ReportFloatingResponse> ReportFloating(FloatingReport request, ServerCallContext context)
    {
        var nodeId = context.CallerNode();
        await _limiter.WaitAsync(nodeId, context.CancellationToken);
        return await store.UpdateAsync(transaction => Apply(transaction, nodeId, request), context.CancellationToken);
    }

    /// <summary>Only the swarm's own addresses are stored, and only from nodes that are or were candidates.</summary>
    public static ReportFloatingResponse Apply(StoreTransaction transaction, string nodeId, FloatingReport report)
    {
        if (transaction.View.Nodes.Get(nodeId) is { } node)
        {
            var states = (
                from address in FloatingLabels.Addresses(transaction.View.Cluster)
                let before = FloatingPlanner.StateOf(node, address)
                where FloatingPlanner.IsCandidate(node, address) || before?.IsHeld == true
                from state in report.Addresses.Where(one => one.Address == address).Take(1)
                select new FloatingReport.Types.State
                {
                    Address = address,
                    IsHeld = state.IsHeld,
                    Obstacle = state.Obstacle,
                    Problem = Wording.Plain(state.Problem),
                    HeldSince = state.IsHeld ? before?.HeldSince ?? transaction.Now : null,
                }).ToList();
            var stored = states.Count > 0 ? new FloatingReport { Addresses = { states } } : null;
            if (node.FloatingPlan is not null && IPAddress.TryParse(report.TunnelAddress, out var tunnelEnd))
            {
                stored ??= new FloatingReport();
                stored.TunnelAddress = tunnelEnd.ToString();
                stored.IsTunnelBlocked = report.IsTunnelBlocked;
            }

            if (!Equals(stored, node.FloatingReport))
            {
                transaction.Update(new Node(node) { FloatingReport = stored });
            }
        }

        return new ReportFloatingResponse();
    }
}
