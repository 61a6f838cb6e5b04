using Microsoft.Extensions.Logging;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Swim;

/// <summary>
/// Warns once about what is wrong with an address. The source of a packet can be forged, so undecodable packets have a budget of their own,
/// and cannot crowd out the warnings about streams and members.
/// </summary>
internal sealed class Strangers(ILogger logger)
{
    private readonly WarningBudget _packets = new(logger);
    private readonly WarningBudget _others = new(logger);

    public static string Explain(WireStatus status) => status switch
    {
        WireStatus.WrongKey or WireStatus.NotEncrypted => "it does not use this node's keys",
        WireStatus.WrongLabel => "it has another label than this node",
        WireStatus.WrongChecksum => "a checksum is wrong",
        _ => "it is not memberlist's protocol, or too long, or encrypted while this node has no keys",
    };

    public void Report(MemberAddress source, WireStatus status, TimeSpan now)
    {
        GossipTelemetry.Dropped(Enum.GetName(status));
        Report(source, Explain(status), now);
    }

    /// <summary>False when that was said before.</summary>
    public bool Report(MemberAddress source, string reason, TimeSpan now)
    {
        var isNew = IsNew(source, reason, now);
        if (isNew)
        {
            logger.Stranger(source.ToEndPoint().Address, reason);
        }

        return isNew;
    }

    public void ReportPacket(MemberAddress source, WireStatus status, TimeSpan now)
    {
        GossipTelemetry.Dropped(Enum.GetName(status));
        var reason = Explain(status);
        if (!_others.HasAdmitted(source.Host, reason) && _packets.Admit(source.Host, reason, now))
        {
            logger.Stranger(source.ToEndPoint().Address, reason);
        }
    }

    public bool IsNew(MemberAddress source, string subject, TimeSpan now) =>
        !_packets.HasAdmitted(source.Host, subject) && _others.Admit(source.Host, subject, now);
}
