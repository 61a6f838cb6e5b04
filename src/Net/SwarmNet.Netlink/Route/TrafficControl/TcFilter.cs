using System.Diagnostics.CodeAnalysis;
using System.Net;
using static SwarmNet.Netlink.Route.RouteConstants;
using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>A filter: looks at packets, and sends them to a class or acts on them.</summary>
public abstract record TcFilter : TcObject
{
    /// <summary>ETH_P_ALL: frames of every protocol.</summary>
    public const ushort AllProtocols = 3;

    private protected TcFilter()
    {
    }

    /// <summary>A queueing discipline, a class, <see cref="TcHandle.ClsactIngress"/> or <see cref="TcHandle.ClsactEgress"/>.</summary>
    public required TcHandle Parent { get; init; }

    /// <summary>Filters are tried in rising order; those of one priority are of one kind and protocol. 0 = before the others.</summary>
    public ushort Priority { get; init; }

    /// <summary>Its number among those of its priority; 0 = the kernel chooses.</summary>
    public uint Handle { get; init; }

    /// <summary>EtherType of the frames that it sees: 0x0800 IPv4, 0x86dd IPv6.</summary>
    public ushort Protocol { get; init; } = AllProtocols;

    /// <summary>Its chain; packets start in chain 0.</summary>
    public uint Chain { get; init; }

    /// <summary>The class for the packets that match, or null.</summary>
    public TcHandle? Class { get; init; }

    /// <summary>What is done with the packets that match, in this order; at most 32. They have the counters of a filter.</summary>
    public ValueList<TcAction> Actions { get; init; }

    /// <summary>Reads an RTM_NEWTFILTER message; false when it is none, broken, or only the heading of a priority.</summary>
    public static bool TryParse(in NetlinkMessage message, [MaybeNullWhen(false)] out TcFilter filter)
    {
        filter = null;
        if (!TryOpen(message, RTM_NEWTFILTER, out tcmsg header, out string kind, out AttributePicker attributes))
        {
            return false;
        }

        if (!attributes.TryTake(TCA_OPTIONS, out NetlinkAttribute value) && header.tcm_handle == 0)
        {
            return false;
        }

        (int link, TcHandle parent) = (header.tcm_ifindex, TcHandle.Of(header.tcm_parent));
        var options = new AttributePicker(value.Nested);
        TcFilter? known = kind switch
        {
            "bpf" => BpfFilter.Read(link, parent, ref options),
            "u32" => U32Filter.Read(link, parent, ref options),
            "fw" => FwFilter.Read(link, parent, ref options),
            "matchall" => MatchAllFilter.Read(link, parent, ref options),
            _ => null,
        };
        attributes.Drop(TCA_STATS2); // a copy of what its first action says
        filter = (known is null || options.Malformed ? new OtherFilter(kind, ValueList.Create(value.Value)) { Link = link, Parent = parent } : known) with
        {
            Priority = (ushort)(header.tcm_info >> 16),
            Protocol = (ushort)IPAddress.NetworkToHostOrder((short)header.tcm_info),
            Handle = header.tcm_handle,
            Chain = attributes.Take<uint>(TCA_CHAIN) ?? 0,
            Other = attributes.Rest(),
        };
        return true;
    }

    internal override void WriteIdentity(NetlinkWriter writer)
    {
        uint info = ((uint)Priority << 16) | (ushort)IPAddress.HostToNetworkOrder((short)Protocol);
        writer.Append(new tcmsg { tcm_ifindex = Link, tcm_handle = Handle, tcm_parent = Parent.Value, tcm_info = info });
        writer.PutString(TCA_KIND, Kind);
        writer.PutUnlessZero(TCA_CHAIN, Chain);
    }

    private protected static TcHandle? TakeClass(ref AttributePicker options, ushort type) => options.Take<uint>(type) is > 0 and uint id ? TcHandle.Of(id) : null;

    // The other bits tell where it is now, and are refused when written.
    private protected static TcOffload TakeOffload(ref AttributePicker options, ushort type) =>
        (TcOffload)((options.Take<uint>(type) ?? 0) & (TCA_CLS_FLAGS_SKIP_HW | TCA_CLS_FLAGS_SKIP_SW));

    /// <summary>Each kind has numbers of its own for the same two things.</summary>
    private protected void WriteResult(NetlinkWriter writer, ushort classType, ushort actionsType)
    {
        writer.PutOptional(classType, Class?.Value);
        TcAction.WriteList(writer, actionsType, Actions);
    }
}
