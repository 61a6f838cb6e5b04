using Microsoft.Extensions.Logging;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.NewNodes;

/// <summary>The leader tries each node that has a <see cref="Node.Admission"/> until it has none. Each has a loop of its own, so that a broken one delays no other.</summary>
internal sealed partial class Admissions(ClusterStore store, Func<AdmissionTrial?> trial, TimeProvider time, ILogger logger)
{
    /// <summary>A new node of which nothing can be found out for so long is admitted.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private const int MaxWitnesses = 3;

    // A round over all nodes takes at most so many periods, as long as the checks keep up.
    private const int PeriodsPerRound = 30;
    private const int RechecksAtOnce = 4;

    private static readonly TimeSpan s_recheckPeriod = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_confirmationPause = TimeSpan.FromSeconds(5);

    /// <summary>This leader's gossip; null without one.</summary>
    public IHostWitness? Witness { get; init; }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using SemaphoreSlim first = new(16), again = new(4);
        using var changes = store.Watch(change => change.After is Node { Admission: not null });
        Dictionary<string, Task> loops = [];
        try
        {
            do
            {
                while (changes.Events.TryRead(out _))
                {
                }

                loops = loops.Where(loop => !loop.Value.IsCompleted).ToDictionary();
                foreach (var node in store.View.Nodes.All.Where(node => node.Admission is not null && !loops.ContainsKey(node.Id)))
                {
                    loops[node.Id] = FollowAsync(node.Id, first, again, cancellationToken);
                }
            }
            while (await changes.Events.WaitToReadAsync(cancellationToken));
        }
        catch (OperationCanceledException)
        {
        }

