using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip;

/// <summary>The meter <c>SwarmNet.Gossip</c>, for all nodes of the process together, and the log messages. No peer can multiply its tags.</summary>
internal static partial class GossipTelemetry
{
    public static readonly Meter Meter = new("SwarmNet.Gossip");
    public static readonly ConcurrentDictionary<GossipNode, bool> Nodes = [];
    public static readonly Histogram<double> RoundTrips = Meter.CreateHistogram<double>(
        "swarmnet.gossip.probe.duration", "s", "Round trips of probes.", null, new() { HistogramBucketBoundaries = [0.001, 0.005, 0.025, 0.1, 0.25, 0.5, 1, 5] });

    private static readonly Counter<long> s_bytes = Meter.CreateCounter<long>("swarmnet.gossip.io", "By", "Payload, by transport and direction.");
    private static readonly Counter<long> s_dropped = Meter.CreateCounter<long>("swarmnet.gossip.dropped", "{message}", "Messages that were not taken or not sent, by reason.");
    private static readonly Counter<long> s_events = Meter.CreateCounter<long>("swarmnet.gossip.member.events", "{event}", "Changes of the membership, by kind.");

    static GossipTelemetry()
    {
        Meter.CreateObservableGauge("swarmnet.gossip.members", () => Enum.GetValues<MemberState>().Select(Count), "{member}", "Members known, by state.");
        Meter.CreateObservableGauge("swarmnet.gossip.health.score", () => Nodes.Keys.Max(node => (int?)node.HealthScore) ?? 0, "1", "Above 0 the node seems slow to itself.");
        Meter.CreateObservableGauge("swarmnet.gossip.queued", () => Nodes.Keys.Sum(node => node.QueuedBroadcasts), "{message}", "Broadcasts that are still being sent.");

        static Measurement<int> Count(MemberState state) => new(Nodes.Keys.Sum(node => node.Members.Count(member => member.State == state)), Tag("state", Enum.GetName(state)));
    }

    public static void Sent(string transport, int bytes) => s_bytes.Add(bytes, Tag("network.transport", transport), Tag("network.io.direction", "transmit"));

    public static void Received(string transport, int bytes) => s_bytes.Add(bytes, Tag("network.transport", transport), Tag("network.io.direction", "receive"));

    public static void Dropped(string? reason) => s_dropped.Add(1, Tag("reason", reason));

    public static void Changed(this ILogger logger, MemberEvent change)
    {
        s_events.Add(1, Tag("kind", Enum.GetName(change.Kind)));
        logger.Changed(change.Kind is MemberEventKind.Joined or MemberEventKind.Left or MemberEventKind.Failed ? LogLevel.Information : LogLevel.Debug, change.Member, change.Kind);
    }

    [LoggerMessage(4001, LogLevel.Warning, "Gossip from {Address} is ignored: {Reason}")]
    public static partial void Stranger(this ILogger logger, System.Net.IPAddress address, string reason);

    [LoggerMessage(4002, LogLevel.Debug, "An exchange of gossip with {Address} failed: {Reason}")]
    public static partial void ExchangeFailed(this ILogger logger, MemberAddress address, string reason);

    [LoggerMessage(4003, LogLevel.Critical, "Gossip node {Name} stops")]
    public static partial void Faulted(this ILogger logger, Exception error, string name);

    [LoggerMessage(4004, LogLevel.Error, "A delegate of the gossip node failed")]
    public static partial void DelegateFailed(this ILogger logger, Exception error);

    [LoggerMessage(4005, LogLevel.Warning, "Gossip member {Member} answers by TCP only: is UDP to its port let through?")]
    public static partial void TcpOnly(this ILogger logger, Member member);

    [LoggerMessage(4006, LogLevel.Debug, "The seed {Seed} was asked again: {Reason}")]
    public static partial void SeedFailed(this ILogger logger, string seed, string reason);

    [LoggerMessage(4007, LogLevel.Warning, "Gossip from more than {Count} new addresses was ignored this minute; the rest is not logged")]
    public static partial void WarningsHeldBack(this ILogger logger, int count);

    [LoggerMessage(EventId = 4000, Message = "Gossip member {Member}: {Change}")]
    private static partial void Changed(this ILogger logger, LogLevel level, Member member, MemberEventKind change);

    private static KeyValuePair<string, object?> Tag(string name, string? value) => new(name, value);
}
