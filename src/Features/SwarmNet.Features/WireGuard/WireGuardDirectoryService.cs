using Grpc.Core;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Dispatcher;

namespace SwarmNet.Features.WireGuard;

/// <summary>
/// Takes each node's public key over its authenticated connection, and sends all of them to every node. It lasts one term.
/// </summary>
internal sealed class WireGuardDirectoryService : WireGuardDirectory.WireGuardDirectoryBase
{
    private const int MaxHostname = 64;

    private readonly ClusterStore _store;
    private readonly CancellationToken _ended;
    private readonly ReportLimiter _limiter;
    private volatile Edition _edition;

    public WireGuardDirectoryService(ClusterStore store, CancellationToken ended)
    {
        (_store, _ended, _limiter) = (store, ended, new ReportLimiter(store.Time));
        var changes = store.Watch(change => change.Subject is Cluster
            || (change.Subject is Node && WireGuardFeature.IsInUse(store.View.Cluster)
                && !Equals(MemberOf(change.Before), MemberOf(change.After))));
        _edition = Read(changes.StartView, []);
        _ = FollowAsync(changes);
    }

    public override async Task<ReportWireGuardResponse> ReportWireGuard(NodeWireGuard request, ServerCallContext context)
    {
        var nodeId = context.CallerNode();
        await _limiter.WaitAsync(nodeId, context.CancellationToken);
        var seenAt = context.CallerAddress().Address.ToString();
        return await _store.UpdateAsync(
            transaction => WireGuardReports.Apply(transaction, nodeId, request, seenAt), context.CancellationToken);
    }

    public override async Task WatchWireGuard(
        WatchWireGuardRequest request, IServerStreamWriter<WireGuardPlan> responseStream, ServerCallContext context)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, _ended);
        Dictionary<string, WireGuardMember> sent = [];
        while (_store.View.Nodes.Get(context.CallerNode()) is not null)
        {
            var edition = _edition;
            await responseStream.SendAsync(
                new WireGuardPlan(edition.Header)
                {
                    ObservedAddr = context.CallerAddress().Address.ToString(),
                    Members = { edition.Members.Values.Where(member => !ReferenceEquals(member, sent.GetValueOrDefault(member.NodeId))) },
                    RemovedNodeIds = { sent.Keys.Where(id => !edition.Members.ContainsKey(id)) },
                },
                ending.Token);
            sent = edition.Members;
            await edition.Outdated.Task.WaitAsync(ending.Token);
        }

        throw RpcError.NotFound($"node {context.CallerNode()} not found");
    }

    private static WireGuardMember? MemberOf(object? value) => value is not Node node ? null : new()
    {
        NodeId = node.Id,
        Hostname = node.Description?.Hostname is { Length: > 0 and <= MaxHostname } name ? name : node.Id,
        IsDown = node.Status?.State == NodeState.Down,
        Host = node.Wireguard?.Host,
    };

    /// <summary>A member that has not changed stays the same object, so that each stream finds the changes cheaply.</summary>
    private static Edition Read(StoreView view, Dictionary<string, WireGuardMember> before) => new(
        new WireGuardPlan
        {
            Phase = view.Cluster?.WireguardPhase ?? WireGuardPhase.Off,
            IsWanted = WireGuardFeature.IsWanted(view.Cluster?.Spec),
            DataPathPort = view.Cluster is { VxlanUdpPort: > 0 and var port } ? port : 4789,
        },
        (WireGuardFeature.IsInUse(view.Cluster) ? view.Nodes.All : []).Select(node => MemberOf(node)!).ToDictionary(
            member => member.NodeId, member => before.TryGetValue(member.NodeId, out var old) && old.Equals(member) ? old : member));

    private async Task FollowAsync(StoreWatcher changes)
    {
        using (changes)
        {
            try
            {
                while (await changes.Events.WaitToReadAsync(_ended))
                {
                    while (changes.Events.TryRead(out _))
                    {
                    }

                    var (old, now) = (_edition, Read(_store.View, _edition.Members));
                    if (!old.Header.Equals(now.Header) || old.Members.Count != now.Members.Count
                        || now.Members.Any(member => !ReferenceEquals(member.Value, old.Members.GetValueOrDefault(member.Key))))
                    {
                        _edition = now;
                        old.Outdated.SetResult();

                        // Every edition costs each stream a pass over all members.
                        await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(now.Members.Count, 2000)), _store.Time, _ended);
                    }
                }
            }
            catch (OperationCanceledException)
            {
                // The term has ended.
            }
        }
    }

    private sealed record Edition(WireGuardPlan Header, Dictionary<string, WireGuardMember> Members)
    {
        public TaskCompletionSource Outdated { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