        await Task.WhenAll(loops.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Checks the admitted nodes again in rounds, and ahead of their turn those that gossip does not show.</summary>
    public Task RecheckAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(RecheckAsync(nodes => nodes, cancellationToken), RecheckAsync(Unheard, cancellationToken));

    /// <summary>A leader that hears nobody suspects itself.</summary>
    private IEnumerable<Node> Unheard(IEnumerable<Node> nodes) => Witness?.Alive().Select(host => host.ToString()).ToHashSet() is { } alive
        ? nodes.Where(node => node.ManagerStatus?.Leader == true ? alive.Count == 0
            : alive.Count > 0 && !alive.Contains(node.Wireguard?.Host.GossipAddr ?? node.Status.Addr))
        : [];

    /// <summary>Checks the next few of the chosen nodes in each period.</summary>
    private async Task RecheckAsync(Func<IEnumerable<Node>, IEnumerable<Node>> choose, CancellationToken cancellationToken)
    {
        using var turns = new SemaphoreSlim(RechecksAtOnce);
        var last = "";
        while (!cancellationToken.IsCancellationRequested)
        {
            await Task.Delay(s_recheckPeriod, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // An overloaded leader would take its own delay for the nodes' fault.
            var nodes = store.Load.Pause > TimeSpan.Zero ? [] : choose(store.View.Nodes.All.Where(IsAdmitted)).ToList();
            var next = nodes.OrderBy(node => string.CompareOrdinal(node.Id, last) <= 0)
                .Take((nodes.Count + PeriodsPerRound - 1) / PeriodsPerRound).ToList();
            last = next.LastOrDefault()?.Id ?? last;
            await Task.WhenAll(next.Select(node => RecheckAsync(node, turns, cancellationToken)));
        }
    }

    /// <summary>A fault counts when a second check finds it too.</summary>
    private async Task RecheckAsync(Node node, SemaphoreSlim turns, CancellationToken cancellationToken)
    {
        try
        {
            if (await TryAsync(node, turns, Patience, cancellationToken) is { Fault.Length: > 0 })
            {
                await Task.Delay(s_confirmationPause, time, cancellationToken);
                if (await TryAsync(node, turns, Patience, cancellationToken) is { Fault.Length: > 0 } verdict)
                {
                    await store.UpdateAsync(transaction => Revoke(transaction, node.Id, verdict), cancellationToken);
                    LogRevoked(node.Id, verdict.Fault);
                }
            }
        }
        catch (Exception failure)
        {
            if (!cancellationToken.IsCancellationRequested)
            {
                LogFailed(node.Id, failure.Message);
            }
        }
    }

    private static bool IsAdmitted(Node node) =>
        node is { Admission: null, Status.State: NodeState.Ready, Description.AnswersProbes: true } && !AdmissionRules.IsOverruled(node);

    private static void Revoke(StoreTransaction transaction, string nodeId, NodeAdmission verdict)
    {
        if (transaction.View.Nodes.Get(nodeId) is { } stored && IsAdmitted(stored))
        {
            var node = new Node(stored) { Admission = verdict };
            node.Status.Message = NodeConditions.Message(node);
            transaction.Update(node);
        }
    }

    private async Task FollowAsync(string nodeId, SemaphoreSlim first, SemaphoreSlim again, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        while (store.View.Nodes.Get(nodeId) is { Admission: not null } node)
        {
            var isNew = node.Admission.Fault.Length == 0;
            try
            {
                var left = isNew ? Patience - time.GetElapsedTime(began) : Patience;
                var verdict = node.Admission.LacksAddress
                    ? AdmissionRules.OfMissingAddress(store.View, node, node.Description.MissingAddress)
                    : AdmissionRules.IsOverruled(node) || left <= TimeSpan.Zero ? new NodeAdmission()
                    : await TryAsync(node, isNew ? first : again, left, cancellationToken);
                if (verdict is not null && !node.Admission.Equals(AdmissionRules.After(node.Admission, verdict)))
                {
                    await store.UpdateAsync(transaction => Write(transaction, nodeId, verdict), cancellationToken);
                    LogTried(nodeId, (long)time.GetElapsedTime(began).TotalMilliseconds, verdict.Fault.Length > 0 ? verdict.Fault : left > TimeSpan.Zero ? "admitted" : "admitted without a result");
                }
            }
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                LogFailed(nodeId, failure.Message);
            }

            // A new node answers a moment after its session began; a cure takes a person's time.
            var pauseMs = Math.Clamp(time.GetElapsedTime(began).TotalMilliseconds / 8, isNew ? 5 : 1000, 30_000);
            await Task.Delay(TimeSpan.FromMilliseconds(pauseMs), time, cancellationToken);
        }
    }

    private async Task<NodeAdmission?> TryAsync(Node node, SemaphoreSlim turns, TimeSpan limit, CancellationToken cancellationToken)
    {
        await turns.WaitAsync(cancellationToken);
        try
        {
            using var timeout = new CancellationTokenSource(limit, time);
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);

            // The same ones each time, so that the same fault has the same words and is stored once.
            var view = store.View;
            List<Node> witnesses = [.. AdmissionRules.Witnesses(view, node)
                .OrderBy(other => other.ManagerStatus?.Leader != true).ThenBy(other => other.Admission is not null).ThenBy(other => other.Id, StringComparer.Ordinal).Take(MaxWitnesses)];

            // Unknown: the others are on their way to a new leader.
            return node.Status?.State != NodeState.Ready ? null
                : witnesses.Count == 0 ? (view.Nodes.All.Any(other => other is { Status.State: NodeState.Unknown, Description: not null }) ? null : new NodeAdmission())
                : trial() is { } run ? await run(view, node, witnesses, ending.Token) : null;
        }
        finally
        {
            turns.Release();
        }
    }

    private static void Write(StoreTransaction transaction, string nodeId, NodeAdmission verdict)
    {
        if (transaction.View.Nodes.Get(nodeId)?.Clone() is not { Admission: not null } node)
        {
            return;
        }

        node.Admission = AdmissionRules.After(node.Admission, verdict);
        if (node.Status?.State == NodeState.Ready)
        {
            node.Status.Message = NodeConditions.Message(node);
        }

        transaction.Update(node);
    }

    [LoggerMessage(7400, LogLevel.Information, "Overlay check of node {NodeId}, after {Milliseconds} ms: {Verdict}")]
    private partial void LogTried(string nodeId, long milliseconds, string verdict);

    [LoggerMessage(7402, LogLevel.Warning, "Node {NodeId} no longer passes the overlay check: {Fault}")]
    private partial void LogRevoked(string nodeId, string fault);

    [LoggerMessage(7401, LogLevel.Warning, "The overlay check of node {NodeId} came to no end: {Reason}")]
    private partial void LogFailed(string nodeId, string reason);
}
