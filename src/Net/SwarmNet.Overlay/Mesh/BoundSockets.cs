using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using SwarmNet.Linux;

namespace SwarmNet.Overlay.Mesh;

/// <summary>The local ends of a namespace's TCP listeners or UDP sockets, from /proc, which needs no kernel module.</summary>
internal static class BoundSockets
{
    private const string Listening = "0A"; // include/net/tcp_states.h TCP_LISTEN

    /// <summary>IPv4-mapped addresses are given as IPv4. Empty for other protocols.</summary>
    public static List<IPEndPoint> Read(NetworkNamespace? ns, ProtocolType protocol)
    {
        string[] tables = protocol switch { ProtocolType.Tcp => ["tcp", "tcp6"], ProtocolType.Udp => ["udp", "udp6"], _ => [] };
        return ns is null ? ReadAll() : ns.Run(ReadAll);

        // A row is "sl local_address rem_address st ...". Listeners come first, so the connections of a busy server are not read.
        List<IPEndPoint> ReadAll() =>
        [
            .. tables.Select(static table => $"/proc/thread-self/net/{table}").Where(File.Exists).SelectMany(path => File.ReadLines(path)
                .Skip(1)
                .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .TakeWhile(fields => protocol == ProtocolType.Udp || fields[3] == Listening)
                .Select(static fields => Parse(fields[1]))),
        ];
    }

    /// <summary>An address is printed as one or four numbers of the host's byte order.</summary>
    private static IPEndPoint Parse(string text)
    {
        string[] parts = text.Split(':');
        uint[] words = [.. parts[0].Chunk(8).Select(static word => Hex(word))];
        var address = new IPAddress(MemoryMarshal.AsBytes(words.AsSpan()));
        return new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, (int)Hex(parts[1]));

        static uint Hex(ReadOnlySpan<char> digits) => uint.Parse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
    }
}
