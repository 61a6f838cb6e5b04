using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace SwarmNet.Agent.Network;

/// <summary>Compares the gossip's tables with the managers' digests. Only the very same difference three times in a row counts: what is in flight is another one each time.</summary>
/// <param name="digestsOf">As <see cref="GossipTables.Digests"/>.</param>
/// <param name="logger">Hears once of each difference that counts.</param>
internal sealed partial class TableAudit(Func<string, (ulong Endpoints, ulong Peers)> digestsOf, ILogger logger)
{
    private const int Persistent = 3;

    /// <summary>A repair that did not help is made again after so many comparisons.</summary>
    private const int Retry = 6;

    private static readonly Counter<long> _repairs = AgentTelemetry.Meter.CreateCounter<long>("swarmnet.table.repairs", "{repair}", "Attempts to repair a network's gossip tables that differed from the managers' tasks.");

    private Dictionary<(string NetworkId, ulong Endpoints, ulong Peers), int> _seen = [];

    /// <summary>Whether a difference has outlasted its repair.</summary>
    public bool HasLastingDifference => _seen.Values.Any(times => times > Persistent + 1);

    /// <summary>The ids of the networks to repair now.</summary>
    public List<string> Compare(IReadOnlyDictionary<string, ulong> truth)
    {
        List<string> due = [];
        (var before, _seen) = (_seen, []);
        foreach (var (networkId, wanted) in truth)
        {
            var (endpoints, peers) = digestsOf(networkId);
            if (endpoints == wanted && peers == wanted)
            {
                continue;
            }

            var difference = unchecked((networkId, endpoints - wanted, peers - wanted));
            var times = _seen[difference] = before.GetValueOrDefault(difference) + 1;
            if (times == Persistent)
            {
                LogDiffers(logger, networkId);
            }

            if (times % Retry == Persistent)
            {
                _repairs.Add(1);
                due.Add(networkId);
            }
        }

        return due;
    }

    /// <summary>What <c>why</c> says of the tables; no problem if they are right. Full tables are a cause of differences.</summary>
    public (string? Problem, string Remedy) Verdict(bool isOverflowing) => isOverflowing
        ? ("this node's gossip tables are full, so some tasks cannot be reached from it",
            "a node holds about 240,000 endpoints of its networks: split large networks, or publish fewer tasks through the routing mesh")
        : (HasLastingDifference ? "this node's gossip tables keep differing from the tasks that the managers know" : null,
            $"check that port {Gossip.GossipOptions.DefaultPort} is open for TCP and UDP between all nodes");

    [LoggerMessage(3022, LogLevel.Warning, "The gossip's tables of network {NetworkId} keep differing from the managers' tasks and are exchanged again; is port 7946 open between all nodes?")]
    private static partial void LogDiffers(ILogger logger, string networkId);
}
