using SwarmNet.Gossip.Swim;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Simulator;

/// <summary>A core, its owner and its transport.</summary>
internal sealed class SimulatedNode : ISwimTransport
{
    private const int UdpHeaderBytes = 28;
    private const int TcpHeaderBytes = 52;

    private readonly SimulatedPool _pool;
    private readonly Action _wake;
    private TimeSpan _wakesAt = TimeSpan.MaxValue;
    private TimeSpan _pausedUntil;

    public SimulatedNode(SimulatedPool pool, GossipOptions options, MemberTable members)
    {
        (_pool, _wake, Core) = (pool, Wake, new(new(options, members, this, pool.Random) { Now = pool.Now }));
        Sleep();
    }

    /// <summary>To look at; change it by <see cref="Run"/>.</summary>
    public SwimCore Core { get; }

    public MemberTable Members => Core.Context.Members;

    public Member Self => Members.Self;

    public bool IsStopped { get; set; }

    /// <summary>Until then what it sends and receives is held up, while its timers run: the slow member of the Lifeguard paper (section V).</summary>
    public TimeSpan BlockedUntil { get; set; }

    public MemberState? StateOf(SimulatedNode other) => Members.Find(other.Self.Key)?.State;

    /// <summary>Its timers stand still too, as under SIGSTOP. Afterwards they come before what has arrived.</summary>
    public void Pause(TimeSpan time)
    {
        _pool.At(_wakesAt = _pausedUntil = BlockedUntil = _pool.Now + time, _wake);
    }

    public void Run(Action<SwimCore> command)
    {
        Core.Advance(_pool.Now);
        command(Core);
        Sleep();
    }

    public void Join(SimulatedNode seed, Action<bool>? done = null) => Run(core => Exchange(seed.Self.Address, core.PushPull.Encode(isJoin: true), done));

    public void Deliver(Action<SimulatedNode> arrive)
    {
        if (BlockedUntil > _pool.Now)
        {
            _pool.At(BlockedUntil, () => Deliver(arrive));
        }
        else if (!IsStopped)
        {
            Core.Advance(_pool.Now);
            arrive(this);
            Sleep();
        }
    }

    public void Send(MemberAddress target, ReadOnlySpan<byte> packet)
    {
        var (bytes, source) = (packet.ToArray(), Self.Address);
        _pool.Bytes += UdpHeaderBytes + bytes.Length;
        _pool.Carry(this, target, isReliable: false, receiver => receiver.Core.HandlePacket(bytes, source));
    }

    public void Exchange(MemberAddress target, ReadOnlyMemory<byte> request, Action<bool>? done)
    {
        var (isOver, isUser) = (false, request.Span[0] == (byte)MessageType.User);
        _pool.At(_pool.Now + Core.Context.Profile.StreamTimeout, () => Deliver(_ => End(false)));
        Stream(target, request, isRequest: true, (server, status, message) =>
            server.Stream(Self.Address, server.Core.HandleRequest(status, message.Span, Self.Address), isRequest: false, (client, status, answer) =>
            {
                if (client == this && !isOver)
                {
                    End((isUser && status == WireStatus.NeedsMore) || Core.HandleAnswer(status, answer.Span) is null);
                }
            }));

        void End(bool isDone)
        {
            (var tell, isOver) = (isOver ? null : done, true);
            tell?.Invoke(isDone);
        }
    }

    private void Stream(MemberAddress target, ReadOnlyMemory<byte> plain, bool isRequest, Action<SimulatedNode, WireStatus, ReadOnlyMemory<byte>> arrive)
    {
        // Four segments each way open, acknowledge and close.
        var bytes = plain.IsEmpty ? default : StreamCodec.Seal(plain.Span, Core.Context.Layers, isRequest);
        _pool.Bytes += bytes.Length + (TcpHeaderBytes * (5 + (bytes.Length / 1448)));
        _pool.Carry(this, target, isReliable: true, receiver =>
        {
            // The handshake needs the way back.
            if (_pool.IsCut?.Invoke(receiver, this) != true)
            {
                arrive(receiver, StreamCodec.Open(bytes, receiver.Core.Context.Layers, isRequest, out var message), message);
            }
        });
    }

    private void Sleep()
    {
        if (Core.Due is var due && due < _wakesAt && due >= _pausedUntil)
        {
            _pool.At(_wakesAt = due, _wake);
        }
    }

    private void Wake()
    {
        if (_pool.Now == _wakesAt && !IsStopped)
        {
            _wakesAt = TimeSpan.MaxValue;
            Run(static core => core.Tick());
        }
    }
}
