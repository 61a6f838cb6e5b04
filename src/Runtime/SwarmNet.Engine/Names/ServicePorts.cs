using System.Globalization;
using System.Text;
using static System.Buffers.Binary.BinaryPrimitives;

namespace SwarmNet.Engine.Names;

/// <summary>Which port <c>_service._protocol</c> means (RFC 2782).</summary>
internal static class ServicePorts
{
    /// <summary>Of a port's name (RFC 6335 §5.1).</summary>
    public const int MaxNameLength = 15;

    /// <summary>From IANA's registry. Not the host's /etc/services: all nodes are to answer alike.</summary>
    private static readonly (string Name, ushort Port)[] s_wellKnown =
    [
        ("ftp", 21), ("ssh", 22), ("smtp", 25), ("domain", 53), ("http", 80), ("kerberos", 88), ("pop3", 110), ("ntp", 123), ("imap", 143), ("ldap", 389), ("https", 443),
        ("syslog", 514), ("submission", 587), ("ldaps", 636), ("imaps", 993), ("pop3s", 995), ("mqtt", 1883), ("nfs", 2049), ("etcd-client", 2379), ("etcd-server", 2380),
        ("mysql", 3306), ("stun", 3478), ("sip", 5060), ("sips", 5061), ("xmpp-client", 5222), ("xmpp-server", 5269), ("postgresql", 5432), ("amqps", 5671), ("amqp", 5672),
        ("redis", 6379), ("http-alt", 8080), ("memcache", 11211), ("mongodb", 27017),
    ];

    /// <summary><c>IP protocol (1) | target (2) | published (2) | name</c>.</summary>
    public static byte[] Field(byte protocol, ushort target, ushort published, string name) =>
        [protocol, (byte)(target >> 8), (byte)target, (byte)(published >> 8), (byte)published, .. Encoding.ASCII.GetBytes(name.Length > MaxNameLength ? "" : name.ToLowerInvariant())];

    /// <summary>The target port of that name, else of that number, else the one that is published at that number; 0 when there is none.</summary>
    /// <param name="entry">A <see cref="NameEntry"/>.</param>
    /// <param name="labels">Those before its name in a question, each with an underscore.</param>
    public static ushort Find(byte[] entry, ReadOnlySpan<byte> labels)
    {
        var service = labels[2..(labels[0] + 1)];
        var rest = labels[(labels[0] + 1)..];
        var protocol = rest.SequenceEqual("\u0004_tcp"u8) ? 6 : rest.SequenceEqual("\u0004_udp"u8) ? 17 : rest.SequenceEqual("\u0005_sctp"u8) ? 132 : 0;
        var number = NumberOf(service);
        (int Rank, ushort Port) best = default;
        foreach (var port in new NameEntry(entry, NameEntry.Port))
        {
            var target = ReadUInt16BigEndian(port[1..]);
            var rank = port[0] != protocol || service.IsEmpty ? 0 : port[5..].SequenceEqual(service) ? 3 : target == number ? 2 : ReadUInt16BigEndian(port[3..]) == number ? 1 : 0;
            best = rank > best.Rank ? (rank, target) : best;
        }

        return best.Port;
    }

    private static int NumberOf(ReadOnlySpan<byte> service)
    {
        foreach (var (name, port) in s_wellKnown)
        {
            if (Ascii.Equals(service, name))
            {
                return port;
            }
        }

        return ushort.TryParse(service, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0 ? number : -1;
    }
}
