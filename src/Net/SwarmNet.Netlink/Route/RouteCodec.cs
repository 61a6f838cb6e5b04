using System.Net;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>A <see cref="RouteEntry"/> as the content of a message.</summary>
internal static class RouteCodec
{
    internal const RouteState AllStates = RouteState.Dead | RouteState.Offloaded | RouteState.LinkDown | RouteState.Trapped;

    private const int MaxHops = 1024;
    private const int MaxWeight = 256;

    // USER_HZ, in which rta_cacheinfo counts.
    private const int TicksPerSecond = 100;

    /// <summary>Null when it is broken.</summary>
    internal static RouteEntry? Read(in NetlinkMessage message)
    {
        var attributes = new AttributePicker(message.Attributes<rtmsg>());
        IPNetwork from = default;
        if (!message.TryReadHeader(out rtmsg header)
            || !AddressEncoding.TryMakeNetwork(header.rtm_family, attributes.TakeBytes(RTA_DST), header.rtm_dst_len, out IPNetwork destination)
            || (header.rtm_src_len != 0 && !AddressEncoding.TryMakeNetwork(header.rtm_family, attributes.TakeBytes(RTA_SRC), header.rtm_src_len, out from)))
        {
            return null;
        }

        attributes.Drop(RTA_PAD);
        var metrics = new AttributePicker(attributes.TakeNested(RTA_METRICS));
        int expires = attributes.Take<rta_cacheinfo>(RTA_CACHEINFO)?.rta_expires ?? 0;
        var route = new RouteEntry
        {
            Destination = destination,
            From = header.rtm_src_len == 0 ? null : from,
            Tos = header.rtm_tos,
            Gateway = TakeGateway(ref attributes),
            Link = attributes.Take<int>(RTA_OIF) ?? 0,
            Hops = TakeHops(ref attributes),
            NextHopId = attributes.Take<uint>(RTA_NH_ID) ?? 0,
            Source = attributes.TakeAddress(RTA_PREFSRC),
            Table = attributes.Take<uint>(RTA_TABLE) ?? header.rtm_table,
            Priority = attributes.Take<uint>(RTA_PRIORITY) ?? 0,
            Protocol = header.rtm_protocol,
            Scope = header.rtm_scope,
            Type = header.rtm_type,
            OnLink = (header.rtm_flags & RTNH_F_ONLINK) != 0,
            Metrics = attributes.TakeBytes(RTA_METRICS).IsEmpty ? null : RouteMetrics.Read(ref metrics),
            Preference = attributes.Take<byte>(RTA_PREF) ?? 0,

            // Below 0 it has ended and waits to be collected.
            ExpiresSeconds = attributes.Take<uint>(RTA_EXPIRES) ?? (expires == 0 ? null : (uint)((Math.Max(expires, 0L) + TicksPerSecond - 1) / TicksPerSecond)),
            State = (RouteState)header.rtm_flags & AllStates,
            Other = attributes.Rest(),
        };
        return attributes.Malformed || metrics.Malformed ? null : route;
    }

    internal static void Write(NetlinkWriter writer, RouteEntry route, bool delete)
    {
        byte family = AddressEncoding.FamilyOf(route.Destination.BaseAddress);
        Check(route, family);
        bool hasOwnHops = route.NextHopId == 0;
        writer.Append(new rtmsg
        {
            rtm_family = family,
            rtm_dst_len = (byte)route.Destination.PrefixLength,
            rtm_src_len = (byte)(route.From?.PrefixLength ?? 0),
            rtm_tos = route.Tos,
            rtm_table = route.Table <= byte.MaxValue ? (byte)route.Table : RT_TABLE_UNSPEC,
            rtm_protocol = route.Protocol,
            rtm_scope = route.Scope ?? (delete ? RT_SCOPE_NOWHERE : UsualScope(route, family)),

            // A route is listed as blackhole while its nexthop object is one, and would not be found as such.
            rtm_type = delete && !hasOwnHops ? RTN_UNSPEC : route.Type,
            rtm_flags = route.OnLink && hasOwnHops ? RTNH_F_ONLINK : 0,
        });
        writer.PutNetwork(RTA_DST, route.Destination);
        writer.PutNetwork(RTA_SRC, route.From);
        PutGateway(writer, family, hasOwnHops ? route.Gateway : null);
        writer.PutOptional(RTA_PREFSRC, route.Source);
        writer.PutUnlessZero(RTA_OIF, hasOwnHops ? (uint)route.Link : 0);
        PutHops(writer, family, hasOwnHops ? route.Hops : default);
        writer.PutUnlessZero(RTA_NH_ID, route.NextHopId);
        writer.PutUnlessZero(RTA_PRIORITY, route.Priority);
        writer.PutUnlessZero(RTA_TABLE, route.Table > byte.MaxValue ? route.Table : 0);
        route.Metrics?.Write(writer);
        writer.PutOptional<byte>(RTA_PREF, route.Preference == 0 ? null : route.Preference);
        writer.PutOptional(RTA_EXPIRES, route.ExpiresSeconds);
        foreach (RawAttribute other in route.Other.Span)
        {
            if (hasOwnHops || other.Type is not (RTA_ENCAP or RTA_ENCAP_TYPE))
            {
                writer.PutRaw(other);
            }
        }
    }

