using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>Matches every packet (tc-matchall(8)). The kernel does not change one: remove it and add another.</summary>
public sealed record MatchAllFilter : TcFilter
{
    private readonly Observed<ulong> _hits;

    /// <summary>Where it runs.</summary>
    public TcOffload Offload { get; init; }

    /// <summary>As listed: the packets that it saw; not compared.</summary>
    public ulong Hits { get => _hits.Value; private init => _hits = new(value); }

    /// <inheritdoc/>
    public override string Kind => "matchall";

    internal static MatchAllFilter Read(int link, TcHandle parent, ref AttributePicker options)
    {
        options.Drop(TCA_MATCHALL_PAD);
        return new MatchAllFilter
        {
            Link = link,
            Parent = parent,
            Offload = TakeOffload(ref options, TCA_MATCHALL_FLAGS),
            Hits = options.Take<ulong>(TCA_MATCHALL_PCNT) ?? 0,
            Class = TakeClass(ref options, TCA_MATCHALL_CLASSID),
            Actions = TcAction.TakeList(ref options, TCA_MATCHALL_ACT),
            OtherOptions = options.Rest(),
        };
    }

    private protected override void WriteOptions(NetlinkWriter writer)
    {
        writer.PutUnlessZero(TCA_MATCHALL_FLAGS, (uint)Offload);
        WriteResult(writer, TCA_MATCHALL_CLASSID, TCA_MATCHALL_ACT);
    }
}
