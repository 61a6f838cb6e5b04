using System.Diagnostics.CodeAnalysis;
using static SwarmNet.Netlink.Route.RouteConstants;
using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>A class: a share of a queueing discipline, to which filters send packets.</summary>
public abstract record TcClass : TcObject
{
    private readonly Observed<TcStatistics> _statistics;

    private protected TcClass()
    {
    }

    /// <summary>Its name; the major number is that of its queueing discipline.</summary>
    public required TcHandle Handle { get; init; }

    /// <summary>The class above it, or <see cref="TcHandle.Root"/>.</summary>
    public TcHandle Parent { get; init; } = TcHandle.Root;

    /// <summary>As listed; not compared.</summary>
    public TcStatistics Statistics { get => _statistics.Value; private init => _statistics = new(value); }

    /// <summary>Reads an RTM_NEWTCLASS message; false when it is none or broken.</summary>
    public static bool TryParse(in NetlinkMessage message, [MaybeNullWhen(false)] out TcClass entry)
    {
        entry = null;
        if (!TryOpen(message, RTM_NEWTCLASS, out tcmsg header, out string kind, out AttributePicker attributes))
        {
            return false;
        }

        TcHandle handle = TcHandle.Of(header.tcm_handle);
        ReadOnlySpan<byte> options = attributes.TakeBytes(TCA_OPTIONS);
        TcClass? known = kind == "htb" ? HtbClass.Read(header.tcm_ifindex, handle, options) : null;
        entry = (known ?? new OtherClass(kind, ValueList.Create(options)) { Link = header.tcm_ifindex, Handle = handle }) with
        {
            Parent = TcHandle.Of(header.tcm_parent),
            Statistics = TcStatistics.Read(attributes.TakeNested(TCA_STATS2)),
            Other = attributes.Rest(),
        };
        return true;
    }

    internal override void WriteIdentity(NetlinkWriter writer)
    {
        writer.Append(new tcmsg { tcm_ifindex = Link, tcm_handle = Handle.Value, tcm_parent = Parent.Value });
        writer.PutString(TCA_KIND, Kind);
    }
}
