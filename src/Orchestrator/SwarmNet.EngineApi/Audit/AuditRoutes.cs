using System.Globalization;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Audit;

/// <summary>Answers the calls about the audit log.</summary>
internal sealed class AuditRoutes(AuditLog log, Func<ClusterAccess?> cluster, AskNode askNode, EngineApiOptions options)
{
    private const int DefaultTail = 100;
    private const int MaxTail = 10_000;

    public IEnumerable<ApiRoute> All =>
    [
        AccessCalls.Audit.Map((request, query) => ReadAsync(query, OtherManagers(), request.Aborted)),
        AccessCalls.NodeAudit.Map((request, query) => ReadAsync(query, [], request.Aborted)),
    ];

    private IEnumerable<Node> OtherManagers() =>
        cluster() is { } access ? access.View.Nodes.All.Where(node => node.ManagerStatus is not null && node.Id != access.NodeId) : [];

    private async Task<AuditReport> ReadAsync(AuditQuery query, IEnumerable<Node> others, CancellationToken cancellationToken)
    {
        var tail = query.Tail switch
        {
            "" => DefaultTail,
            var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count is > 0 and <= MaxTail => count,
            var text => throw new ApiException(400, $"tail is a number from 1 to {MaxTail}, not \"{text}\": earlier entries are reached with until"),
        };
        var (since, until) = (Time("since", query.Since), Time("until", query.Until));
        var own = log.Read(entry => !(entry.At < since) && !(entry.At > until) && (query.Who.Length == 0 || query.Who == entry.Who), tail);
        Part[] parts =
        [
            new(options.Engine.Hostname, [.. own], log.Lost > 0 ? $"{log.Lost} lines could not be written since its daemon started" : ""),
            .. await Task.WhenAll(others.Select(node => AskAsync(node, query, cancellationToken))),
        ];
        var entries = parts.SelectMany(part => part.Entries.Select(entry => entry with { Node = part.Node }));
        return new()
        {
            Entries = [.. entries.OrderBy(entry => entry.At).TakeLast(tail)],
            Missing = [.. parts.Where(part => part.Gap.Length > 0).Select(part => new MissingNode(part.Node, part.Gap))],
        };
    }

    private async Task<Part> AskAsync(Node node, AuditQuery query, CancellationToken cancellationToken)
    {
        var name = node.Description?.Hostname ?? node.Id;
        try
        {
            var answer = await AccessCalls.NodeAudit.AskAsync(askNode, node.Id, query, cancellationToken);
            return new(name, answer.Entries, answer.Missing is [var gap] ? gap.Reason : "");
        }
        catch (ApiException refusal)
        {
            return new(name, [], refusal.Message);
        }
    }

    private DateTimeOffset? Time(string name, string value) => value switch
    {
        "" => null,
        var text when GoTime.TryParse(text, options.Time.GetUtcNow(), out var time) => time,
        var text => throw new ApiException(400, $"{name} is a time such as 2026-01-02T15:04:05Z, or 30m for so long ago, not \"{text}\""),
    };

    private sealed record Part(string Node, List<AuditRecord> Entries, string Gap);
}
