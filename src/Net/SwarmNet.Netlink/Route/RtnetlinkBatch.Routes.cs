using SwarmNet.Linux;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

// Routes, next hops, rules. A value that cannot be written is an ArgumentException and leaves the batch as it was.
public sealed partial class RtnetlinkBatch
{
    /// <summary>Adds a route. EEXIST when there is one for that destination, table and priority.</summary>
    public RtnetlinkBatch AddRoute(RouteEntry route) => SetRoute(NetlinkFlags.Exclusive, "add route", route);

    /// <summary>
    /// Adds a route behind those with the same destination, table and priority; IPv6 routes with gateways become one with several next hops. EEXIST when
    /// there is the same one.
    /// </summary>
    public RtnetlinkBatch AppendRoute(RouteEntry route) => SetRoute(NetlinkFlags.Append, "append route", route);

    /// <summary>Adds a route, or replaces the one with the same destination, table and priority.</summary>
    public RtnetlinkBatch ReplaceRoute(RouteEntry route) => SetRoute(NetlinkFlags.Replace, "replace route", route);

    /// <summary>Removes the first route that has all that <paramref name="route"/> says.</summary>
    public RtnetlinkBatch DeleteRoute(RouteEntry route, bool ignoreMissing = false)
    {
        Request(RTM_DELROUTE, NetlinkFlags.None, "delete route", null, route, static (w, r) => RouteCodec.Write(w, r, delete: true), ignoreMissing ? Errno.ESRCH : Errno.None);
        return this;
    }

    /// <summary>Adds a next hop or a group. EEXIST when the number is taken.</summary>
    public RtnetlinkBatch AddNextHop(NextHopEntry nextHop) => SetNextHop(NetlinkFlags.Exclusive, "add next hop", nextHop);

    /// <summary>Adds a next hop or a group, or replaces the one with that number, for all routes and groups that use it.</summary>
    public RtnetlinkBatch ReplaceNextHop(NextHopEntry nextHop) => SetNextHop(NetlinkFlags.Replace, "replace next hop", nextHop);

    /// <summary>Removes a next hop or a group, and the routes that use it.</summary>
    public RtnetlinkBatch DeleteNextHop(uint id, bool ignoreMissing = false)
    {
        Begin(RTM_DELNEXTHOP, NetlinkFlags.None, "delete next hop", null, ignoreMissing ? Errno.ENOENT : Errno.None);
        Append(default(nhmsg));
        Put(NHA_ID, id);
        EndMessage();
        return this;
    }

    /// <summary>Adds a rule. EEXIST when there is the same one.</summary>
    public RtnetlinkBatch AddRule(RuleEntry rule) => WriteRule(RTM_NEWRULE, NetlinkFlags.Create | NetlinkFlags.Exclusive, "add rule", rule, Errno.None);

    /// <summary>Adds a rule, or leaves it when it is there. The kernel takes one that differs only in <see cref="RuleEntry.IsInverted"/> for the same.</summary>
    /// <remarks>Without a priority it gets 32765, just before the main table: the kernel would choose another one each time.</remarks>
    public RtnetlinkBatch EnsureRule(RuleEntry rule) => WriteRule(
        RTM_NEWRULE, NetlinkFlags.Create | NetlinkFlags.Exclusive, "add rule", rule.HasPriority ? rule : rule with { Priority = 32_765 },
        Errno.EEXIST);

    /// <summary>Removes the first rule that has all that <paramref name="rule"/> says, also when it has more.</summary>
    public RtnetlinkBatch DeleteRule(RuleEntry rule, bool ignoreMissing = false) =>
        WriteRule(RTM_DELRULE, NetlinkFlags.None, "delete rule", rule, ignoreMissing ? Errno.ENOENT : Errno.None);

    private RtnetlinkBatch SetRoute(NetlinkFlags flags, string operation, RouteEntry route)
    {
        Request(RTM_NEWROUTE, NetlinkFlags.Create | flags, operation, null, route, static (writer, route) => RouteCodec.Write(writer, route, delete: false));
        return this;
    }

    private RtnetlinkBatch SetNextHop(NetlinkFlags flags, string operation, NextHopEntry nextHop)
    {
        Request(RTM_NEWNEXTHOP, NetlinkFlags.Create | flags, operation, null, nextHop, NextHopCodec.Write);
        return this;
    }

    private RtnetlinkBatch WriteRule(ushort type, NetlinkFlags flags, string operation, RuleEntry rule, Errno tolerated)
    {
        Request(type, flags, operation, null, rule, RuleCodec.Write, tolerated);
        return this;
    }
}
