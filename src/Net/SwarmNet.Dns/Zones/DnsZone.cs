using System.Buffers.Binary;
using System.Collections;

namespace SwarmNet.Dns;

/// <summary>
/// Answers with authority for the names at and below its origin (RFC 1034 §4.3.2): aliases, wildcards (RFC 4592), delegations, negative answers (RFC 2308, RFC 8020).
/// Other names are left to the next handler. May be changed from any thread while it serves; answering takes no lock and allocates nothing.
/// </summary>
public sealed class DnsZone : IDnsHandler, IEnumerable<DnsRecord>
{
    /// <summary>Aliases in a row that one answer follows.</summary>
    public const int MaxAliases = 16;

    private readonly Lock _writing = new();
    private volatile ZoneNodes _nodes;

    /// <summary>A zone with nothing but an SOA, which lets negative answers be cached for a minute until another is added.</summary>
    public DnsZone(DnsName origin)
    {
        Origin = origin;
        _nodes = NewNodes();
    }

    /// <summary>The name of its apex.</summary>
    public DnsName Origin { get; }

    /// <summary>Adds the text of a <see cref="ZoneFile"/>, or one line of it, such as <c>www 60 A 192.0.2.1</c>. All of it or nothing.</summary>
    /// <exception cref="FormatException">The text is wrong, or as for a single record; the message starts with the line.</exception>
    public void Add(string zoneFile)
    {
        lock (_writing)
        {
            var added = new ZoneNodes(Origin);
            ZoneFile.Read(zoneFile, Origin, record =>
            {
                Check(_nodes, record);
                Put(added, record);
            });
            foreach (var record in added.Records)
            {
                Put(_nodes, record);
            }
        }
    }

    /// <summary>Adds a record. It replaces one with the same data, and an SOA or a CNAME replaces the name's last one.</summary>
    /// <exception cref="FormatException">It is outside of the zone, an SOA below the apex, a DNAME, or makes a name an alias and something else (RFC 2181 §10.1).</exception>
    public void Add(DnsRecord record)
    {
        lock (_writing)
        {
            Put(_nodes, record);
        }
    }

    /// <summary>Replaces all records at once: each answer is from the old zone or from the new one. After an error the old one stays.</summary>
    /// <exception cref="FormatException">As for <see cref="Add(DnsRecord)"/>.</exception>
    public void Replace(IEnumerable<DnsRecord> records) => Rebuild(add => records.ToList().ForEach(add));

    /// <summary>As the other overload, with the text of a <see cref="ZoneFile"/>.</summary>
    /// <exception cref="FormatException">The message starts with the line.</exception>
    public void Replace(string zoneFile) => Rebuild(add => ZoneFile.Read(zoneFile, Origin, add));

    /// <summary>Replaces all records at once by those of a file, which is read as by <see cref="ZoneFile.Load"/>.</summary>
    /// <exception cref="FormatException">The message starts with file and line. The old records stay.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be read.</exception>
    public void Load(string path) => Rebuild(add => ZoneFile.Read(ZoneSource.Open(path), Origin, add));

    /// <summary>Removes the record of that name, type and data; false when there is none, and for the SOA.</summary>
    public bool Remove(DnsRecord record)
    {
        lock (_writing)
        {
            var set = _nodes.Find(record.Name.Wire)?[record.Type] ?? [];
            var rest = record.Type == DnsType.SOA ? set : Without(set, record);
            _nodes.Set(record.Name, record.Type, rest);
            return rest.Length < set.Length;
        }
    }

    /// <summary>All records, in no order.</summary>
    public IEnumerator<DnsRecord> GetEnumerator() => _nodes.Records.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <inheritdoc/>
    public ValueTask<bool> HandleAsync(DnsExchange exchange, CancellationToken cancellationToken)
    {
        var nodes = _nodes;
        if (exchange.Class != DnsClass.IN || !nodes.Covers(exchange.Name))
        {
            return new(false);
        }

        Span<byte> buffer = stackalloc byte[WireName.MaxLength];
        scoped var name = exchange.Name;
        for (var aliases = 0; nodes.Covers(name) && Answer(nodes, exchange, name) is { } alias; aliases++)
        {
            if (aliases == MaxAliases)
            {
                exchange.Clear(DnsResponseCode.ServerFailure);
                break;
            }

            name = Lower(alias.Data, buffer);
        }

        return new(true);
    }

