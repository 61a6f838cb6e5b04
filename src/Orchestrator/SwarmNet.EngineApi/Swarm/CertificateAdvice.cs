using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using SwarmNet.Manager;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>The advice for a certificate outside its period, for <c>why</c>, <c>doctor</c> and <c>info</c>. Pure.</summary>
internal static class CertificateAdvice
{
    private const int MaxGraceDays = 365;
    private const string Reissue = "run `swarm init --force-new-cluster` on one manager";

    /// <summary>Why a node cannot open a connection; null if its certificate and the root are valid.</summary>
    public static (string Text, string Remedy)? Of(StoreView view, Node node, DateTimeOffset now)
    {
        if (Validity(node.Certificate?.Certificate_) is not var (start, end))
        {
            return null;
        }

        if (Validity(view.Cluster?.RootCa?.CaCert) is var (rootStart, _) && rootStart > now)
        {
            return (Early("the swarm's root certificate", rootStart, now), ForEarly(hasLeader: false));
        }

        if (start > now)
        {
            var hasLeader = view.Nodes.All.Any(other => other is { ManagerStatus.Leader: true, Status.State: NodeState.Ready }
                && Validity(other.Certificate?.Certificate_)?.Start <= now);
            return (Early("its certificate", start, now), ForEarly(hasLeader));
        }

        // A manager that is ready may have signed itself a certificate, which the store does not have.
        return end >= now || node.Status?.State == NodeState.Ready ? null : (
            $"its certificate expired {Wording.Span(now - end)} ago ({end:u}), so managers refuse its connections",
            CertificateGrace.Covers(view.Cluster?.Spec, end, now)
                ? $"start its daemon before {end + CertificateGrace.Of(view.Cluster?.Spec):u}, and the certificate is renewed "
                    + "automatically; a Docker Engine has to join again"
                : ForExpired(end, now));
    }

    public static string Early(string certificate, DateTimeOffset start, DateTimeOffset now) =>
        $"{certificate} is valid only from {start:u}, and the clock says {now:u}: the clock is behind now, or was ahead at its issue";

    /// <summary>A dead clock battery looks the same, so nothing replaces a root unasked.</summary>
    public static string ForEarly(bool hasLeader) => "if the clock is behind, set it; if it is right, " + (hasLeader
        ? "restart the node's daemon, which renews the certificate; a Docker Engine has to wait or join again"
        : $"wait until then, or {Reissue}: the root keeps its key, and the other nodes renew by themselves");

    /// <summary>For a certificate whose grace period is over.</summary>
    public static string ForExpired(DateTimeOffset end, DateTimeOffset now) => "check the clock; if it is right, "
        + ((now - end).Days + 2 is var days and <= MaxGraceDays
            ? $"run `swarm update --cert-grace {Math.Min(days + 7, MaxGraceDays)}d` on a manager, and the node renews by itself. "
                + $"Only if no manager leads, first {Reissue}"
            : $"the node has to join again, because --cert-grace ends at {MaxGraceDays} days. If no manager is ready, instead {Reissue}");

    public static (DateTimeOffset Start, DateTimeOffset End)? Validity(ByteString? pem)
    {
        try
        {
            using var certificate = pem is { IsEmpty: false } ? X509Certificate2.CreateFromPem(pem.ToStringUtf8()) : null;
            return certificate is null ? null : (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}
