using System.Net;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Ports;

/// <summary>Decides who gets which port of a host. Pure. Claims are always listed from the oldest to the newest.</summary>
internal static class PortTable
{
    /// <summary>The most ports that <see cref="RoutingMesh"/> publishes.</summary>
    public const int MaxPorts = 16_384;

    /// <summary>The first new claim that another owner's claim rules out, with that one; null when there is none.</summary>
    public static (PortClaim Wanted, PortClaim Rival)? FindRival(IEnumerable<PortClaim> present, IEnumerable<PortClaim> wanted)
    {
        var byNumber = present.ToLookup(claim => (claim.Port.Protocol, claim.Port.Port));
        foreach (var claim in wanted)
        {
            if (byNumber[(claim.Port.Protocol, claim.Port.Port)].FirstOrDefault(other => RulesOut(other, claim)) is { } rival)
            {
                return (claim, rival);
            }
        }

        return null;
    }

    /// <summary>
    /// Gives each claim its state. No two published claims share an address and a port, and none has what the host does not give away.
    /// </summary>
    /// <param name="claims">All claims of the host.</param>
    /// <param name="obstacleOf">What other programs have of a port; null when it is free.</param>
    public static List<PortClaim> Resolve(IEnumerable<PortClaim> claims, Func<GuardedPort, PortObstacle?> obstacleOf)
    {
        List<PortClaim> resolved = [];
        var room = MaxPorts;
        foreach (var rivals in claims.GroupBy(claim => (claim.Port.Protocol, claim.Port.Port)))
        {
            List<PortClaim> winners = [];
            foreach (var claim in ByPrecedence(rivals))
            {
                var decided = Decide(claim, winners, obstacleOf);
                if (decided.IsPublished && room-- <= 0)
                {
                    decided = Blocked(claim, $"not available: a host publishes at most {MaxPorts} ports");
                }

                resolved.Add(decided);
                if (decided.IsPublished)
                {
                    winners.Add(decided);
                }
            }
        }

        return resolved;
    }

    private static bool RulesOut(PortClaim other, PortClaim claim) => other.Owner.Id != claim.Owner.Id
        && (other.Port.HostIp is null || claim.Port.HostIp is null || other.Port.HostIp.Equals(claim.Port.HostIp))
        && (claim.Owner.Kind, other.Owner.Kind) is (ClaimKind.Exclusive, _) or (ClaimKind.Succeeding, ClaimKind.Exclusive);

    /// <summary>Single addresses come first, because a claim on all addresses can do without them.</summary>
    private static IEnumerable<PortClaim> ByPrecedence(IEnumerable<PortClaim> rivals) => rivals.Index()
        .OrderBy(entry => (entry.Item.Port.HostIp is null, entry.Item.Owner.Kind,
            entry.Item.Owner.Kind == ClaimKind.Succeeding ? -entry.Index : entry.Index))
        .Select(entry => entry.Item);

    private static PortClaim Decide(PortClaim claim, List<PortClaim> winners, Func<GuardedPort, PortObstacle?> obstacleOf)
    {
        if (winners.Find(winner => Equals(winner.Port.HostIp, claim.Port.HostIp)) is { } rival)
        {
            var isHandover = rival.Owner.Kind == ClaimKind.Succeeding
                && (claim.Owner.Kind == ClaimKind.Succeeding || claim.Owner.ServiceId == rival.Owner.ServiceId);
            return isHandover ? claim with { State = ClaimState.Superseded } : Blocked(claim, AllocatedTo(rival));
        }

        var obstacle = obstacleOf(claim.Key);
        if (obstacle is not null && (obstacle.Addresses.Count == 0 || claim.Port.HostIp is not null))
        {
            return Blocked(claim, obstacle.Reason);
        }

        List<IPAddress> except = claim.Port.HostIp is not null ? []
            : [.. winners.Select(winner => winner.Port.HostIp!).Union(obstacle?.Addresses ?? [])];
        return except.Count == 0 ? claim : claim with
        {
            Port = claim.Port with { Except = except },
            State = ClaimState.Partial,
            Reason = winners.Count > 0 ? AllocatedTo(winners[0]) : obstacle!.Reason,
        };
    }

    private static string AllocatedTo(PortClaim rival) => $"already allocated to {rival.Owner.Name}";

    private static PortClaim Blocked(PortClaim claim, string reason) => claim with { State = ClaimState.Blocked, Reason = reason };
}
