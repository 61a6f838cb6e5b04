using SwarmNet.Ca;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.Daemon;

/// <summary>What cuts a node off for good and only the node itself can see: the managers merely miss it.</summary>
internal static class MembershipProblem
{
    /// <summary>The problem with its cure; null when there is none.</summary>
    public static string? Of(MembershipFile file, NodeCertificate certificate, DateTimeOffset now) => now > certificate.NotAfter
        ? $"This node's certificate expired at {certificate.NotAfter:u}. Within the swarm's --cert-grace it is renewed as soon as "
            + $"a leader answers. If that is over, {CertificateAdvice.ForExpired(certificate.NotAfter, now)}."
        : certificate.Root.NotBefore > now ? Early("The swarm's root certificate", certificate.Root.NotBefore, now)
        : certificate.NotBefore > now ? Early("This node's certificate", certificate.NotBefore, now)
        : file.MissingAddress() is { } missing ? OfAddress(file, missing) : null;

    public static string OfAddress(MembershipFile file, string missing) =>
        $"This host no longer has the address {missing}, by which the swarm knows it. Restore it, or "
        + (missing == $"{file.AdvertiseAddress}"
            ? "set the daemon's swarm-default-advertise-addr to the new address and restart the daemon."
            : JoinAgain(file, " --advertise-addr ADDRESS"));

    private static string Early(string name, DateTimeOffset start, DateTimeOffset now) => $"{CertificateAdvice.Early(name, start, now)}. "
        + $"A manager with a valid certificate renews it. If there is none: {CertificateAdvice.ForEarly(hasLeader: false)}.";

    private static string JoinAgain(MembershipFile file, string flags) => file.IsManager
        ? $"demote it at another manager, and let it leave and join again. "
            + $"Only if no manager leads any more: swarm init --force-new-cluster{flags}"
        : "let it leave the swarm and join again.";
}
