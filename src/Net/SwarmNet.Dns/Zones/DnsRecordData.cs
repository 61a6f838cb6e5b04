using System.Net;
using System.Text;

namespace SwarmNet.Dns;

/// <summary>The fields of a record's data, from <see cref="DnsRecord.GetData"/>. Times are in seconds, and texts are read as UTF-8.</summary>
public abstract record DnsRecordData
{
    private DnsRecordData()
    {
    }

    internal static DnsRecordData Read(DnsType type, byte[] data)
    {
        var at = 0;
        return type switch
        {
            DnsType.A or DnsType.AAAA => new Address(new IPAddress(data)),
            DnsType.NS or DnsType.CNAME or DnsType.PTR or DnsType.DNAME => new Host(Name()),
            DnsType.MX => new Mx(Short(), Name()),
            DnsType.SRV => new Srv(Short(), Short(), Short(), Name()),
            DnsType.SOA => new Soa(Name(), Name(), Long(), Long(), Long(), Long(), Long()),
            DnsType.TXT => new Txt(Texts()),
            DnsType.CAA => new Caa(Take(Field.Byte)[0], Text(), Encoding.UTF8.GetString(Take(Field.Rest))),
            _ => new Other(data),
        };

        byte[] Take(Field field) => data[at..(at += RecordLayout.Measure(field, data.AsSpan(at)))];
        DnsName Name() => new(Take(Field.Name));
        ushort Short() => (ushort)RecordText.Number(Take(Field.UInt16));
        uint Long() => RecordText.Number(Take(Field.UInt32));
        string Text() => Encoding.UTF8.GetString(Take(Field.Text).AsSpan(1));

        string Texts()
        {
            // Joined before they are decoded: a string may end inside a character.
            List<byte> text = [];
            while (at < data.Length)
            {
                text.AddRange(Take(Field.Text).AsSpan(1));
            }

            return Encoding.UTF8.GetString([.. text]);
        }
    }

    /// <summary>A or AAAA.</summary>
    public sealed record Address(IPAddress Value) : DnsRecordData;

    /// <summary>NS, CNAME, PTR or DNAME.</summary>
    public sealed record Host(DnsName Target) : DnsRecordData;

    /// <summary>MX (RFC 1035 §3.3.9).</summary>
    public sealed record Mx(ushort Preference, DnsName Exchange) : DnsRecordData;

    /// <summary>SRV (RFC 2782).</summary>
    public sealed record Srv(ushort Priority, ushort Weight, ushort Port, DnsName Target) : DnsRecordData;

    /// <summary>SOA (RFC 1035 §3.3.13).</summary>
    public sealed record Soa(DnsName Primary, DnsName Mailbox, uint Serial, uint Refresh, uint Retry, uint Expire, uint Minimum)
        : DnsRecordData;

    /// <summary>TXT, with its strings joined, as SPF and DKIM read it.</summary>
    public sealed record Txt(string Text) : DnsRecordData;

    /// <summary>CAA (RFC 8659).</summary>
    public sealed record Caa(byte Flags, string Tag, string Value) : DnsRecordData;

    /// <summary>Any other type, as RDATA.</summary>
    public sealed record Other(ReadOnlyMemory<byte> Bytes) : DnsRecordData;
}
