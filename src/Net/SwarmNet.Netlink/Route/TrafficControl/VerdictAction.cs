using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>Gives a verdict, and counts (tc-gact(8)).</summary>
/// <param name="Verdict">What becomes of the packet.</param>
public sealed record VerdictAction(TcVerdict Verdict) : TcAction
{
    /// <inheritdoc/>
    public override string Kind => "gact";

    internal static VerdictAction? Read(ref AttributePicker options)
    {
        options.Drop(TCA_GACT_TM, TCA_GACT_PAD);
        return options.Take<tc_gact>(TCA_GACT_PARMS) is { } parameters ? new VerdictAction((TcVerdict)parameters.action) { OtherOptions = options.Rest() } : null;
    }

    private protected override void WriteOptions(NetlinkWriter writer) => writer.PutValue(TCA_GACT_PARMS, new tc_gact { action = (int)Verdict });
}
