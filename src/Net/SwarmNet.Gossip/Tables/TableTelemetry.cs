using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace SwarmNet.Gossip.Tables;

/// <summary>The tables' part of the meter <c>SwarmNet.Gossip</c>.</summary>
internal static class TableTelemetry
{
    public static readonly Counter<long> Streams = GossipTelemetry.Meter.CreateCounter<long>(
        "swarmnet.gossip.table.streams", "{stream}", "Bulk syncs and pushes sent, by kind and outcome.");

    public static readonly Counter<long> Changes = GossipTelemetry.Meter.CreateCounter<long>(
        "swarmnet.gossip.table.changes", "{change}", "News of other nodes' entries, by how it came.");

    public static readonly ConcurrentDictionary<RowStore, bool> Stores = [];

    static TableTelemetry()
    {
        GossipTelemetry.Meter.CreateObservableGauge("swarmnet.gossip.table.entries", () => Stores.Keys.Sum(rows => rows.Count - rows.Tombstones), "{entry}", "Entries, hidden ones included.");
        GossipTelemetry.Meter.CreateObservableGauge("swarmnet.gossip.table.tombstones", () => Stores.Keys.Sum(rows => rows.Tombstones), "{entry}", "Deleted entries that are remembered.");
    }
}