    /// <summary>Answers for one name; the alias that is to be followed, if it has one.</summary>
    private DnsRecord? Answer(ZoneNodes nodes, DnsExchange exchange, ReadOnlySpan<byte> name)
    {
        var encloser = name;
        ZoneNodes.Node? node;
        while ((node = nodes.Find(encloser)) is null)
        {
            encloser = WireName.Parent(encloser);
        }

        // The DS of a delegation is the parent's (RFC 4035 §3.1.4.1).
        var exists = encloser.Length == name.Length;
        if (Delegation(exists && exchange.Type == DnsType.DS ? node.Parent : node) is { } servers)
        {
            AddSet(exchange, DnsSection.Authority, servers[0].Name.Wire, servers);
            exchange.Flags |= AddAddresses(nodes, exchange, servers) ? 0 : DnsFlags.Truncated; // RFC 9471 §3.1
            return null;
        }

        exchange.Flags |= DnsFlags.Authoritative;
        node = exists ? node : Wildcard(nodes, encloser);
        if (node?[exchange.Type] is { } set)
        {
            _ = AddSet(exchange, DnsSection.Answer, name, set) && AddAddresses(nodes, exchange, set);
            return null;
        }

        if (node?[DnsType.CNAME] is { } alias)
        {
            return AddSet(exchange, DnsSection.Answer, name, alias) ? alias[0] : null;
        }

        var soa = nodes.Apex[DnsType.SOA]![0];
        exchange.Code = node is null ? DnsResponseCode.NameError : DnsResponseCode.NoError;
        exchange.Add(DnsSection.Authority, Origin.Wire, DnsType.SOA, Math.Min(soa.Ttl, BinaryPrimitives.ReadUInt32BigEndian(soa.Data[^4..])), soa.Data);
        return null;
    }

    /// <summary>The NS of the highest cut at or above a name.</summary>
    private static DnsRecord[]? Delegation(ZoneNodes.Node? node)
    {
        DnsRecord[]? servers = null;
        for (; node?.Parent is not null; node = node.Parent)
        {
            servers = node[DnsType.NS] ?? servers;
        }

        return servers;
    }

    private static ZoneNodes.Node? Wildcard(ZoneNodes nodes, ReadOnlySpan<byte> encloser)
    {
        Span<byte> name = stackalloc byte[encloser.Length + 2];
        "\u0001*"u8.CopyTo(name);
        encloser.CopyTo(name[2..]);
        return nodes.Find(name);
    }

    /// <summary>Of the hosts that a set names; false when they do not all fit.</summary>
    private static bool AddAddresses(ZoneNodes nodes, DnsExchange exchange, DnsRecord[] set)
    {
        var skip = set[0].Type switch { DnsType.NS => 0, DnsType.MX => 2, DnsType.SRV => 6, _ => -1 };
        Span<byte> buffer = stackalloc byte[skip < 0 ? 0 : WireName.MaxLength];
        for (var i = 0; skip >= 0 && i < set.Length; i++)
        {
            var host = Lower(set[i].Data[skip..], buffer);
            var first = 0;
            while (!WireName.AreEqual(set[first].Data[skip..], host))
            {
                first++;
            }

            if (first == i && nodes.Find(host) is { } node
                && !(AddSet(exchange, DnsSection.Additional, host, node[DnsType.A]) && AddSet(exchange, DnsSection.Additional, host, node[DnsType.AAAA])))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>From a random record on, and all with the lowest TTL among them (RFC 2181 §5.2).</summary>
    private static bool AddSet(DnsExchange exchange, DnsSection section, ReadOnlySpan<byte> owner, ReadOnlySpan<DnsRecord> set)
    {
        var start = set.Length > 1 ? exchange.Random.Next(set.Length) : 0;
        for (var i = 0; i < set.Length; i++)
        {
            if (!exchange.Add(section, owner, set[0].Type, set[0].Ttl, set[(start + i) % set.Length].Data))
            {
                return false;
            }
        }

        return true;
    }

    private static ReadOnlySpan<byte> Lower(ReadOnlySpan<byte> name, Span<byte> buffer)
    {
        name.CopyTo(buffer);
        WireName.ToLower(buffer[..name.Length]);
        return buffer[..name.Length];
    }

    private static DnsRecord[] Without(DnsRecord[] set, DnsRecord record) => Array.FindAll(set, other => !other.Data.SequenceEqual(record.Data));

    private ZoneNodes NewNodes()
    {
        var nodes = new ZoneNodes(Origin);
        Put(nodes, DnsRecord.Parse("@ SOA @ nobody.invalid. 1 1h 20m 1w 1m", Origin));
        return nodes;
    }

    private void Rebuild(Action<Action<DnsRecord>> read)
    {
        lock (_writing)
        {
            var nodes = NewNodes();
            read(record => Put(nodes, record));
            _nodes = nodes;
        }
    }

    /// <summary>Keeps sets sorted by their TTLs.</summary>
    private void Put(ZoneNodes nodes, DnsRecord record)
    {
        Check(nodes, record);
        var others = record.Type is DnsType.SOA or DnsType.CNAME ? [] : Without(nodes.Find(record.Name.Wire)?[record.Type] ?? [], record);
        nodes.Set(record.Name, record.Type, [.. others.Append(record).OrderBy(one => one.Ttl)]);
    }

    private void Check(ZoneNodes nodes, DnsRecord record)
    {
        var mistake = !nodes.Covers(record.Name.Wire) ? $"is outside of the zone {Origin}"
            : record.Type == DnsType.SOA && !record.Name.Equals(Origin) ? $"cannot have an SOA: only {Origin} has one"
            : record.Type == DnsType.DNAME ? "cannot have a DNAME, which zones do not follow: use a wildcard CNAME"
            : nodes.Find(record.Name.Wire)?[DnsType.Any] is { } other && (other[0].Type == DnsType.CNAME) != (record.Type == DnsType.CNAME) ? "cannot have a CNAME and other records"
            : null;
        if (mistake is not null)
        {
            throw new FormatException($"{record.Name} {mistake}");
        }
    }
}
