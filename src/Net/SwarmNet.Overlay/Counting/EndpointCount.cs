using SwarmNet.Linux;

namespace SwarmNet.Overlay.Counting;

/// <summary>What the kernel counts in every network namespace anyway (proc_net(5), RFC 4022, RFC 4113), for both families.</summary>
/// <param name="ReceivedBytes">On all interfaces but loopback, Ethernet headers included.</param>
/// <param name="SentBytes">Likewise.</param>
/// <param name="Accepted">TCP connections of its listeners; here and below with those on loopback.</param>
/// <param name="Opened">TCP connections that it attempted.</param>
/// <param name="Failed">TCP handshakes that were refused or timed out.</param>
/// <param name="Dropped">Packets lost at an interface, a listener's queue or a UDP socket.</param>
/// <param name="Established">TCP connections now: the one figure that also falls.</param>
public readonly record struct EndpointCount(long ReceivedBytes, long SentBytes, long Accepted, long Opened, long Failed, long Dropped, long Established)
{
    /// <summary>Reads a namespace.</summary>
    /// <exception cref="LinuxException">Its counters cannot be read.</exception>
    public static EndpointCount Read(NetworkNamespace ns) => Parse(ns.TryReadProcNet("dev"), ns.TryReadProcNet("snmp") + ns.TryReadProcNet("netstat"), ns.TryReadProcNet("snmp6"));

    /// <summary>This, plus what a namespace has counted between two readings. An interface that goes takes its counts along: that is no decrease.</summary>
    public EndpointCount Plus(EndpointCount before, EndpointCount after) => new(
        ReceivedBytes + Math.Max(0, after.ReceivedBytes - before.ReceivedBytes),
        SentBytes + Math.Max(0, after.SentBytes - before.SentBytes),
        Accepted + after.Accepted - before.Accepted,
        Opened + after.Opened - before.Opened,
        Failed + after.Failed - before.Failed,
        Dropped + Math.Max(0, after.Dropped - before.Dropped),
        Established + after.Established - before.Established);

    internal static EndpointCount Parse(string? dev, string snmp, string? snmp6)
    {
        // A name, eight numbers received, eight sent.
        List<string[]> links = [.. (dev ?? "").Split('\n').Skip(2).Select(static line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
            .Where(static words => words.Length == 17 && words[0] != "lo")];
        var counters = new SnmpCounters(snmp, snmp6);
        return new EndpointCount(
            Column(1),
            Column(9),
            counters["Tcp:", "PassiveOpens"],
            counters["Tcp:", "ActiveOpens"],
            counters["Tcp:", "AttemptFails"],
            Column(4) + Column(12) + counters["TcpExt:", "ListenDrops"] + counters["Udp:", "InErrors"] + counters["Udp6InErrors"],
            counters["Tcp:", "CurrEstab"]);

        long Column(int index) => links.Sum(words => SnmpCounters.Number(words[index]));
    }
}
