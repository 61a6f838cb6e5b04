using System.Net;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Ports;

/// <summary>Describes the claims that are not wholly in force. An owner's ports with the same cause are one problem. Pure.</summary>
internal static class PortProblems
{
    private const int MaxListed = 3;
    private const string Remedy = "free the port, and it is published within seconds; or publish another port";

    /// <param name="claims">As <see cref="PortTable.Resolve"/> returns them.</param>
    /// <param name="takenOnIPv6">Published ports that another program has on IPv6.</param>
    public static IEnumerable<NodeProblem> Of(IReadOnlyList<PortClaim> claims, IReadOnlyCollection<GuardedPort> takenOnIPv6)
    {
        var taken = takenOnIPv6.ToHashSet();
        return claims.SelectMany(claim => Faults(claim, taken), (claim, fault) => (claim, fault))
            .GroupBy(entry => (entry.claim.Owner, entry.fault), entry => entry.claim.Key)
            .Select(ports => new NodeProblem
            {
                Kind = NodeProblem.Types.Area.Port,
                Subject = $"{(ports.Count() == 1 ? "port" : "ports")} {List([.. ports])} of {ports.Key.Owner.Name}",
                Text = ports.Key.fault.Text,
                Remedy = Remedy,
                ServiceIds = { ports.Key.Owner.ServiceId },
                IsWarning = ports.Key.fault.IsWarning,
            });
    }

    private static IEnumerable<(string Text, bool IsWarning)> Faults(PortClaim claim, HashSet<GuardedPort> takenOnIPv6)
    {
        if (claim.State == ClaimState.Blocked)
        {
            yield return ($"not published, because it is {claim.Reason}", false);
        }
        else if (claim.State == ClaimState.Partial)
        {
            var except = claim.Port.Except;
            yield return ($"not published on {List(except)}, where it is {claim.Reason}", except.All(IPAddress.IsLoopback));
        }

        if (claim.IsPublished && takenOnIPv6.Contains(claim.Key))
        {
            yield return ("not published on IPv6, where another process listens on it", false);
        }
    }

    private static string List<T>(IReadOnlyList<T> items) =>
        string.Join(", ", items.Take(MaxListed)) + (items.Count > MaxListed ? $" and {items.Count - MaxListed} more" : "");
}
