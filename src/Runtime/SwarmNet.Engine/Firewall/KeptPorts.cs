namespace SwarmNet.Engine.Firewall;

/// <summary>The rule for ports that were published before an upgrade or a migration. Pure.</summary>
internal static class KeptPorts
{
    /// <summary>Whether only a default would close a port.</summary>
    public static bool NeedsKeeping(List<ChainVerdict> verdicts) =>
        Has(verdicts, PortStanding.ClosedByDefault) && !Has(verdicts, PortStanding.Denied);

    /// <summary>Whether our rule for the mark is all that keeps a port open. From then on, a rule before ours can close it.</summary>
    public static bool IsKeptByMark(PortVerdicts verdicts, HostPort port) =>
        NeedsKeeping(verdicts.Of(port)) && !NeedsKeeping(verdicts.Of(port, isKept: true));

    /// <summary>Whether the administrator has allowed or denied a port. A firewall that is merely off has decided nothing.</summary>
    public static bool IsDecided(List<ChainVerdict> verdicts) =>
        Has(verdicts, PortStanding.Denied) || (Has(verdicts, PortStanding.Allowed) && !Has(verdicts, PortStanding.ClosedByDefault));

    private static bool Has(List<ChainVerdict> verdicts, PortStanding standing) => verdicts.Exists(verdict => verdict.Standing == standing);
}
