using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using SwarmNet.Linux;

namespace SwarmNet.Overlay.Mesh;

/// <summary>Who listens with TCP over IPv6, as /proc/net/tcp6 tells on every kernel that has IPv6.</summary>
internal static class IPv6Listeners
{
    private const string Listening = "0A"; // include/net/tcp_states.h TCP_LISTEN

    /// <summary>The ports on which a namespace takes connections to an address.</summary>
    public static HashSet<ushort> PortsOn(NetworkNamespace ns, IPAddress address)
    {
        // Addresses are printed as four numbers of the host's byte order.
        string[] wanted = [new('0', 32), string.Concat(MemoryMarshal.Cast<byte, uint>(address.GetAddressBytes()).ToArray().Select(static part => $"{part:X8}"))];

        // "sl local_address rem_address st ...", listeners first: the connections of a busy server are not read.
        return ns.Run(() => File.ReadLines("/proc/thread-self/net/tcp6").Skip(1)
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .TakeWhile(static fields => fields[3] == Listening)
            .Select(static fields => fields[1].Split(':'))
            .Where(local => wanted.Contains(local[0]))
            .Select(static local => ushort.Parse(local[1], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture))
            .ToHashSet());
    }
}
