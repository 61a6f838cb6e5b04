using SwarmNet.EngineApi.Swarm;
using SwarmNet.Manager.Certificates;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>Certificates near their end, by the store: so also those of nodes that cannot be asked. Pure.</summary>
internal static class CertificateFindings
{
    public static IEnumerable<Finding> OfRoot(StoreView view, DateTimeOffset now)
    {
        if (CertificateAdvice.Validity(view.Cluster?.RootCa?.CaCert) is var (_, end) && end - now < TimeSpan.FromDays(90))
        {
            yield return end > now
                ? new(Finding.Warning, "certificate", "", $"the root certificate {Left(end - now)}",
                    "replace it with `swarm ca --rotate`: after it expires, no node is trusted")
                : new(Finding.Error, "certificate", "", $"the root certificate {Left(end - now)}", "move the services to a new swarm: no node is trusted any more");
        }

        if (RotationProgress.Of(view.Cluster) is { } rotation && view.Nodes.All.Count(node => node.Status?.State != NodeState.Ready && !rotation.HasMoved(node)) is > 0 and var away)
        {
            yield return new(
                Finding.Warning, "certificate", "",
                $"the root certificate rotation is waiting for nodes that are unavailable ({away}), and the old root is still trusted",
                "bring them back, or remove them with `swarm node rm NODE`");
        }
    }

    /// <summary>A node renews when a fifth of the time is left, at the latest.</summary>
    public static IEnumerable<Finding> OfNode(ExaminedNode node, DateTimeOffset now)
    {
        if (node.CertificateFault is var (text, remedy))
        {
            yield return new(Finding.Error, "certificate", node.Name, text, remedy);
        }
        else if (CertificateAdvice.Validity(node.Node.Certificate?.Certificate_) is var (start, end) && end - now < (end - start) / 6)
        {
            yield return end > now
                ? new(Finding.Warning, "certificate", node.Name, $"its certificate {Left(end - now)} and was not renewed",
                    "it is renewed automatically once the node reaches the leader; the node's log shows the error")
                : new(Finding.Error, "certificate", node.Name, $"its certificate {Left(end - now)}",
                    CertificateAdvice.ForExpired(end, now));
        }
    }

    private static string Left(TimeSpan left) => left <= TimeSpan.Zero ? "has expired" : left.Days < 2 ? $"expires in {(int)left.TotalHours} h" : $"expires in {left.Days} days";
}
