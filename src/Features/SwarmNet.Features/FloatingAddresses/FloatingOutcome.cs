using SwarmNet.Floating;
using SwarmNet.Grammar.Labels;
using Obstacle = SwarmNet.Protocol.FloatingReport.Types.Obstacle;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>What is wrong with a floating address.</summary>
/// <param name="Node">The node that it is about; null for the address as a whole.</param>
/// <param name="Text">A sentence that begins with the address.</param>
/// <param name="Remedy">What helps.</param>
internal sealed record FloatingTrouble(Node? Node, string Text, string Remedy);

/// <summary>How a floating address stands, by the nodes' reports. <c>why</c>, <c>doctor</c> and the API all read this. Pure.</summary>
/// <param name="Address">The address.</param>
/// <param name="Holder">The node that has taken it last; null if none has it.</param>
/// <param name="IsRefused">Every candidate says that it is in use or lies on another network.</param>
/// <param name="Troubles">Those of the address as a whole come first.</param>
internal sealed record FloatingOutcome(string Address, Node? Holder, bool IsRefused, List<FloatingTrouble> Troubles)
{
    // A holder that has died is declared down within this time.
    private static readonly TimeSpan s_overlap = TimeSpan.FromSeconds(20);

    /// <summary>The host-mode ports that do not answer at the address.</summary>
    public List<UnservedPorts> Unserved { get; init; } = [];

    /// <summary>Its troubles, and the unserved ports that count as one.</summary>
    public IEnumerable<FloatingTrouble> AllTroubles =>
        Troubles.Concat(Unserved.Where(one => one.IsTrouble).Select(one => new FloatingTrouble(Holder, one.Text, one.Remedy)));

    public string? HolderName => Holder is null ? null : Wording.Plain(Wording.Name(Holder));

    /// <summary>What is wrong with the address as a whole, and what helps; null if nothing is.</summary>
    public string? Problem => Troubles is [{ Node: null } trouble, ..] ? Wording.Plain($"{trouble.Text}: {trouble.Remedy}") : null;

    public static IEnumerable<string> HeldBy(Node node) => node.Status?.State == NodeState.Down ? []
        : node.FloatingReport?.Addresses.Where(state => state.IsHeld).Select(state => state.Address) ?? [];

    public static List<FloatingOutcome> All(StoreView view, DateTimeOffset now) =>
        FloatingLabels.Addresses(view.Cluster).ConvertAll(address => Of(view, address, now));

    private static FloatingOutcome Of(StoreView view, string address, DateTimeOffset now)
    {
        var nodes = view.Nodes.All
            .Where(node => node.Status?.State != NodeState.Down && (node.FloatingPlan is not null || node.FloatingReport is not null))
            .Select(node => (Node: node, State: FloatingPlanner.StateOf(node, address) ?? new()))
            .Where(one => one.State.IsHeld || FloatingPlanner.IsCandidate(one.Node, address)).ToList();
        var holders = nodes.Where(one => one.State.IsHeld).OrderByDescending(one => one.State.HeldSince).ToList();
        var hasHolder = holders.Count > 0;
        var port = $"{FloatingHostOptions.DefaultPort}/udp";
        List<FloatingTrouble> troubles = [];
        if (!hasHolder)
        {
            var (node, state) = nodes.OrderByDescending(one => one.State.Obstacle).FirstOrDefault();
            troubles.Add(state is { Obstacle: not Obstacle.None }
                ? new(null, $"{address} has no holder: on {Wording.Name(node)}, {state.Problem}", RemedyFor(state.Obstacle))
                : nodes.Count > 0 ? new(null, $"{address} has no holder yet", "wait for a few seconds")
                : new(null, $"{address} has no holder, because no node that is up may hold it",
                    $"start or upgrade a node that meets {KnownLabels.FloatingConstraint}, or change that label"));
        }
        else if (holders.Count > 1 && now - holders[0].State.HeldSince.ToDateTimeOffset() > s_overlap)
        {
            var names = Wording.List(holders.Select(one => Wording.Name(one.Node)));
            troubles.Add(new(null, $"{address} is held by {names}, which do not hear each other", $"allow {port} between them"));
        }

        troubles.AddRange(
            from one in nodes
            where one.State.Obstacle is not (Obstacle.None or Obstacle.NoNetwork) && (hasHolder || one.State.Obstacle == Obstacle.Failure)
            select one.State.Obstacle == Obstacle.InUse
                ? new FloatingTrouble(one.Node, $"{address}: {one.State.Problem}, and this node does not hear a holder",
                    $"allow {port} between the nodes")
                : new FloatingTrouble(one.Node, $"{address}: {one.State.Problem}", RemedyFor(one.State.Obstacle)));

        var tunnelPort = $"{TunnelPeers.PortOf(view)}/udp";
        troubles.AddRange(
            from one in nodes
            where one.Node.FloatingReport?.IsTunnelBlocked == true
            select new FloatingTrouble(
                one.Node, $"{address} cannot be served by {Wording.Name(one.Node)}, because no other node answers through its tunnel",
                $"allow {tunnelPort} between the nodes; `swarm doctor` shows which paths fail"));

        // More nodes are asked as long as some lack the subnet.
        var isRefused = !hasHolder && nodes.Count > 0 && nodes.TrueForAll(one => one.State.Obstacle is Obstacle.InUse or Obstacle.NoNetwork)
            && FloatingPlanner.Plans(view).Where(plan => plan.Value.Addresses.Count > 0).Select(plan => view.Nodes.Get(plan.Key))
                .All(node => node!.Status?.State == NodeState.Down || node.FloatingPlan is { Addresses.Count: > 0 });
        var holder = holders.FirstOrDefault().Node;
        return new(address, holder, isRefused, troubles) { Unserved = holder is null ? [] : UnservedPorts.At(view, address, holder) };
    }

    private static string RemedyFor(Obstacle obstacle) => obstacle switch
    {
        Obstacle.NoNetwork => "choose an address of the hosts' subnet, or set floating-address-command in their daemon.json",
        Obstacle.InUse => "choose a free address, or take it from that machine",
        Obstacle.LinkDown => "check that link and its cable",
        Obstacle.WrongKey => "restore that peer's connection to the managers, which send it the key",
        Obstacle.DuplicateName => "switch off the host that is a clone of this node",
        _ => "correct the cause on that node; it tries again by itself",
    };
}
