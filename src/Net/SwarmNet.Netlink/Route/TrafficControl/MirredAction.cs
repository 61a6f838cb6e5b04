using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>Hands the packet or a copy to another link (tc-mirred(8)), for example to an <see cref="IfbSpec"/> that shapes it.</summary>
/// <param name="Link">Interface index.</param>
/// <param name="Mode">Packet or copy, sent or received.</param>
public sealed record MirredAction(int Link, MirredMode Mode = MirredMode.EgressRedirect) : TcAction
{
    /// <summary>What becomes of the packet here; null = stolen by a redirection, piped on after a copy.</summary>
    public TcVerdict? Verdict { get; init; }

    /// <inheritdoc/>
    public override string Kind => "mirred";

    internal static MirredAction? Read(ref AttributePicker options)
    {
        options.Drop(TCA_MIRRED_TM, TCA_MIRRED_PAD);
        if (options.Take<tc_mirred>(TCA_MIRRED_PARMS) is not { } parameters)
        {
            return null;
        }

        (MirredMode mode, TcVerdict verdict) = ((MirredMode)parameters.eaction, (TcVerdict)parameters.action);
        return new MirredAction((int)parameters.ifindex, mode) { Verdict = verdict == UsualVerdict(mode) ? null : verdict, OtherOptions = options.Rest() };
    }

    private protected override void WriteOptions(NetlinkWriter writer) =>
        writer.PutValue(TCA_MIRRED_PARMS, new tc_mirred { action = (int)(Verdict ?? UsualVerdict(Mode)), eaction = (int)Mode, ifindex = (uint)Link });

    private static TcVerdict UsualVerdict(MirredMode mode) => mode is MirredMode.EgressMirror or MirredMode.IngressMirror ? TcVerdict.Pipe : TcVerdict.Stolen;
}
