using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Session;
using SwarmNet.Gossip;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network;

/// <summary>
/// This node's place in the gossip pool: starts with the first keys that it is given, follows rotations, joins through the managers. The
/// node network announces and hears through it.
/// </summary>
/// <param name="network">Uses the tables.</param>
/// <param name="bind">Address to listen on.</param>
/// <param name="advertise">Address that others reach this node at.</param>
/// <param name="loggers">Where it logs.</param>
public sealed partial class NodeGossip(NodeNetwork network, IPAddress bind, IPAddress advertise, ILoggerFactory loggers) : IAsyncDisposable
{
    private const string Subsystem = "networking:gossip";
    private const int MaxMembers = 10_000;
    private const int PollsPerAudit = 10;
    private const int MaxNewHosts = 8;
    private const int MaxFallbackSeeds = 8;

    /// <summary>Quick to suspect, slow to give up: the tasks of a daemon that is away for 12 s run on, and keep their names and routes.</summary>
    private static readonly GossipProfile _profile = GossipProfile.Fast with { ConfirmedSuspicion = TimeSpan.FromSeconds(13) };

    /// <summary>After a restart: how long what was before counts while others, or own tasks, do not answer.</summary>
    private static readonly TimeSpan _resumePatience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan _resumePoll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _membersPoll = TimeSpan.FromSeconds(1);

    /// <summary>Before a failed gossip node is replaced: what ended it may end the next one too.</summary>
    private static readonly TimeSpan _restartPause = TimeSpan.FromSeconds(1);

    /// <summary>Joining, and finding the others again after a failure, take less.</summary>
    private static readonly TimeSpan _maxSolitude = TimeSpan.FromSeconds(10);

    private readonly ILogger _logger = loggers.CreateLogger<NodeGossip>();
    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly CancellationTokenSource _stop = new();
    private NetworkDb? _db;
    private GossipTables? _tables;
    private Keyring _keys = Keyring.Empty;
    private ulong _newestKey;
    private HashSet<IPEndPoint> _seeds = [];
    private IEnumerable<WeightedPeer> _managers = [];
    private volatile Task _joining = Task.CompletedTask;
    private Task _answering = Task.CompletedTask;
    private Task? _running;
    private volatile IReadOnlyList<IPAddress> _newHosts = [];
    private TaskCompletionSource _membersChanged = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The timestamp at which another member was last alive, or the first keys came; 0 before that.</summary>
    private long _lastCompany;
    private volatile string _startFailure = "";

    /// <summary>This node in the pool; null before the first keys came.</summary>
    public GossipNode? Node => _db?.Node;

    /// <summary>The addresses of the few members that have appeared last. A manager that has changed its address is among them.</summary>
    public IReadOnlyList<IPAddress> NewHosts => _newHosts;

    /// <summary>Hosts to join at the start when there is neither another manager nor a remembered member. None by default.</summary>
    public Func<IEnumerable<IPAddress>> FallbackSeeds { get; init; } = static () => [];

    /// <summary>For the session, which fetches what the tables are compared with.</summary>
    public DigestExchange Digests { get; } = new();

    /// <summary>Completes at the next change of a member.</summary>
    public Task MembersChanged => Volatile.Read(ref _membersChanged).Task;

    /// <summary>Why this node has gossiped with nobody for a while, which is also true of an only node; otherwise empty.</summary>
    public string Fault => Volatile.Read(ref _lastCompany) is var last && (last == 0 || Stopwatch.GetElapsedTime(last) < _maxSolitude) ? ""
        : Node is not { Completion.IsCompleted: false } node ? $"its gossip does not run. {_startFailure}".TrimEnd()
        : OthersOf(node).Any() ? "" : "its gossip reaches no other node";

