using SwarmNet.Features.Diagnostics.Why;

namespace SwarmNet.Features.DeadNodes;

/// <summary>
/// When the rule must not be trusted, for one view of the store. Hosts die one by one, and many at once are more likely cut off: removed, each would have to join again
/// by hand. How many are down in all says nothing, since an autoscaling group leaves any number behind.
/// </summary>
internal sealed class RemovalBrake
{
    /// <summary>Fewer nodes than this are never a partition.</summary>
    public const int LeastTogether = 3;

    /// <summary>Some 40 bytes each in the cluster's object, which must always fit one entry of the log.</summary>
    public const int MaxBlocked = 20_000;

    /// <summary>Nodes that go down within this time go down together.</summary>
    public static readonly TimeSpan Together = TimeSpan.FromMinutes(5);

    // By node: how many went down with it, where that is too many.
    private readonly Dictionary<string, int> _cutOff = new(StringComparer.Ordinal);
    private readonly int _alive;
    private readonly bool _isFull;

    public RemovalBrake(StoreView view, DateTimeOffset now)
    {
        _isFull = view.Cluster?.BlacklistedCertificates is { Count: >= MaxBlocked } blocked && blocked.Values.Count(one => one.Expiry.ToDateTimeOffset() > now) >= MaxBlocked;
        _alive = view.Nodes.All.Count(node => !Removal.IsDead(node));
        var lost = view.Nodes.All.Where(IsLost).Select(node => (node.Id, At: Removal.DeadSince(node))).OrderBy(node => node.At).ToList();
        for (int first = 0, end = 0, marked = 0; first < lost.Count; first++)
        {
            while (end < lost.Count && lost[end].At - lost[first].At <= Together)
            {
                end++;
            }

            var count = end - first;
            if (count >= LeastTogether && 3 * count >= count + _alive)
            {
                for (marked = Math.Max(marked, first); marked < end; marked++)
                {
                    _cutOff[lost[marked].Id] = count;
                }
            }
        }
    }

    /// <summary>Why the node stays although the rule condemns it; null when it does not.</summary>
    public Reason? Holds(Removal removal)
    {
        var (name, id) = (Wording.Name(removal.Node), removal.Node.Id);
        if (_isFull)
        {
            return new(
                name,
                $"is not removed by {removal.Rule}: the certificates of {MaxBlocked} removed nodes are blocked already, each until a week after it expires",
                "have them expire sooner: `swarm update --cert-expiry 168h`");
        }

        // Who has labelled the node itself knows that it may go with all of its kind.
        return removal.IsOwn || !_cutOff.TryGetValue(id, out var count) ? null : new(
            name,
            $"is not removed by {removal.Rule}: {count} nodes went down together and {_alive} are up, which looks like a broken network",
            $"if it is gone for good, `swarm node rm {id}`");
    }

    private static bool IsLost(Node node) => node.Status?.State == NodeState.Down && !Removal.HasNeverReported(node)
        && node.Outages is not [.., { UpAt: null, Evidence: NodeOutage.Types.Evidence.Left }];
}
