namespace SwarmNet.Dns;

/// <summary>
/// What BIND's <c>named-checkzone</c> demands of a zone file beyond its syntax. A violation throws <see cref="FormatException"/>.
/// </summary>
internal static class ZoneRules
{
    /// <summary>Whether a name has at most one record of this type.</summary>
    public static bool IsSingle(DnsType type) => type is DnsType.SOA or DnsType.CNAME or DnsType.DNAME;

    /// <summary>Whether records of two types cannot have one name. Only DNSSEC's may be beside a CNAME (RFC 4035 §2.5).</summary>
    public static bool Conflict(DnsType a, DnsType b) => (a == DnsType.CNAME) != (b == DnsType.CNAME)
        && (a == DnsType.CNAME ? b : a) is not (DnsType.RRSIG or DnsType.NSEC or DnsType.SIG or DnsType.KEY);

    /// <summary>Refuses a second, different record where a name has only one.</summary>
    public static void CheckSingle(ZoneNodes earlier, DnsRecord record)
    {
        if (IsSingle(record.Type) && earlier.Find(record.Name.Wire)?[record.Type] is [var first] && first != record)
        {
            throw new FormatException($"{record.Name} has a {record.Type} record already, and can have only one");
        }
    }

    public static void CheckRecord(DnsRecord record, DnsName origin)
    {
        var type = RecordText.NameOf(record.Type);
        var mistake = record.Type switch
        {
            DnsType.MD or DnsType.MF => $"cannot have the obsolete type {type}: use MX",
            DnsType.DS when record.Name.Equals(origin) => "cannot have a DS, which belongs in the parent zone",
            DnsType.NS when record.Name.Wire is [1, (byte)'*', ..] => "is a wildcard, which cannot have NS records",
            DnsType.NSEC3 when SecurityText.TryReadBase32($"{record.Name}".Split('.')[0]) is null =>
                "must begin with a hash to have an NSEC3",
            _ when !RecordLayout.Fits(RecordLayout.InText(record.Type), record.Data) => $"has bytes that are not the data of {type}",
            _ when DigestBytes(record) is var (found, wanted) && found != wanted => $"has a digest of {found} bytes instead of {wanted}",
            DnsType.CAA when record.GetData() is DnsRecordData.Caa { Tag: var tag }
                && !(tag.Length > 0 && tag.All(char.IsAsciiLetterOrDigit))
                => "must have a CAA tag of letters and digits",
            DnsType.SVCB or DnsType.HTTPS => ServiceParameters.Mistake(record.Data[(2 + WireName.Measure(record.Data[2..]))..].ToArray()),
            _ => null,
        };
        if (mistake is not null)
        {
            throw new FormatException($"{record.Name} {mistake}");
        }
    }

    /// <summary>
    /// Refuses a file that is empty or, having an SOA, lacks its name servers: so it is while an editor saves it. One without an SOA is
    /// a plain list of names, for which the zone makes its own.
    /// </summary>
    /// <param name="nodes">The file's records.</param>
    /// <param name="name">What messages call the file.</param>
    public static void CheckWhole(ZoneNodes nodes, string name)
    {
        var servers = nodes.Apex[DnsType.NS];
        var mistake = !nodes.Records.Any() ? "has no records"
            : nodes.Apex[DnsType.SOA] is null ? null
            : servers is null ? "has an SOA, but no NS record for the zone itself"
            : servers.Select(server => ServerMistake(nodes, server.Data)).FirstOrDefault(found => found is not null);
        if (mistake is not null)
        {
            throw new FormatException($"{name} {mistake}");
        }
    }

    /// <summary>A server within the zone needs an address there, unless its name is delegated.</summary>
    private static string? ServerMistake(ZoneNodes nodes, ReadOnlySpan<byte> data)
    {
        DnsName server = new(data);
        if (!nodes.Covers(server.Wire))
        {
            return null;
        }

        var found = nodes.Lookup(server.Wire, DnsType.A);
        return found.Cut?[0].Type == DnsType.DNAME ? $"has the name server {server} below a DNAME"
            : found.Cut is not null || (found.Node?[DnsType.A] ?? found.Node?[DnsType.AAAA]) is not null ? null
            : $"has no A or AAAA record for its name server {server}";
    }

    /// <summary>The length of a record's digest, and the one that its algorithm has; null when that is unknown.</summary>
    private static (int Found, int Wanted)? DigestBytes(DnsRecord record) => (record.Type, record.Data.ToArray()) switch
    {
        (DnsType.DS or DnsType.CDS or DnsType.DLV or DnsType.TA, [_, _, _, (1 or 2 or 4) and var kind, .. var digest]) =>
            (digest.Length, kind == 1 ? 20 : 16 * (1 + (kind / 2))),
        (DnsType.SSHFP, [_, (1 or 2) and var kind, .. var digest]) => (digest.Length, kind == 1 ? 20 : 32),
        (DnsType.ZONEMD, [_, _, _, _, _, (1 or 2) and var kind, .. var digest]) => (digest.Length, kind == 1 ? 48 : 64),
        _ => null,
    };
}