    /// <summary>Takes what a session message says of keys and managers.</summary>
    public async Task ConfigureAsync(SessionMessage message, CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var inOrder = BootstrapKeys.InOrderOfUse(message.NetworkBootstrapKeys, Subsystem);
            if (inOrder.Count == 0)
            {
                return;
            }

            _keys = new(inOrder.Select(k => k.Key.ToByteArray()));
            var newest = inOrder.Max(k => k.LamportTime);
            if (newest > _newestKey)
            {
                _db?.Node.Keyring = _keys;
            }

            (_newestKey, _managers) = (newest, message.Managers);
            Interlocked.CompareExchange(ref _lastCompany, Stopwatch.GetTimestamp(), 0);
            await EnterAsync(cancellationToken).ConfigureAwait(false);
            _running ??= RunAsync();
        }
        catch (Exception e) when (e is GossipException or ArgumentException)
        {
            LogNotStarted(e.Message);
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>The next keys are used even if they are older than those in force.</summary>
    internal void ForgetKeyTimes() => _newestKey = 0;

    /// <summary>Says goodbye, so that others do not wait for this node to be suspected.</summary>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        if (_db is not null)
        {
            await _db.LeaveAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Stops without a goodbye.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await (_running ?? Task.CompletedTask).ConfigureAwait(false);
        await _joining.ConfigureAwait(false);
        if (_tables is not null)
        {
            await _tables.DisposeAsync().ConfigureAwait(false);
        }

        if (_db is not null)
        {
            await _db.DisposeAsync().ConfigureAwait(false);
        }

        await _answering.ConfigureAwait(false);
        _stop.Dispose();
        _gate.Dispose();
    }

    /// <summary>Starts the first gossip node unless there is one, and joins the managers. Within the gate.</summary>
    private async Task EnterAsync(CancellationToken cancellationToken)
    {
        var isFirst = _db is null;
        try
        {
            if (isFirst)
            {
                await StartAsync(cancellationToken).ConfigureAwait(false);
            }

            _startFailure = "";
            network.Problems.Report("gossip", null);
            Join(_managers, isFirst);
        }
        catch (GossipException e)
        {
            if (e.Message != _startFailure)
            {
                LogNotStarted(_startFailure = e.Message);
                network.Problems.Report("gossip", $"it does not run, so tasks on other nodes cannot be reached: {e.Message}");
            }
        }
    }

    private async Task StartAsync(CancellationToken cancellationToken)
    {
        var before = _tables;
        _db = GossipHandover.Start(
            new GossipOptions
            {
                BindAddress = bind,
                AdvertiseAddress = advertise,
                Profile = _profile,
                Keyring = _keys,
                MaxMembers = MaxMembers,
                Logger = loggers.CreateLogger<GossipNode>(),
            },
            isResuming: network.Resumption.IsResuming || before is not null);
        _tables = new GossipTables(_db, _logger, before) { IsJoining = () => !_joining.IsCompleted };
        await network.UseTablesAsync(_tables, cancellationToken).ConfigureAwait(false);
        _answering = Task.WhenAll(_answering, ReceiptAnswers.RunAsync(_db, network.CatchUpAsync), WatchMembersAsync(_db.Node));
    }

    private async Task WatchMembersAsync(GossipNode node)
    {
        await foreach (var _ in node.WatchAsync().ConfigureAwait(false))
        {
            Interlocked.Exchange(ref _membersChanged, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }
    }

    /// <summary>Follows the gossip node, and starts another one whenever it fails or could not start.</summary>
    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                if (_db is { Node.Completion.IsCompleted: false } db)
                {
                    await FollowAsync(db, _tables!).ConfigureAwait(false);
                    await db.Node.Completion.WaitAsync(_stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    _stop.Token.ThrowIfCancellationRequested();
                    LogFailed(db.Node.Completion.Exception);
                }

                await Task.Delay(_restartPause, _stop.Token).ConfigureAwait(false);
                await RestartAsync().ConfigureAwait(false);
            }
            catch (Exception e) when (!_stop.IsCancellationRequested)
            {
                LogFailed(e);
                await Task.Delay(_restartPause).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                // Stopping.
            }
        }
    }

