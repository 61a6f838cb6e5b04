using System.Security.Cryptography;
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
    private readonly bool _isNew;
    private readonly CancellationTokenSource _stopping = new();
    private readonly CallClient _calls;
    private readonly RaftTransport _transport;
    private readonly MemberListener _listener;
    private readonly RemovalWatch _removal;
    private Task _watching = Task.CompletedTask;
    private int _openCalls;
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
        _id = NodeFolder.OwnerOf(options);
        _isNew = _id == 0;
        _id = _isNew ? BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1 : _id;
        _calls = new CallClient(options, _stopping.Token);
        _removal = new RemovalWatch(options, _calls);
        _transport = new RaftTransport(new RaftTransportOptions { NodeId = _id, ConnectAsync = ConnectAsync, TimeProvider = options.TimeProvider, Logger = options.Logger });
        _listener = new MemberListener(options, _logger, Serve);
    }

    /// <summary>After the start.</summary>
    public RaftNode Node => _node!;

    /// <summary>After the start.</summary>
    public LeaderCalls Leader { get; private set; } = null!;

    public async Task StartAsync(IStateMachine machine, CancellationToken cancellationToken)
    {
        Joining joining = new(_options, _book, _calls, _logger);
        bool founds = _isNew && !_options.ForceNewCluster && await joining.IsFounderAsync(cancellationToken).ConfigureAwait(false);
        RaftNode node = _node = await RaftNode.OpenAsync(
            new RaftNodeOptions(_options, _id) { Bootstrap = founds, Join = !founds, Transport = _transport }, machine, cancellationToken).ConfigureAwait(false);
        _members = MembersOf(node.Status);
        node.StatusChanged += DisconnectFromWhoLeft;
        node.StatusChanged += ConnectToVoters;
        _transport.Attach(node);
        _service = new LeaderService(_options, node, _book, _calls, _transport, _logger);
        Leader = new LeaderCalls(_options, node, _book, _service, _calls);

        // What a sole voter acknowledges is on one disk.
        int named = _options.Members.Union([_options.Address]).Count();
        int voters = founds ? named - joining.FirstLearners : _isNew ? Math.Min(named, 2) : RestartVoters(node, named);
        await joining.UntilMemberAsync(node, voters, cancellationToken).ConfigureAwait(false);
        ConnectToVoters(node.Status);
        _watching = _removal.RunAsync(node, joining, _stopping.Token);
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

    // A sole voter whose other members are all learners waits for no second voter.
    private static int RestartVoters(RaftNode node, int named) => node.Status.Membership.Learners.Count > 0 ? 1 : Math.Min(named, 2);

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
        else if (Frame.TryParseGreeting(greeting, out ulong from, out ulong to) && to == _id && _node is { } node)
        {
            PeerReader.Run(stream, node, from, _removal);
        }
        else
        {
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
        RaftStatus? status = _node?.Status;
        string? leader = status?.Role == RaftRole.Leader ? _options.Address : _book.Find(status?.LeaderId ?? 0);
        Introduction self = new(_id, !_isNew || status is not null, _options.Members[0], leader ?? "", _options.IsLearner);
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
