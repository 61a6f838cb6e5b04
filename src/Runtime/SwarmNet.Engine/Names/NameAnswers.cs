using System.Buffers.Binary;
using SwarmNet.Dns;

namespace SwarmNet.Engine.Names;

/// <summary>
/// Answers for the names and subnets of some networks, whatever is asked of them: with no records where there are none. Allocates nothing once its lists have grown.
/// Not thread-safe.
/// </summary>
internal sealed class NameAnswers
{
    /// <summary>Short, since addresses follow tasks.</summary>
    public const uint TtlSeconds = 5;

    private readonly List<byte[]> _found = [];

    /// <summary>Two entries may say the same: of a service while it is updated, of an address that has moved.</summary>
    private readonly HashSet<(UInt128 Address, ushort Port)> _written = [];

    /// <summary>Whether the last answer had an address or a service.</summary>
    public bool HadRecords => _written.Count > 0;

    /// <summary>False for a name that is none of theirs.</summary>
    public bool TryAnswer(DnsExchange exchange, VisibleNetwork[] networks)
    {
        _found.Clear();
        _written.Clear();
        var type = exchange.Class == DnsClass.IN ? exchange.Type : 0;
        if (ReverseName.Parse(exchange.Name, stackalloc byte[16]) is { IsEmpty: false } address)
        {
            return TryAnswerReverse(exchange, networks, address, type);
        }

        var name = exchange.Name[..^1];
        if (Find(networks, name) is not null)
        {
            // ANY may be answered by one of the types that there are (RFC 8482 §4.1).
            _ = type is DnsType.A or DnsType.Any && AddAddresses(exchange, DnsType.A) || (type is DnsType.AAAA or DnsType.Any && AddAddresses(exchange, DnsType.AAAA));
            return true;
        }

        // _http._tcp.web says something of web (RFC 8552).
        var host = name;
        while (host is [_, (byte)'_', ..])
        {
            host = WireName.Parent(host);
        }

        var network = host.Length < name.Length ? Find(networks, host) : null;
        if (network is not null && type is DnsType.SRV or DnsType.Any)
        {
            AddServices(exchange, network, name[..^host.Length]);
        }

        return network is not null;
    }

    /// <summary>A name of the viewer's own project hides that of everybody else, even while it has no address.</summary>
    private VisibleNetwork? Find(VisibleNetwork[] networks, ReadOnlySpan<byte> name) =>
        Find(networks, name, isOwn: true) ?? Find(networks, name, isOwn: false);

    /// <summary>
    /// Looks up <c>a.b.c</c>: as it is in every network; then <c>a.b</c> in network <c>c</c>; then <c>a</c> in network <c>b.c</c>. One that knows the name without an
    /// address answers only where no other has one.
    /// </summary>
    private VisibleNetwork? Find(VisibleNetwork[] networks, ReadOnlySpan<byte> name, bool isOwn)
    {
        Span<byte> ends = stackalloc byte[WireName.MaxLength / 2];
        var labels = 0;
        for (var end = 0; end < name.Length;)
        {
            ends[labels++] = (byte)(end += name[end] + 1);
        }

        VisibleNetwork? knowing = null;
        while (labels-- > 0)
        {
            var host = name[..ends[labels]];
            var suffix = name[ends[labels]..];
            foreach (var network in networks)
            {
                if ((suffix.IsEmpty || suffix.SequenceEqual(network.Name))
                    && (isOwn ? network.FindOwnName(host, _found) : network.FindName(host, _found)))
                {
                    knowing = network;
                }

                if (_found.Count > 0)
                {
                    return network;
                }
            }
        }

        return knowing;
    }

    private bool TryAnswerReverse(DnsExchange exchange, VisibleNetwork[] networks, ReadOnlySpan<byte> address, DnsType type)
    {
        Span<byte> target = stackalloc byte[WireName.MaxLength];
        var isKnown = false;
        foreach (var network in networks)
        {
            isKnown |= network.FindAddress(address, _found);
            if (_found.Count > 0 && type is DnsType.PTR or DnsType.Any)
            {
                exchange.Add(DnsSection.Answer, exchange.Name, DnsType.PTR, TtlSeconds, target[..network.Qualify(_found[^1], target)]);
                break;
            }
        }

        return isKnown;
    }

    /// <summary>Whether there are any.</summary>
    private bool AddAddresses(DnsExchange exchange, DnsType type)
    {
        for (var i = 0; i < _found.Count; i++)
        {
            foreach (var address in new NameEntry(Draw(exchange, i), NameEntry.Address))
            {
                if (TypeOf(address) == type && IsNew(address, 0) && !exchange.Add(DnsSection.Answer, exchange.Name, type, TtlSeconds, address))
                {
                    return true;
                }
            }
        }

        return _written.Count > 0;
    }

    private void AddServices(DnsExchange exchange, VisibleNetwork network, ReadOnlySpan<byte> labels)
    {
        // Priority 0, weight 1, port, target.
        Span<byte> data = stackalloc byte[6 + WireName.MaxLength];
        var target = data[6..];
        data[3] = 1;
        var count = 0;
        for (var i = 0; i < _found.Count; i++)
        {
            var entry = Draw(exchange, i);
            if (ServicePorts.Find(entry, labels) is > 0 and var port && IsNew(NameEntry.First(entry, NameEntry.Address), port))
            {
                _found[count++] = entry;
                BinaryPrimitives.WriteUInt16BigEndian(data[4..], port);
                if (!exchange.Add(DnsSection.Answer, exchange.Name, DnsType.SRV, TtlSeconds, data[..(6 + network.Qualify(entry, target))]))
                {
                    return;
                }
            }
        }

        for (var i = 0; i < count; i++)
        {
            foreach (var address in new NameEntry(_found[i], NameEntry.Address))
            {
                _ = IsNew(address, 0) && exchange.Add(DnsSection.Additional, target[..network.Qualify(_found[i], target)], TypeOf(address), TtlSeconds, address);
            }
        }
    }

    /// <summary>One step of a Fisher-Yates shuffle.</summary>
    private byte[] Draw(DnsExchange exchange, int index)
    {
        var other = index + exchange.Random.Next(_found.Count - index);
        (_found[index], _found[other]) = (_found[other], _found[index]);
        return _found[index];
    }

    private bool IsNew(ReadOnlySpan<byte> address, ushort port) =>
        _written.Add((address.Length == 4 ? BinaryPrimitives.ReadUInt32BigEndian(address) : BinaryPrimitives.ReadUInt128BigEndian(address), port));

    private static DnsType TypeOf(ReadOnlySpan<byte> address) => address.Length == 4 ? DnsType.A : DnsType.AAAA;
}
