using SwarmNet.Linux;
using SwarmNet.Overlay.Counting;

namespace SwarmNet.Overlay.Repairs;

/// <summary>
/// Packets that reached an endpoint's namespace with a wrong checksum, as the kernel counts them there (InCsumErrors, RFC 4113 and Linux' <c>snmp_counter</c>). Nothing but
/// overlay traffic gets there, so that a count tells of what users know as "ping works and TCP does not": a network card of a sending host that computes
/// the checksums inside tunnels wrongly. It cannot be mended here; an inspection names it and the cure.
/// </summary>
public static class ChecksumErrors
{
    /// <summary>Single bits turn over on any wire; retransmissions of what is always wrong pass this at once.</summary>
    private const long Noise = 10;

    /// <summary>What an inspection reports: one finding, or none while next to every checksum was right.</summary>
    /// <exception cref="LinuxException">The namespace's counters cannot be read.</exception>
    public static IReadOnlyList<Repair> Inspect(NetworkNamespace endpoint)
    {
        long count = Count(endpoint.TryReadProcNet("snmp"), endpoint.TryReadProcNet("snmp6"));
        return count < Noise
            ? []
            : [new Repair(
                "checksums of received packets",
                $"were wrong {count} times: where this grows, a network card of a sending host computes them wrongly inside tunnels; on that host "
                + "'ethtool -K DEVICE tx-udp_tnl-csum-segmentation off tx-checksum-ip-generic off' lets the processor do it")];
    }

    /// <summary>Sum of TCP's and UDP's counters of both families. TCP's are common to both.</summary>
    internal static long Count(string? snmp, string? snmp6)
    {
        var counters = new SnmpCounters(snmp, snmp6);
        return counters["Tcp:", "InCsumErrors"] + counters["Udp:", "InCsumErrors"] + counters["Udp6InCsumErrors"];
    }
}
