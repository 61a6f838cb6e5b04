using System.Net;
using SwarmNet.Manager.NewNodes;
using SwarmNet.Manager.Scheduler;
using Obstacle = SwarmNet.Protocol.FloatingReport.Types.Obstacle;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>Chooses the candidates for each floating address. They elect its holder themselves.</summary>
internal sealed class FloatingPlanner : QueueReconciler
{
    /// <summary>Each sends heartbeats to all others.</summary>
    public const int MaxCandidates = 5;

    private const string All = "";

    // One pass looks at every node, and a large swarm changes some all the time.
    private static readonly TimeSpan s_delay = TimeSpan.FromMilliseconds(50);

    /// <summary>Where a node gets heartbeats; null before its first session.</summary>
    public static string? AddressOf(Node node) =>
        IPEndPoint.TryParse(node.ManagerStatus?.Addr ?? "", out var manager) ? $"{manager.Address}"
        : IPAddress.TryParse(node.Status?.Addr, out var address) ? $"{address}" : null;

    public static FloatingReport.Types.State? StateOf(Node node, string address) =>
        node.FloatingReport?.Addresses.FirstOrDefault(state => state.Address == address);

    public static bool IsCandidate(Node node, string address) => node.FloatingPlan?.Addresses.Any(one => one.Address == address) == true;

    /// <summary>The plans by node ID. A node that lacks an address's subnet makes room, but goes on looking for it. Pure.</summary>
    public static Dictionary<string, FloatingPlan> Plans(StoreView view)
    {
        var (plans, constraints) = (new Dictionary<string, FloatingPlan>(), FloatingLabels.Constraints(view.Cluster));
        var allowed = view.Nodes.All.Where(node => FeatureLevel.Of(node) >= FeatureLevel.FloatingAddresses
            && node.Description is not null && AddressOf(node) is not null && Constraint.AllMatch(constraints, node)).ToList();
        foreach (var address in FloatingLabels.Addresses(view.Cluster))
        {
            var isElsewhere = allowed.ToLookup(node => StateOf(node, address)?.Obstacle == Obstacle.NoNetwork);
            var chosen = isElsewhere[false].OrderBy(node => RankOf(node, address)).Take(MaxCandidates).ToList();
            foreach (var node in chosen.Concat(isElsewhere[true]))
            {
                plans.TryAdd(node.Id, new FloatingPlan { Key = view.Cluster!.FloatingKey, IsLastResort = IsLastResort(node) });
                var peers = !chosen.Contains(node) ? [] : chosen.Where(other => other != node).Select(other => AddressOf(other)!);
                plans[node.Id].Addresses.Add(
                    new FloatingPlan.Types.Candidacy { Address = address, Peers = { peers.Order(StringComparer.Ordinal) } });
            }
        }

        return plans;
    }

    public override bool Wants(in StoreEvent change) => change.Subject is Node or Cluster;

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(All, now + s_delay);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) => [All];

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (view.Cluster is not { FloatingKey.IsEmpty: false })
        {
            return;
        }

        var plans = Plans(view);
        var changed = view.Nodes.All
            .Where(node => !Equals(node.FloatingPlan, plans.GetValueOrDefault(node.Id)) || node.FloatingReport != ValidReport(node));
        foreach (var nodeId in changed.Select(node => node.Id).Take(WriteBatch.Enough))
        {
            batch.Add(transaction =>
            {
                if (transaction.View.Nodes.Get(nodeId) is { } node)
                {
                    transaction.Update(
                        new Node(node) { FloatingPlan = plans.GetValueOrDefault(nodeId), FloatingReport = ValidReport(node) });
                }

                return true;
            });
        }

        if (batch.Count == 0 && FloatingLabels.Addresses(view.Cluster).Count == 0)
        {
            batch.Add(transaction =>
            {
                if (FloatingLabels.Addresses(transaction.View.Cluster).Count == 0)
                {
                    transaction.Update(new Cluster(transaction.View.Cluster) { FloatingKey = Google.Protobuf.ByteString.Empty });
                }

                return true;
            });
        }
    }

    /// <summary>A node that is down, or has gone back to an earlier release, cannot withdraw its report.</summary>
    private static FloatingReport? ValidReport(Node node) =>
        node.Status?.State == NodeState.Down || FeatureLevel.Of(node) < FeatureLevel.FloatingAddresses ? null : node.FloatingReport;

    private static bool IsLastResort(Node node) =>
        node.IsDrained() || NodeConditions.Of(node).Any(condition => condition != NodeConditions.DiskFull);

    /// <summary>The holder stays, and so does any other candidate until a node that can serve needs its place.</summary>
    private static (bool, bool, bool, bool, string) RankOf(Node node, string address) => (
        node.Status?.State == NodeState.Down || StateOf(node, address)?.IsHeld != true,
        node.Status?.State == NodeState.Down || IsLastResort(node)
            || StateOf(node, address)?.Obstacle is Obstacle.LinkDown or Obstacle.Failure,
        !IsCandidate(node, address),
        node.ManagerStatus is null,
        node.Id);
}
