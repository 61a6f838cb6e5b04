using System.Buffers.Binary;
using System.Collections;

namespace SwarmNet.Dns;

/// <summary>
/// Answers with authority for the names at and below its origin (RFC 1034 §4.3.2): aliases, DNAME (RFC 6672), wildcards (RFC 4592),
/// delegations, negative answers (RFC 2308, RFC 8020). Other names are left to the next handler. May be changed from any thread while it
/// serves; answering takes no lock and allocates nothing. DNSSEC's records are data like any other: the zone signs nothing, and adds no
/// signatures or proofs to its answers.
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
        _nodes = WithSoa(new ZoneNodes(origin));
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
                ZoneRules.CheckSingle(added, record);
                Put(added, record);
            });
            foreach (var record in added.Records)
            {
                Put(_nodes, record);
            }
        }
    }

    /// <summary>Adds a record. It replaces one with the same data, and an SOA, a CNAME or a DNAME replaces the name's last one.</summary>
    /// <exception cref="FormatException">
    /// It is outside of the zone, an SOA below the apex, or makes a name an alias and something else (RFC 2181 §10.1).
    /// </exception>
    public void Add(DnsRecord record)
    {
        lock (_writing)
        {
            Put(_nodes, record);
        }
    }

    /// <summary>Replaces all records at once: each answer is from the old zone or from the new one. After an error the old one stays.</summary>
    /// <exception cref="FormatException">As for <see cref="Add(DnsRecord)"/>.</exception>
    public void Replace(IEnumerable<DnsRecord> records) => Rebuild(nodes => records.ToList().ForEach(record => Put(nodes, record)));

    /// <summary>As <see cref="Load"/>, with the text of a <see cref="ZoneFile"/>. To empty the zone, use the other overload.</summary>
    /// <exception cref="FormatException">The message starts with the line, where one is at fault.</exception>
    public void Replace(string zoneFile) => Rebuild("the zone's text", add => ZoneFile.Read(zoneFile, Origin, add));

    /// <summary>
    /// Replaces all records at once by those of a file, which is read as by <see cref="ZoneFile.Load"/>. It must have records, and at most
    /// one SOA, CNAME or DNAME for a name. If it has an SOA, it also needs NS records, and the addresses of those servers that are in the
    /// zone.
    /// </summary>
    /// <exception cref="FormatException">
    /// The message starts with the file, and the line where one is at fault. The old records stay.
    /// </exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be read.</exception>
    public void Load(string path) => Rebuild(path, add => ZoneFile.Read(ZoneSource.Open(path), Origin, add));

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
        for (var aliases = 0; nodes.Covers(name) && Answer(nodes, exchange, name, buffer) is > 0 and var length; aliases++)
        {
            if (aliases == MaxAliases)
            {
                exchange.Clear(DnsResponseCode.ServerFailure);
                break;
            }

            name = buffer[..length];
        }

        return new(true);
    }

    /// <summary>
    /// Answers for one name. If an alias is to be followed, writes its target to <paramref name="next"/> and returns its length.
    /// </summary>
    private int Answer(ZoneNodes nodes, DnsExchange exchange, ReadOnlySpan<byte> name, Span<byte> next)
    {
        var (cut, node) = nodes.Lookup(name, exchange.Type);
        if (cut is [{ Type: DnsType.NS }, ..])
        {
            AddSet(exchange, DnsSection.Authority, cut[0].Name.Wire, cut);
            exchange.Flags |= AddAddresses(nodes, exchange, cut) ? 0 : DnsFlags.Truncated; // RFC 9471 §3.1
            return 0;
        }

        exchange.Flags |= DnsFlags.Authoritative;
        if (cut is not null)
        {
            return exchange.Add(cut[0]) ? Redirect(exchange, name, cut[0], next) : 0;
        }

        if (node?[exchange.Type] is { } set)
        {
            _ = AddSet(exchange, DnsSection.Answer, name, set) && AddAddresses(nodes, exchange, set);
            return 0;
        }

        if (node?[DnsType.CNAME] is { } alias)
        {
            return AddSet(exchange, DnsSection.Answer, name, alias) ? Lower(alias[0].Data, next).Length : 0;
        }

        var soa = nodes.Apex[DnsType.SOA]![0];
        exchange.Code = node is null ? DnsResponseCode.NameError : DnsResponseCode.NoError;
        exchange.Add(DnsSection.Authority, Origin.Wire, DnsType.SOA, Math.Min(soa.Ttl, BinaryPrimitives.ReadUInt32BigEndian(soa.Data[^4..])), soa.Data);
        return 0;
    }

    /// <summary>Adds the CNAME that a DNAME stands for (RFC 6672 §3.1), and returns as <see cref="Answer"/> does.</summary>
    private static int Redirect(DnsExchange exchange, ReadOnlySpan<byte> name, DnsRecord dname, Span<byte> next)
    {
        var prefix = name[..^dname.Name.Wire.Length];
        if (prefix.Length + dname.Data.Length > WireName.MaxLength)
        {
            exchange.Code = DnsResponseCode.NameExists;
            return 0;
        }

        Span<byte> target = stackalloc byte[prefix.Length + dname.Data.Length];
        prefix.CopyTo(target);
        dname.Data.CopyTo(target[prefix.Length..]);
        return exchange.Add(DnsSection.Answer, name, DnsType.CNAME, dname.Ttl, target)
            && exchange.Type is not (DnsType.CNAME or DnsType.Any)
            ? Lower(target, next).Length
            : 0;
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

    private ZoneNodes WithSoa(ZoneNodes nodes)
    {
        if (nodes.Apex[DnsType.SOA] is null)
        {
            Put(nodes, DnsRecord.Parse("@ 300 SOA @ nobody.invalid. 1 1h 20m 1w 1m", Origin));
        }

        return nodes;
    }

    private void Rebuild(Action<ZoneNodes> fill)
    {
        lock (_writing)
        {
            var nodes = new ZoneNodes(Origin);
            fill(nodes);
            _nodes = WithSoa(nodes);
        }
    }

    private void Rebuild(string name, Action<Action<DnsRecord>> read) => Rebuild(nodes =>
    {
        read(record =>
        {
            ZoneRules.CheckRecord(record, Origin);
            ZoneRules.CheckSingle(nodes, record);
            Put(nodes, record);
        });
        ZoneRules.CheckWhole(nodes, name);
    });

    /// <summary>Keeps sets sorted by their TTLs.</summary>
    private void Put(ZoneNodes nodes, DnsRecord record)
    {
        Check(nodes, record);
        var others = ZoneRules.IsSingle(record.Type) ? [] : Without(nodes.Find(record.Name.Wire)?[record.Type] ?? [], record);
        nodes.Set(record.Name, record.Type, [.. others.Append(record).OrderBy(one => one.Ttl)]);
    }

    private void Check(ZoneNodes nodes, DnsRecord record)
    {
        var mistake = !nodes.Covers(record.Name.Wire) ? $"is outside of the zone {Origin}"
            : record.Type == DnsType.SOA && !record.Name.Equals(Origin) ? $"cannot have an SOA: only {Origin} has one"
            : (record.Type == DnsType.CNAME && record.Name.Equals(Origin))
                || nodes.Find(record.Name.Wire)?.Sets.Any(other => ZoneRules.Conflict(other[0].Type, record.Type)) == true
                ? "cannot have a CNAME and other records"
            : null;
        if (mistake is not null)
        {
            throw new FormatException($"{record.Name} {mistake}");
        }
    }
}
