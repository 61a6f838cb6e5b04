using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Allocator;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>What the store alone shows. Pure.</summary>
internal static class SwarmFindings
{
    public static IEnumerable<Finding> Quorum(IReadOnlyList<ExaminedNode> nodes, bool hasLeader)
    {
        var managers = nodes.Where(node => node.Node.ManagerStatus is not null).ToList();
        var lost = managers
            .Where(node => node.IsDeadManager || node.Node.ManagerStatus is { Leader: false, Reachability: Reachability.Unreachable })
            .Select(node => node.Name).ToList();
        var majority = (managers.Count / 2) + 1;
        var former = managers.Select(manager => FormerEntry.Of(manager.Node, nodes.Select(node => node.Node)))
            .OfType<FormerEntry>().Where(entry => entry.IsCertain).ToList();
        if (!hasLeader)
        {
            yield return new(
                Finding.Error,
                "quorum",
                "",
                $"there is no leader: {majority} of the {managers.Count} managers must reach each other; other nodes were not examined",
                "restart the missing managers; if they are lost permanently, run this on a remaining one: `swarm init --force-new-cluster`");
        }
        else if (former.Count > 0 && former.Count >= lost.Count)
        {
            foreach (var entry in former)
            {
                yield return new(Finding.Error, "quorum", Wording.Name(entry.Node), entry.Text, entry.Remedy);
            }
        }
        else if (lost.Count > 0)
        {
            var spare = managers.Count - lost.Count - majority;
            var dead = managers.Count(node => node.IsDeadManager);
            var cause = dead < lost.Count ? $"the leader does not reach {Wording.Names(lost)}"
                : dead == 1 ? $"the manager {lost[0]} is down" : $"the managers {Wording.Names(lost)} are down";
            yield return new(
                spare > 0 && dead == 0 ? Finding.Warning : Finding.Error,
                "quorum",
                lost.Count == 1 ? lost[0] : "",
                $"{cause}: the swarm can lose {(spare > 0 ? $"{spare}" : "no")} more of its {managers.Count} managers",
                dead < lost.Count ? "bring them back, or demote them and promote other nodes"
                    : "start its host and daemon; if it is lost permanently, run `swarm node demote NODE` and `swarm node rm NODE`, "
                        + "and promote another node");
        }
        else if (managers.Count > 0 && managers.Count % 2 == 0)
        {
            yield return new(Finding.Warning, "quorum", "",
                $"{managers.Count} managers tolerate no more failures than {managers.Count - 1}", "promote or demote one node");
        }
    }

    /// <summary>Networks and pools of which a tenth is left, or less.</summary>
    public static IEnumerable<Finding> Pools(StoreView view)
    {
        foreach (var (network, used, left) in AddressSupply.Scarce(view))
        {
            if (AddressSupply.Remedy(view, network) is { } remedy)
            {
                var text = $"network {network.Spec.Annotations.Name} has {left} of {used + left} addresses left";
                yield return new(left > 0 ? Finding.Warning : Finding.Error, "pool", "", text, remedy);
            }
        }

        var enough = (AddressSupply.Overlays(view).Count() / 9) + 1;
        if (AddressSupply.NextSubnets(view, enough).Count is var subnets && subnets < enough)
        {
            yield return new(Finding.Warning, "pool", "",
                $"subnets left in the default address pool: {subnets}", AddressShortage.PoolRemedy(view));
        }
    }
}
