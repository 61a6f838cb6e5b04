using System.Diagnostics.Metrics;
using SwarmNet.Agent.Network.Traffic;
using SwarmNet.Engine;
using SwarmNet.Overlay.Policy;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace SwarmNet.Agent.Network.Policy;

/// <summary>The policy's denials as a metric and as edges of the traffic map. Thread-safe.</summary>
internal sealed class DenialCounts : IDisposable
{
    private readonly Meter _meter = new(AgentTelemetry.MeterName);
    private readonly NodePolicy _policy;
    private Dictionary<(string Service, string Rule, bool IsAudit), long> _totals = [];
    private Dictionary<PolicyDenial, long> _last = [];

    public DenialCounts(NodePolicy policy)
    {
        _policy = policy;
        new Observation<long>(_meter, ReadTotals).Counter(
            "swarmnet.policy.denials", "{attempt}", "Attempts that the network policy denied, or would deny without audit mode.", total => total);
    }

    /// <summary>Null if there are none. An edge of egress leads to an address.</summary>
    public IReadOnlyList<TrafficEdge>? ReadEdges(bool isAudit)
    {
        var (denials, services) = _policy.ReadDenials();
        var edges = TrafficEdge.Merge(denials.Where(denial => denial.IsAudit == isAudit && !denial.IsForged).Select(denial => new TrafficEdge(
            IdOf(denial.Client), denial.Address?.ToString() ?? IdOf(denial.Server),
            TrafficEdge.NameOf(denial.Protocol) ?? TrafficEdge.OtherProtocol, denial.Port, Math.Min(denial.Count, int.MaxValue))));
        return edges.Count > 0 ? edges : null;

        string IdOf(string? name) => services.GetValueOrDefault(name ?? "")?.Id ?? TrafficEdge.Outside;
    }

    public void Dispose() => _meter.Dispose();

    /// <summary>The kernel evicts kinds of denials, so only what each has gained is added.</summary>
    private List<(long, Tag[])> ReadTotals()
    {
        var (denials, services) = _policy.ReadDenials();
        var counts = denials.AggregateBy(denial => denial with { Count = 0 }, 0L, (sum, denial) => sum + denial.Count).ToDictionary();
        foreach (var (denial, count) in counts)
        {
            var key = denial.Address is null
                ? (denial.Server ?? "", "accept", denial.IsAudit)
                : (denial.Client ?? "", denial.IsForged ? "source" : "egress", denial.IsAudit);
            var before = _last.GetValueOrDefault(denial);
            _totals[key] = _totals.GetValueOrDefault(key) + (count >= before ? count - before : count);
        }

        (_last, _totals) = (counts, _totals.Where(total => total.Key.Service.Length == 0 || services.ContainsKey(total.Key.Service)).ToDictionary());
        return [.. _totals.Select(total => (total.Value, new Tag[]
        {
            new("swarm.service.name", total.Key.Service), new("rule", total.Key.Rule), new("mode", total.Key.IsAudit ? "audit" : "enforce"),
        }))];
    }
}
