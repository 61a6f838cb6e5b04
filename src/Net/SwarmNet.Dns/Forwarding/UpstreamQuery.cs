using System.Security.Cryptography;

namespace SwarmNet.Dns;

/// <summary>One message to a server, and the test of what claims to answer it (RFC 5452 §9.1).</summary>
internal sealed class UpstreamQuery
{
    private const ushort PayloadSize = 1232;

    private readonly int _nameLength;

    public UpstreamQuery(Question question, ushort id, bool hasEdns, bool mixesCase, DnsWriter writer)
    {
        var query = question.Query;
        writer.Reset();
        writer.TryAdd(DnsSection.Question, query.Name, query.Type, dnsClass: query.Class);
        _ = hasEdns && writer.TryAdd(DnsSection.Additional, [0], DnsType.OPT, query.IsDnssecOk ? ParsedQuery.DnssecOk : 0, dnsClass: (DnsClass)PayloadSize);

        // To a server from before EDNS, AD is a bit that must be zero.
        Message = writer.Finish(new(id, query.Header.Flags & ~(hasEdns ? 0 : DnsFlags.AuthenticData))).ToArray();
        (Id, HasEdns, _nameLength) = (id, hasEdns, query.Name.Length);
        if (mixesCase)
        {
            Span<byte> random = stackalloc byte[_nameLength];
            RandomNumberGenerator.Fill(random);
            for (var i = 0; i < random.Length; i++)
            {
                Name[i] ^= (byte)(char.IsAsciiLetter((char)Name[i]) ? random[i] & 0x20 : 0);
            }
        }
    }

    public byte[] Message { get; }

    public ushort Id { get; }

    public bool HasEdns { get; }

    private Span<byte> Name => Message.AsSpan(DnsHeader.Length, _nameLength);

    /// <summary>A server that could not or would not read the question need not repeat it.</summary>
    public bool IsAnsweredBy(ReadOnlySpan<byte> response)
    {
        var reader = new DnsReader(response);
        var end = DnsHeader.Length + _nameLength;
        return reader.Header is { Opcode: 0 } header && header.Id == Id && (header.Flags & DnsFlags.Response) != 0 && reader.Count(DnsSection.Question) switch
        {
            0 => header.Code is DnsResponseCode.FormatError or DnsResponseCode.NotImplemented or DnsResponseCode.Refused,
            1 => response.Length >= end + 4 && WireName.AreEqual(response[DnsHeader.Length..end], Name) && response[end..].StartsWith(Message.AsSpan(end, 4)),
            _ => false,
        };
    }

    public bool IsRespelledBy(ReadOnlySpan<byte> response) => new DnsReader(response).Count(DnsSection.Question) == 1 && !response[DnsHeader.Length..].StartsWith(Name);
}