    // The kernel would take all of these, and make another route of them without a word.
    private static void Check(RouteEntry route, byte family)
    {
        string? fault = route switch
        {
            { From: not null } when family == AF_INET => "has a network that packets come from, which only IPv6 routes have: use a rule",
            { ExpiresSeconds: not null } or { Preference: not 0 } when family == AF_INET => "has an end or a preference, which only IPv6 routes have",
            _ when !AddressEncoding.IsOf(family, route.Source) || !AddressEncoding.IsOf(family, route.From?.BaseAddress) => "has a source of the other address family",
            { Hops.Count: > MaxHops } => $"has {route.Hops.Count} next hops: at most {MaxHops}",
            { Hops.Count: > 0 } and ({ Gateway: not null } or { Link: not 0 }) => "has several next hops and a gateway or link besides: make that one of them",
            _ => null,
        };
        if (fault is not null)
        {
            throw new ArgumentException($"The route to {route.Destination} {fault}.", nameof(route));
        }
    }

    private static byte UsualScope(RouteEntry route, byte family) => family == AF_INET6 ? RT_SCOPE_UNIVERSE : route switch
    {
        { Type: RTN_LOCAL } => RT_SCOPE_HOST,
        { Type: RTN_BROADCAST or RTN_ANYCAST or RTN_MULTICAST } or { Type: RTN_UNICAST, Gateway: null, Hops.Count: 0, NextHopId: 0 } => RT_SCOPE_LINK,
        _ => RT_SCOPE_UNIVERSE,
    };

    // A gateway of another family than the route's is a struct rtvia: u16 family, then the address.
    private static IPAddress? TakeGateway(ref AttributePicker attributes)
    {
        if (!attributes.TryTake(RTA_VIA, out NetlinkAttribute via))
        {
            return attributes.TakeAddress(RTA_GATEWAY);
        }

        IPAddress? gateway = via.Value.Length > sizeof(ushort) ? AddressEncoding.ReadAddress(via.Value[sizeof(ushort)..]) : null;
        attributes.Malformed |= gateway is null;
        return gateway;
    }

    private static void PutGateway(NetlinkWriter writer, byte family, IPAddress? gateway)
    {
        if (AddressEncoding.IsOf(family, gateway))
        {
            writer.PutOptional(RTA_GATEWAY, gateway);
            return;
        }

        if (family == AF_INET6)
        {
            throw new ArgumentException($"The gateway of an IPv6 route is an IPv6 address, not {gateway}.");
        }

        Span<byte> via = writer.PutSpan(RTA_VIA, sizeof(ushort) + 16);
        MemoryMarshal.Write(via, (ushort)AF_INET6);
        gateway!.TryWriteBytes(via[sizeof(ushort)..], out _);
    }

    // Each hop is a struct rtnexthop and then attributes.
    private static ValueList<RouteHop> TakeHops(ref AttributePicker route)
    {
        List<RouteHop>? hops = null;
        for (ReadOnlySpan<byte> bytes = route.TakeBytes(RTA_MULTIPATH); !bytes.IsEmpty;)
        {
            if (!MemoryMarshal.TryRead(bytes, out rtnexthop hop) || hop.rtnh_len < Unsafe.SizeOf<rtnexthop>() || hop.rtnh_len > bytes.Length)
            {
                route.Malformed = true;
                break;
            }

            var attributes = new AttributePicker(new(bytes[Unsafe.SizeOf<rtnexthop>()..hop.rtnh_len]));
            (hops ??= []).Add(new RouteHop(TakeGateway(ref attributes), hop.rtnh_ifindex, hop.rtnh_hops + 1)
            {
                OnLink = (hop.rtnh_flags & RTNH_F_ONLINK) != 0,
                State = (RouteState)hop.rtnh_flags & AllStates,
                Other = attributes.Rest(),
            });
            route.Malformed |= attributes.Malformed;
            bytes = bytes[Math.Min(NetlinkConstants.Align(hop.rtnh_len), bytes.Length)..];
        }

        return hops is null ? default : new ValueList<RouteHop>([.. hops]);
    }

    private static void PutHops(NetlinkWriter writer, byte family, ValueList<RouteHop> hops)
    {
        if (hops.Count == 0)
        {
            return;
        }

        int list = writer.BeginNested(RTA_MULTIPATH, setNestedFlag: false);
        foreach (RouteHop hop in hops.Span)
        {
            if (hop.Weight is < 1 or > MaxWeight)
            {
                throw new ArgumentException($"The weight of a next hop is from 1 to {MaxWeight}, not {hop.Weight}.");
            }

            // It starts with its length, as a nest does.
            int start = writer.Length;
            writer.Append(new rtnexthop { rtnh_flags = (byte)(hop.OnLink ? RTNH_F_ONLINK : 0), rtnh_hops = (byte)(hop.Weight - 1), rtnh_ifindex = hop.Link });
            PutGateway(writer, family, hop.Gateway);
            writer.PutRaw(hop.Other);
            writer.EndNested(start);
        }

        writer.EndNested(list);
    }
}
