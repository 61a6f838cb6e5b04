using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace SwarmNet.Raft;

/// <summary>A node with its port, its transport and its calls: puts them together, and takes them apart. The port answers before there is a node.</summary>
internal sealed class ClusterMember : IAsyncDisposable
{
    private readonly RaftClusterOptions _options;
    private readonly AddressBook _book;
    private readonly ILogger _logger;
    private readonly ulong _id;
    private readonly ulong _instance = MemberIdentity.NewId();

    // Null for a folder without state.
    private readonly MemberIdentity? _stored;
    private readonly LeaderSearch _search;
    private readonly CancellationTokenSource _stopping = new();
    private readonly CallClient _calls;
    private readonly RaftTransport _transport;
    private readonly MemberListener _listener;
    private readonly RemovalWatch _removal;
    private Task _watching = Task.CompletedTask;
    private int _openCalls;
    private ulong _mistakenFor;
    private volatile bool _isAttached;
    private volatile RaftNode? _node;
    private volatile LeaderService? _service;

    // The state machine's thread only: the members as of the last change, and the end of the connections to those who left.
    private ulong[] _members = [];
    private Task _disconnecting = Task.CompletedTask;

    public ClusterMember(RaftClusterOptions options, AddressBook book)
    {
        if (options.Members.Count == 0)
        {
            throw new ArgumentException("There are no members; name the first ones, or this one alone.", nameof(options));
        }

        foreach (string address in options.Members)
        {
            _ = MemberAddress.Parse(address);
        }

        if (options.IsLearner && (options.Members[0] == options.Address || options.ForceNewCluster))
        {
            throw new ArgumentException("A learner cannot found a cluster; name a voter first in Members.", nameof(options));
        }

        (_options, _book, _logger) = (options, book, options.Logger ?? NullLogger.Instance);

        // The id is in the folder and nowhere else: who has lost that has forgotten its votes, and must be another member.
        _stored = MemberIdentity.Load(options);
        ulong fresh = MemberIdentity.NewId();
        MemberIdentity identity = _stored?.AtStart(options.ForceNewCluster, MemberIdentity.NewId) ?? new MemberIdentity(fresh, fresh);
        _id = identity.NodeId;
        _calls = new CallClient(options, _stopping.Token);
        _search = new LeaderSearch(options, identity, book, _calls, _logger);
        _removal = new RemovalWatch(options, _search);
        _transport = new RaftTransport(new RaftTransportOptions { NodeId = _id, ConnectAsync = ConnectAsync, TimeProvider = options.TimeProvider, Logger = options.Logger });
        _listener = new MemberListener(options, _logger, Serve);
    }

    /// <summary>After the start.</summary>
    public RaftNode Node => _node!;

    /// <summary>After the start.</summary>
    public LeaderCalls Leader { get; private set; } = null!;

    public ulong ClusterId => _search.Identity.ClusterId;

    public async Task StartAsync(IStateMachine machine, CancellationToken cancellationToken)
    {
        Joining joining = new(_options, _book, _calls, _search, _logger);
        bool founds = _stored is null && !_options.ForceNewCluster && await joining.IsFounderAsync(cancellationToken).ConfigureAwait(false);
        RaftNode node = await OpenAsync(machine, founds, cancellationToken).ConfigureAwait(false);
        _members = MembersOf(node.Status);
        node.StatusChanged += DisconnectFromWhoLeft;
        node.StatusChanged += ConnectToVoters;
        _transport.Attach(node);
        _isAttached = true;
        _service = new LeaderService(_options, node, _book, _calls, _transport, _logger);
        Leader = new LeaderCalls(_options, node, _book, _service, _calls);

        // What a sole voter acknowledges is on one disk.
        int named = _options.Members.Union([_options.Address]).Count();
        int voters = founds ? named - joining.FirstLearners
            : _stored is null ? Math.Min(named, 2)
            : IdentityRules.VotersAtRestart(_search.Identity, _book, named);
        await joining.UntilMemberAsync(node, voters, cancellationToken).ConfigureAwait(false);
        ConnectToVoters(node.Status);
        _watching = _removal.RunAsync(node, _stopping.Token);
    }

    public async ValueTask DisposeAsync()
    {
        if (_node is { } node)
        {
            if (_service is { } service)
            {
                await Handover.RunAsync(_options, node, service, _transport, () => Volatile.Read(ref _openCalls) > 0).ConfigureAwait(false);
            }

            await node.DisposeAsync().ConfigureAwait(false);
        }

        await _stopping.CancelAsync().ConfigureAwait(false);
        await _watching.ConfigureAwait(false);
        await _listener.DisposeAsync().ConfigureAwait(false);
        await _disconnecting.ConfigureAwait(false);
        await _transport.DisposeAsync().ConfigureAwait(false);
        await _calls.Completion.ConfigureAwait(false);
    }

