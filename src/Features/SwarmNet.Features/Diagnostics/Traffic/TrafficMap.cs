using System.Collections.Concurrent;
using System.Text.Json;
using SwarmNet.Agent.Network.Traffic;
using SwarmNet.EngineApi.RemoteAccess;

namespace SwarmNet.Features.Diagnostics.Traffic;

/// <summary>Adds up the nodes' shares when somebody asks; all who ask within ten seconds get the same. Thread-safe.</summary>
internal sealed class TrafficMap(AskNode askNode, TimeProvider time)
{
    private const int NodesAtOnce = 16;
    private const int MaxReasonLength = 300;

    private static readonly TimeSpan Life = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxAge = TimeSpan.FromDays(1);

    private readonly Lock gate = new();
    private Task<TrafficReport>? last;
    private long gatheredAt;

    public Task<TrafficReport> ReadAsync(StoreView view)
    {
        lock (gate)
        {
            return last is null || (last.IsCompleted && time.GetElapsedTime(gatheredAt) >= Life) ? last = GatherAsync(view) : last;
        }
    }

    private static bool IsKnown(StoreView view, string end) => end == TrafficEdge.Outside || view.Services.Get(end) is not null;

    private static bool IsAddress(string end) => System.Net.IPAddress.TryParse(end, out var address) && address.ToString() == end;

    private async Task<TrafficReport> GatherAsync(StoreView view)
    {
        var (shares, missing) = (new ConcurrentBag<NodeTraffic>(), new ConcurrentBag<MissingNode>());
        using var patience = new CancellationTokenSource(Patience, time);
        await Parallel.ForEachAsync(view.Nodes.All, new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce }, async (node, _) =>
        {
            try
            {
                shares.Add(await AskAsync(node, view, patience.Token));
            }
            catch (Exception error) when (error is ApiException or JsonException or InvalidOperationException or OperationCanceledException)
            {
                missing.Add(new MissingNode(node.Id, error switch
                {
                    ApiException and not NoAnswerException { IsMalformed: true } =>
                        string.Concat(error.Message.Where(c => !char.IsControl(c)).Take(MaxReasonLength)),
                    OperationCanceledException => $"it did not answer within {Patience.TotalSeconds} seconds",
                    _ => "its answer is no traffic map",
                }));
            }
        });
        gatheredAt = time.GetTimestamp();
        return new TrafficReport
        {
            At = time.GetUtcNow() - shares.Select(share => share.Age).DefaultIfEmpty().Max(),
            Edges = TrafficEdge.Merge(shares.SelectMany(share => share.Edges)),
            Missing = [.. missing.OrderBy(node => node.Node, StringComparer.Ordinal)],
            Egress = Merge(share => share.Egress),
            Denied = Merge(share => share.Denied),
            Audited = Merge(share => share.Audited),
        };

        // These lists also have addresses and other protocols. What is malformed in them is left out.
        IReadOnlyList<TrafficEdge>? Merge(Func<NodeTraffic, IReadOnlyList<TrafficEdge>?> list) => TrafficEdge.Merge(
            from share in shares
            from edge in list(share)?.Take(TrafficEdge.MaxEdges) ?? []
            where edge is { Protocol: "tcp" or "udp" or "sctp" or TrafficEdge.OtherProtocol, Connections: > 0 and <= int.MaxValue }
            where IsKnown(view, edge.From) && (IsKnown(view, edge.To) || IsAddress(edge.To))
            select edge) is { Count: > 0 } edges ? edges : null;
    }

    /// <summary>A node may lie about numbers, but it gets no text of its own into an edge.</summary>
    private async Task<NodeTraffic> AskAsync(Node node, StoreView view, CancellationToken cancellationToken)
    {
        var share = await NodeTrafficCalls.Read.AskAsync(askNode, node.Id, None.Value, cancellationToken);
        return share is { Edges.Count: <= TrafficEdge.MaxEdges, Age.Ticks: >= 0 } && share.Age <= MaxAge
            && share.Edges.All(edge => edge is { Protocol: "tcp" or "udp" or "sctp", Connections: > 0 and <= int.MaxValue })
            ? share with { Edges = [.. share.Edges.Where(edge => IsKnown(view, edge.From) && IsKnown(view, edge.To))] }
            : throw new JsonException();
    }
}
