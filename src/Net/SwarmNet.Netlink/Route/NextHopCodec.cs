using System.Net;
using System.Runtime.InteropServices;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>A <see cref="NextHopEntry"/> as the content of a message.</summary>
internal static class NextHopCodec
{
    private const int MaxMembers = 8000;

    // Linux 6.12: by this flag the kernel says that the byte behind a weight is its high byte. Earlier ones have left there whatever was in memory.
    private const ushort NHA_OP_FLAGS = 14;
    private const uint NHA_OP_FLAG_RESP_GRP_RESVD_0 = 1u << 31;

    /// <summary>Null when it is broken.</summary>
    internal static NextHopEntry? Read(in NetlinkMessage message)
    {
        var attributes = new AttributePicker(message.Attributes<nhmsg>());
        if (!message.TryReadHeader(out nhmsg header) || attributes.Take<uint>(NHA_ID) is not { } id)
        {
            return null;
        }

        bool hasWideWeights = ((attributes.Take<uint>(NHA_OP_FLAGS) ?? 0) & NHA_OP_FLAG_RESP_GRP_RESVD_0) != 0;
        ReadOnlySpan<nexthop_grp> listed = MemoryMarshal.Cast<byte, nexthop_grp>(attributes.TakeBytes(NHA_GROUP));
        var members = new NextHopMember[listed.Length];
        for (int i = 0; i < members.Length; i++)
        {
            members[i] = new NextHopMember(listed[i].id, (hasWideWeights ? listed[i].resvd1 << 8 : 0) + listed[i].weight + 1);
        }

        if (attributes.Peek(NHA_GROUP_TYPE).UInt16 <= NEXTHOP_GRP_TYPE_RES)
        {
            attributes.Drop(NHA_GROUP_TYPE);
        }

        var resilience = new AttributePicker(attributes.TakeNested(NHA_RES_GROUP));
        IPAddress? gateway = attributes.TakeAddress(NHA_GATEWAY);
        var entry = new NextHopEntry
        {
            Id = id,
            Gateway = gateway,
            Link = attributes.Take<int>(NHA_OIF) ?? 0,
            IsIPv6WithoutGateway = header.nh_family == AF_INET6 && gateway is null,
            OnLink = (header.nh_flags & RTNH_F_ONLINK) != 0,
            IsBlackhole = attributes.TakeFlag(NHA_BLACKHOLE),
            IsFdb = attributes.TakeFlag(NHA_FDB),
            Group = new ValueList<NextHopMember>(members),
            Resilience = resilience.Take<ushort>(NHA_RES_GROUP_BUCKETS) is { } buckets
                ? new NextHopResilience(buckets, resilience.Take<uint>(NHA_RES_GROUP_IDLE_TIMER) ?? 0, resilience.Take<uint>(NHA_RES_GROUP_UNBALANCED_TIMER) ?? 0)
                : null,
            Protocol = header.nh_protocol,
            State = (RouteState)header.nh_flags & RouteCodec.AllStates,
            Other = attributes.Rest(),
        };
        return attributes.Malformed || resilience.Malformed ? null : entry;
    }

    internal static void Write(NetlinkWriter writer, NextHopEntry entry)
    {
        ArgumentOutOfRangeException.ThrowIfZero(entry.Id); // the kernel would choose one, and not say which
        ArgumentOutOfRangeException.ThrowIfGreaterThan(entry.Group.Count, MaxMembers);
        if (entry is { Resilience: not null, Group.Count: 0 } or { IsIPv6WithoutGateway: true, Gateway: not null })
        {
            throw new ArgumentException($"Next hop {entry.Id} is resilient and no group, or has a gateway and says that it has none.", nameof(entry));
        }

        writer.Append(new nhmsg
        {
            nh_family = entry.Gateway is { } gateway ? AddressEncoding.FamilyOf(gateway)
                : entry.IsIPv6WithoutGateway ? AF_INET6
                : entry.Group.Count > 0 ? AF_UNSPEC : AF_INET,
            nh_protocol = entry.Protocol,
            nh_flags = entry.OnLink ? RTNH_F_ONLINK : 0,
        });
        writer.Put(NHA_ID, entry.Id);
        writer.PutOptional(NHA_GATEWAY, entry.Gateway);
        writer.PutUnlessZero(NHA_OIF, (uint)entry.Link);
        writer.PutFlag(NHA_BLACKHOLE, entry.IsBlackhole);
        writer.PutFlag(NHA_FDB, entry.IsFdb);
        if (entry.Group.Count > 0)
        {
            WriteGroup(writer, entry.Group.Span, entry.Resilience);
        }

        foreach (RawAttribute other in entry.Other.Span)
        {
            // The kernel lists this nest without the flag that it demands.
            writer.PutRaw(other.Type == NHA_ENCAP ? other with { IsNested = true } : other);
        }
    }

    private static void WriteGroup(NetlinkWriter writer, ReadOnlySpan<NextHopMember> members, NextHopResilience? resilience)
    {
        int group = writer.BeginNested(NHA_GROUP, setNestedFlag: false);
        foreach ((uint id, int weight) in members)
        {
            if (weight is < 1 or > ushort.MaxValue)
            {
                throw new ArgumentException($"The weight of next hop {id} in a group is from 1 to {ushort.MaxValue}, not {weight}.");
            }

            writer.Append(new nexthop_grp { id = id, weight = (byte)(weight - 1), resvd1 = (byte)((weight - 1) >> 8) });
        }

        writer.EndNested(group);
        if (resilience is var (buckets, idle, unbalanced))
        {
            writer.Put(NHA_GROUP_TYPE, NEXTHOP_GRP_TYPE_RES);
            int nest = writer.BeginNested(NHA_RES_GROUP);
            writer.Put(NHA_RES_GROUP_BUCKETS, buckets);
            writer.Put(NHA_RES_GROUP_IDLE_TIMER, idle);
            writer.Put(NHA_RES_GROUP_UNBALANCED_TIMER, unbalanced);
            writer.EndNested(nest);
        }
    }
}
