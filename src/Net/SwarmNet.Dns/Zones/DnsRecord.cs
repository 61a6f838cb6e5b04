using System.Net;
using System.Net.Sockets;
using System.Text;

namespace SwarmNet.Dns;

/// <summary>A resource record of class IN (RFC 1035 §3.2.1). Immutable. Types without a method here are made by <see cref="Parse"/>.</summary>
/// <remarks>Records are equal when name, type and data are. The TTL does not count (RFC 2136 §1.1.1), as in <see cref="DnsZone.Remove"/>.</remarks>
public sealed class DnsRecord : IEquatable<DnsRecord>
{
    /// <summary>Seconds, where nothing says another TTL.</summary>
    public const uint DefaultTtl = 300;

    private readonly byte[] _data;

    /// <summary>Any record, from its uncompressed RDATA.</summary>
    /// <exception cref="FormatException">The data is not that of the type, the type is only for questions, or the TTL is above 2^31 - 1 (RFC 2181 §8).</exception>
    public DnsRecord(DnsName name, DnsType type, ReadOnlySpan<byte> data, uint ttl = DefaultTtl)
    {
        Name = name;
        Type = IsData(type) ? type : throw new FormatException($"there are no records of the type {RecordText.NameOf(type)}");
        Ttl = ttl <= int.MaxValue ? ttl : throw new FormatException($"expected a TTL of at most {int.MaxValue} seconds, found {ttl}");
        _data = data.Length <= ushort.MaxValue && RecordLayout.Fits(type, data) ? data.ToArray()
            : throw new FormatException($"these {data.Length} bytes are not the data of a record of the type {RecordText.NameOf(type)}");
    }

    /// <summary>The owner.</summary>
    public DnsName Name { get; }

    /// <summary>The type.</summary>
    public DnsType Type { get; }

    /// <summary>Seconds for which it may be cached.</summary>
    public uint Ttl { get; }

    /// <summary>RDATA, uncompressed.</summary>
    public ReadOnlySpan<byte> Data => _data;

    /// <summary>Compares name, type and data.</summary>
    public static bool operator ==(DnsRecord? left, DnsRecord? right) => Equals(left, right);

    /// <summary>Compares name, type and data.</summary>
    public static bool operator !=(DnsRecord? left, DnsRecord? right) => !Equals(left, right);

    /// <summary>A or AAAA, by the address's family.</summary>
    public static DnsRecord Address(DnsName name, IPAddress address, uint ttl = DefaultTtl) =>
        new(name, address.AddressFamily == AddressFamily.InterNetwork ? DnsType.A : DnsType.AAAA, address.GetAddressBytes(), ttl);

    /// <summary>The name of an address.</summary>
    public static DnsRecord Ptr(IPAddress address, DnsName target, uint ttl = DefaultTtl) => new(DnsName.Reverse(address), DnsType.PTR, target.Wire, ttl);

    /// <summary>An alias.</summary>
    public static DnsRecord Cname(DnsName name, DnsName target, uint ttl = DefaultTtl) => new(name, DnsType.CNAME, target.Wire, ttl);

    /// <summary>Where a service is (RFC 2782).</summary>
    public static DnsRecord Srv(DnsName name, DnsName target, ushort port, ushort priority = 0, ushort weight = 0, uint ttl = DefaultTtl) =>
        new(name, DnsType.SRV, [.. RecordText.BigEndian(priority, 2), .. RecordText.BigEndian(weight, 2), .. RecordText.BigEndian(port, 2), .. target.Wire], ttl);

    /// <summary>A text in UTF-8, cut into strings of 255 bytes.</summary>
    public static DnsRecord Txt(DnsName name, string text, uint ttl = DefaultTtl) =>
        new(name, DnsType.TXT, [.. Encoding.UTF8.GetBytes(text).Chunk(byte.MaxValue).DefaultIfEmpty([]).SelectMany(RecordText.WithLength)], ttl);

    /// <summary>Reads one line of a <see cref="ZoneFile"/>, such as <c>example.org. 60 MX 10 mail.example.org.</c></summary>
    /// <exception cref="FormatException">It is not one record.</exception>
    public static DnsRecord Parse(string text, DnsName? origin = null) =>
        ZoneFile.Parse(text, origin ?? DnsName.Root) is [var only] ? only : throw new FormatException("expected one record");

    /// <summary>The fields of <see cref="Data"/>, for pattern matching. Allocates with each call.</summary>
    public DnsRecordData GetData() => DnsRecordData.Read(Type, _data);

    /// <inheritdoc/>
    public bool Equals(DnsRecord? other) => other is not null && Type == other.Type && Name.Equals(other.Name) && Data.SequenceEqual(other.Data);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as DnsRecord);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = default(HashCode);
        hash.Add(Name);
        hash.Add(Type);
        hash.AddBytes(Data);
        return hash.ToHashCode();
    }

    /// <summary>As a line of a zone file.</summary>
    public override string ToString() => $"{Name} {Ttl} IN {RecordText.NameOf(Type)} {RecordText.Write(Type, Data)}";

    /// <summary>Not a QTYPE or a meta-type (RFC 6895 §3.1).</summary>
    internal static bool IsData(DnsType type) => type is not (0 or DnsType.OPT or (>= (DnsType)128 and <= DnsType.Any));
}
