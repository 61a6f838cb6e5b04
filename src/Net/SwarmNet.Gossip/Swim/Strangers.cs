using Microsoft.Extensions.Logging;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Swim;

/// <summary>Says once what is wrong with an address. Sources can be forged, so when 256 things are said, the rest of the hour is silent; then all is forgotten.</summary>
internal sealed class Strangers(ILogger logger)
{
    private const int Capacity = 256;

    private readonly HashSet<(UInt128 Host, string Subject)> _said = [];
    private TimeSpan _since;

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

    public bool IsNew(MemberAddress source, string subject, TimeSpan now)
    {
        if (_said.Count == Capacity && now - _since >= TimeSpan.FromHours(1))
        {
            _said.Clear();
            _since = now;
        }

        return _said.Count < Capacity && _said.Add((source.Host, subject));
    }
}