    private async Task RestartAsync()
    {
        await _gate.WaitAsync(_stop.Token).ConfigureAwait(false);
        try
        {
            if (_db is not { Node.Completion.IsCompleted: true })
            {
                await EnterAsync(_stop.Token).ConfigureAwait(false);
                return;
            }

            // A few will do; the only manager has no other seeds.
            List<IPEndPoint> seeds = [.. _seeds, .. OthersOf(Node!).Take(3)];
            await _tables!.DisposeAsync().ConfigureAwait(false);
            await _db.DisposeAsync().ConfigureAwait(false);
            await StartAsync(_stop.Token).ConfigureAwait(false);
            _joining = JoinAsync(seeds);
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Ends the resumption of a restart when all is known again, and from then on audits the tables and notes for the next one where the others are.</summary>
    private async Task FollowAsync(NetworkDb db, GossipTables tables)
    {
        var node = db.Node;
        try
        {
            if (network.Resumption.IsResuming || tables.IsTakingOver)
            {
                var time = Stopwatch.StartNew();
                await GossipHandover.ResumeAsync(db, () => CatchUpAsync(db, tables), _stop.Token).ConfigureAwait(false);
                LogResumed(time.ElapsedMilliseconds);
            }

            var known = new HashSet<IPEndPoint>();
            HashSet<IPEndPoint>? trusted = null;
            var audit = new TableAudit(tables.Digests, _logger);
            for (var poll = 0; !node.Completion.IsCompleted; poll = (poll + 1) % PollsPerAudit)
            {
                if (poll == 0)
                {
                    Digests.Ask(db.Networks);
                }

                foreach (var networkId in Digests.TakeAnswer() is { } truth ? audit.Compare(truth) : [])
                {
                    await network.AnnounceAllAsync(networkId, _stop.Token).ConfigureAwait(false);
                    db.Resync(networkId);
                }

                var (problem, remedy) = audit.Verdict(db.IsOverflowing);
                network.Problems.Report("service discovery", problem, remedy);
                var members = OthersOf(node).ToHashSet();
                if (members.Count > 0)
                {
                    Volatile.Write(ref _lastCompany, Stopwatch.GetTimestamp());
                }

                if (trusted?.SetEquals(members) != true)
                {
                    network.Firewall.UseNodes((trusted = members).Select(member => member.Address));
                }

                if (!members.SetEquals(known) && members.Count > 0)
                {
                    network.Resumption.RememberMembers([.. members]);
                    _newHosts = [.. members.Except(known).Select(member => member.Address).Union(_newHosts).Take(MaxNewHosts)];
                    known = members;
                }

                await Task.Delay(Polling.Delay(_membersPoll, TimeProvider.System), _stop.Token).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // This one, or the node, is stopping.
        }
    }

    private bool IsAnybodyThere(GossipNode node) => _seeds.Count == 0 || OthersOf(node).Any();

    private async Task CatchUpAsync(NetworkDb db, GossipTables tables)
    {
        // Where nobody can be reached there is nothing better than what is remembered, for a while.
        var limit = Stopwatch.StartNew();
        while (limit.Elapsed < _resumePatience && !(_joining.IsCompleted && IsAnybodyThere(db.Node) && db.Networks.All(db.IsSynced)))
        {
            await Task.Delay(_resumePoll, _stop.Token).ConfigureAwait(false);
        }

        tables.EndTakeover();
        if (network.Resumption.IsResuming)
        {
            await network.Resumption.ForgetForeignAsync(_stop.Token).ConfigureAwait(false);
            while (limit.Elapsed < _resumePatience && !await network.Resumption.AreTasksTakenUpAsync(_stop.Token).ConfigureAwait(false))
            {
                await Task.Delay(_resumePoll, _stop.Token).ConfigureAwait(false);
            }

            await network.Resumption.EndResumeAsync(_stop.Token).ConfigureAwait(false);
        }
    }

    private static IEnumerable<IPEndPoint> OthersOf(GossipNode node) =>
        node.Members.Where(m => m.State == MemberState.Alive).Select(m => m.EndPoint).Where(e => !e.Equals(node.Self.EndPoint));

    private void Join(IEnumerable<WeightedPeer> managers, bool isFirst)
    {
        var seeds = managers
            .Select(m => IPEndPoint.TryParse(m.Peer?.Addr ?? "", out var manager) ? new IPEndPoint(manager.Address, GossipOptions.DefaultPort) : null)
            .OfType<IPEndPoint>()
            // The only manager of a swarm has nobody else to ask.
            .Concat(network.Resumption.IsResuming ? network.Resumption.RememberedMembers : [])
            .Where(s => !s.Address.Equals(advertise))
            .ToHashSet();
        if (seeds.Count == 0 && isFirst)
        {
            var hosts = FallbackSeeds().Where(host => !host.Equals(advertise)).Take(MaxFallbackSeeds);
            seeds = [.. hosts.Select(host => new IPEndPoint(host, GossipOptions.DefaultPort))];
        }

        if (seeds.Count == 0 || seeds.SetEquals(_seeds))
        {
            return;
        }

        _seeds = seeds;
        _joining = JoinAsync([.. seeds]);
    }

    private async Task JoinAsync(IReadOnlyList<IPEndPoint> seeds)
    {
        try
        {
            await Node!.JoinAsync(seeds.Select(seed => seed.ToString()), _stop.Token).ConfigureAwait(false);
        }
        catch (GossipException e)
        {
            // The node remembers them and tries again.
            LogNotJoined(e.Message);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // This one, or the node, is stopping.
        }
    }

    [LoggerMessage(3030, LogLevel.Error, "Gossip does not run; tasks on other nodes cannot be reached: {Reason}")]
    private partial void LogNotStarted(string reason);

    [LoggerMessage(3033, LogLevel.Error, "Gossip failed and is started again; until then changes on other nodes are not heard of")]
    private partial void LogFailed(Exception? error);

    [LoggerMessage(3032, LogLevel.Information, "The network goes on as before the restart; {Milliseconds} ms after gossip began all is known again")]
    private partial void LogResumed(long milliseconds);

    [LoggerMessage(3031, LogLevel.Warning, "No manager answered gossip yet: {Reason}")]
    private partial void LogNotJoined(string reason);
}
