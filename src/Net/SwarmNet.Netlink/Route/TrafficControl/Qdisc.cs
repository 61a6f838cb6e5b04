using System.Diagnostics.CodeAnalysis;
using static SwarmNet.Netlink.Route.RouteConstants;
using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>A queueing discipline: decides which packet a link sends next, and when.</summary>
public abstract record Qdisc : TcObject
{
    private readonly Observed<TcStatistics> _statistics;

    private protected Qdisc()
    {
    }

    /// <summary>Its name, with minor 0; the default lets the kernel choose. The kernel's own are listed with the default.</summary>
    public TcHandle Handle { get; init; }

    /// <summary><see cref="TcHandle.Root"/>, or the class whose packets it queues.</summary>
    public TcHandle Parent { get; init; } = TcHandle.Root;

    /// <summary>As listed; not compared.</summary>
    public TcStatistics Statistics { get => _statistics.Value; private init => _statistics = new(value); }

    /// <summary>Reads an RTM_NEWQDISC message; false when it is none or broken.</summary>
    public static bool TryParse(in NetlinkMessage message, [MaybeNullWhen(false)] out Qdisc qdisc)
    {
        qdisc = null;
        if (!TryOpen(message, RTM_NEWQDISC, out tcmsg header, out string kind, out AttributePicker attributes))
        {
            return false;
        }

        int link = header.tcm_ifindex;
        ReadOnlySpan<byte> options = attributes.TakeBytes(TCA_OPTIONS);
        Qdisc? known = kind switch
        {
            "clsact" when options.IsEmpty => new ClsactQdisc { Link = link },
            "ingress" when options.IsEmpty => new IngressQdisc { Link = link },
            "htb" => HtbQdisc.Read(link, options),
            "tbf" => TbfQdisc.Read(link, options),
            "fq_codel" => FqCodelQdisc.Read(link, options),
            "netem" => NetemQdisc.Read(link, options),
            _ => null,
        };
        qdisc = (known ?? new OtherQdisc(kind, ValueList.Create(options)) { Link = link }) with
        {
            Handle = TcHandle.Of(header.tcm_handle),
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