    // Opens the folder, refuses it if it does not belong here, and saves its identity.
    private async Task<RaftNode> OpenAsync(IStateMachine machine, bool founds, CancellationToken cancellationToken)
    {
        MemberIdentity identity = _search.Identity;
        bool forces = identity.Recovery == ForcedRecovery.Begun;
        if (forces)
        {
            Refuse(IdentityRules.RefusalOfForce(_stored!, await _search.SurveyAsync(cancellationToken).ConfigureAwait(false)));
        }
        else if (identity.Recovery == ForcedRecovery.Done)
        {
            ClusterLog.ForceIgnored(_logger, _options.Address);
        }

        RaftNodeOptions options = new(_options, identity)
        {
            Bootstrap = founds,
            Join = !founds,
            ForceNewCluster = _stored is null ? _options.ForceNewCluster : forces,
            Transport = _transport,
        };
        RaftNode node = _node = await RaftNode.OpenAsync(options, machine, cancellationToken).ConfigureAwait(false);
        RaftMembership membership = node.Status.Membership;
        bool isSoleVoter = IdentityRules.IsSoleVoter(identity, membership);
        if (_stored is not null && !forces && (isSoleVoter || IdentityRules.HasMoved(identity, _book, _options.Address)))
        {
            Dictionary<string, Introduction> others = await _search.SurveyAsync(cancellationToken).ConfigureAwait(false);
            Refuse(IdentityRules.RefusalOfStart(identity, _book, membership, _options.Address, others));
        }

        if (_stored is not null && (forces || identity != _stored))
        {
            (_search.Identity = forces ? identity with { Recovery = ForcedRecovery.Done } : identity).Save(_options);
        }

        // The log cannot carry the ID, because earlier releases read it too. Only a member that is alone can draw one without a rival.
        _search.Adopt(isSoleVoter && membership.Learners.Count == 0 ? MemberIdentity.NewId() : 0);
        return node;
    }

    private void Refuse(string? reason)
    {
        if (reason is not null)
        {
            throw new RaftMembershipException($"The folder {_options.Directory} {reason}");
        }
    }

    private static ulong[] MembersOf(RaftStatus status) => [.. status.Membership.Voters, .. status.Membership.Outgoing, .. status.Membership.Learners, status.LeaderId];

    // Followers say nothing to each other until an election, whose first requests would otherwise find no connection.
    private void ConnectToVoters(RaftStatus status)
    {
        foreach (ulong id in status.Membership.IsVoter(_id) ? status.Membership.Voters : [])
        {
            if (id != _id && _book.Find(id) is not null)
            {
                _transport.Connect(id);
            }
        }
    }

    private void DisconnectFromWhoLeft(RaftStatus status)
    {
        ulong[] members = MembersOf(status);
        foreach (ulong id in _members.Except(members))
        {
            _disconnecting = Task.WhenAll(_disconnecting, _transport.DisconnectAsync(id).AsTask());
        }

        _members = members;
    }

    private Task<Stream> ConnectAsync(ulong id, CancellationToken cancellationToken) =>
        MemberAddress.ConnectAsync(_book.Find(id) ?? throw new IOException("its address is not known yet"), _options.Certificates, cancellationToken);

    private void Serve(Stream stream, byte[] greeting)
    {
        if (CallFrame.Greeting.Span.SequenceEqual(greeting))
        {
            CallServer.ServeAsync(stream, ServeAsync, _options.MaxCommandBytes).GetAwaiter().GetResult();
        }
        else if (Frame.TryParseGreeting(greeting, out ulong from, out ulong to) && to == _id && _isAttached)
        {
            PeerReader.Run(stream, Node, from, _removal);
        }
        else
        {
            // A newcomer expects calls for the member that it replaces.
            if (to != 0 && to != _id && _isAttached && !_book.IsEmpty && _book.Find(to) is null
                && Interlocked.Exchange(ref _mistakenFor, to) != to)
            {
                ClusterLog.Mistaken(_logger, _options.Address, to);
            }

            throw new IOException("It is not meant for this member as it is now.");
        }
    }

    private ValueTask<byte[]> ServeAsync(CallKind kind, byte[] body)
    {
        if (kind != CallKind.Introduce)
        {
            return ServeAsLeaderAsync(kind, body);
        }

        // A folder is begun only when there is a cluster to join, or to found.
        RaftStatus? status = _isAttached ? Node.Status : null;
        string? leader = status?.Role == RaftRole.Leader ? _options.Address : _book.Find(status?.LeaderId ?? 0);
        Introduction self = new(
            _id, _stored is not null || _node is not null, _options.Members[0], leader ?? "", _options.IsLearner, ClusterId, _instance);
        return new ValueTask<byte[]>(self.ToBytes());
    }

    private async ValueTask<byte[]> ServeAsLeaderAsync(CallKind kind, byte[] body)
    {
        LeaderService service = _service ?? throw new RaftNotLeaderException(_id, 0);
        Interlocked.Increment(ref _openCalls);
        try
        {
            return await service.ServeAsync(kind, body, _stopping.Token).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _openCalls);
        }
    }
}
