using SwarmNet.Bpf;
using SwarmNet.Linux;
using static SwarmNet.Bpf.BpfCondition;
using static SwarmNet.Bpf.BpfOperation;
using static SwarmNet.Bpf.BpfRegister;
using static SwarmNet.Bpf.BpfSize;
using static SwarmNet.Overlay.Balancing.Sockets.SocketProgram;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>
/// The program for connect(2) and, with <paramref name="isDatagram"/>, sendmsg(2): puts a backend in the place of a virtual address, and the resolver's port in that of 53.
/// R7 is the number that chooses the slot, R8 the protocol, R9 counts attempts.
/// </summary>
internal sealed class ChoosingProgram(SocketMaps maps, bool isIPv6, bool isDatagram)
{
    /// <summary>A service may change between two lookups; then the choice begins again.</summary>
    private const int Attempts = 3;

    /// <summary>2^64 by the golden ratio: the upper half of a product with it is a good hash (Knuth, TAOCP §6.4).</summary>
    private const ulong Fibonacci = 0x9e37_79b9_7f4a_7c15;

    // The stack.
    private const int Namespace = -8, Now = -16;
    private const int Asked = -56, Chosen = Asked + Choice.ChosenAt;
    private const int Key = -104;
    private const int Flow = -136, Client = -168, Value = -200;
    private const int Header = -216, Slots = Header + ServiceValue.SlotsAt, Affinity = Header + ServiceValue.AffinityAt, UdpSeconds = Header + ServiceValue.UdpSecondsAt;

    private readonly BpfAssembler _code = new();

    public BpfAssembler Write()
    {
        _code.Move(Context, R1).Load(Word, R8, Context, Protocol)
            .JumpIf(R8, Equal, Udp, "covered").JumpIf(R8, Equal, Tcp, "covered").JumpIf(R8, NotEqual, Mptcp, "done")
            .Label("covered").ReadCookie(BpfHelper.GetNetnsCookie, Namespace).ReadPeer(isIPv6, Asked).Copy(Stack, Chosen, Stack, Asked, 5);
        RedirectNames();
        FindService();
        if (isDatagram)
        {
            // A socket that has asked before stays with its backend: choosing for each datagram would tear QUIC and the like apart.
            BeginFlow(FlowKey.Forth, Asked).Lookup(maps.Flows, Flow);
            TakeRemembered(UdpSeconds, 0, "new");
            _code.Store(DoubleWord, R7, FlowValue.UsedAt, R3).Jump("back").Label("new");
        }

        ChooseSlot();
        Remember();
        Rewrite();
        Refuse();
        LeaveAlone();
        return _code.Label("done").Return(GoOn);
    }

    private void RedirectNames() => _code
        .Load(Word, R1, Context, UserPort).JumpIf(R1, NotEqual, DnsPort, "service")
        .Lookup(maps.Resolvers, Namespace).JumpIfZero(R0, "service").JumpIfDiffers(R0, 0, Asked, "service")
        .Load(Word, R1, R0, ResolverValue.UdpPortAt).JumpIf(R8, Equal, Udp, "port").Load(Word, R1, R0, ResolverValue.TcpPortAt)
        .Label("port").JumpIfZero(R1, "service").Store(Word, Stack, Chosen + Peer.PortAt, R1).Jump("rewrite");

    /// <summary>Copies the header to the stack; for TCP R7 = its turn. Other protocols take none: libc connects UDP sockets merely to sort addresses.</summary>
    private void FindService()
    {
        _code
            .Label("service").Lookup(maps.Clients, Namespace).JumpIfZero(R0, isDatagram ? "done" : "stranger")
            .Load(DoubleWord, R2, R0, ClientValue.ScopeAt).Store(DoubleWord, Stack, Key, R2)
            .Copy(Stack, Key + ServiceKey.VipAt, Stack, Asked)
            .Load(Word, R1, Stack, Asked + 12).Compute32(Xor, R2, R1).Store(Word, Stack, Header, R2).Move(R9, 0)
            .Clear(Client, 8) // the verifier cannot see that only who has made this key uses it
            .Label("again").Add(R9, 1).JumpIf(R9, Greater, Attempts, "refuse")
            .Store(Word, Stack, Key + ServiceKey.SlotAt, ServiceKey.Header).Clear(Key + ServiceKey.BackendAt)

            // Twice: a lookup can pass between an entry and the one that replaces it.
            .Lookup(maps.Services, Key).JumpIf(R0, NotEqual, 0, "header").Lookup(maps.Services, Key).JumpIfZero(R0, "direct")
            .Label("header").Copy(Stack, Slots, R0, ServiceValue.SlotsAt, 3).JumpIfDiffers(R0, 0, Header, "again", words: 1);
        if (isDatagram)
        {
            // An answer to a client that really has this address.
            BeginFlow(FlowKey.Direct, Asked).Lookup(maps.Flows, Flow).JumpIf(R0, NotEqual, 0, "direct");
        }

        _code.Load(Word, R1, Stack, Slots).JumpIfZero(R1, "empty").Move(R7, 1);
        if (!isDatagram)
        {
            _code.JumpIf(R8, Equal, Udp, "found").AtomicAdd(Word, R0, ServiceValue.TurnAt, R7, fetch: true).Label("found");
        }
    }

    /// <summary>R0 is a <see cref="FlowValue"/> or 0. Goes on when it is young enough and its backend still takes flows: that is chosen, R7 is the value and R3 the time.</summary>
    private void TakeRemembered(int seconds, int correction, string otherwise) => _code
        .JumpIfZero(R0, otherwise).Move(R7, R0).Call(BpfHelper.KtimeGetNs).Store(DoubleWord, Stack, Now, R0)
        .Load(Word, R1, Stack, seconds).Add(R1, correction).Compute(Multiply, R1, 1_000_000_000).Load(DoubleWord, R2, R7, FlowValue.UsedAt).Add(R1, R2).JumpIf(R0, Greater, R1, otherwise)
        .Copy(Stack, Chosen, R7, 0).Copy(Stack, Key + ServiceKey.BackendAt, Stack, Chosen).Store(Word, Stack, Key + ServiceKey.SlotAt, ServiceKey.Member)
        .Lookup(maps.Services, Key).JumpIfZero(R0, otherwise).Load(Word, R1, R0, ServiceValue.WeightAt).JumpIfZero(R1, otherwise).Load(DoubleWord, R3, Stack, Now);

    private void ChooseSlot()
    {
        _code.Load(Word, R1, Stack, Affinity).JumpIf(R1, NotEqual, 0, "affinity");
        if (!isDatagram)
        {
            _code.JumpIf(R8, NotEqual, Udp, "slot");
        }

        // By the socket: the same again when its flow was pushed out of the map.
        _code.Move(R1, Context).Call(BpfHelper.GetSocketCookie).Move(R7, R0).Jump("hash").Label("affinity");
        IdentifyClient();
        _code.Load(Word, R1, Stack, Affinity).JumpIf(R1, Equal, 1, "unknown").Lookup(maps.Remembered, Client);
        TakeRemembered(Affinity, -1, "unknown");
        _code.Jump("chosen").Label("unknown").Load(DoubleWord, R7, Stack, Client).Load(DoubleWord, R1, Stack, Namespace).Compute(Xor, R7, R1)
            .Label("hash").Move64(R1, Fibonacci).Compute(Multiply, R7, R1).Compute(ShiftRight, R7, 32)
            .Label("slot").Load(Word, R1, Stack, Slots).Compute32(Modulo, R7, R1).Store(Word, Stack, Key + ServiceKey.SlotAt, R7).Clear(Key + ServiceKey.BackendAt)
            .Lookup(maps.Services, Key).JumpIfZero(R0, "again").Copy(Stack, Chosen, R0, ServiceValue.DataAt).JumpIfDiffers(R0, 0, Header, "again", words: 1)
            .Label("chosen");
    }

    /// <summary>
    /// Makes the key of the client: the address that the socket is bound to, or else its namespace, as no source is chosen yet. The owner is that number XOR the namespace's cookie.
    /// </summary>
    private void IdentifyClient()
    {
        _code.Load(DoubleWord, R3, Context, Sock).Load(Word, R7, R3, SockSourceIp4).ToBigEndian(R7, 32).Move64(R4, Fibonacci);
        if (isIPv6)
        {
            _code.Load(Word, R1, Stack, Asked + 8).Compute32(Xor, R1, unchecked((int)Address.Mapped))
                .Load(DoubleWord, R2, Stack, Asked).Compute(Or, R1, R2).JumpIfZero(R1, "source").Move(R7, 0);
            for (int i = 0; i < 16; i += 4)
            {
                _code.Load(Word, R1, R3, SockSourceIp6 + i).ToBigEndian(R1, 32).Compute(Multiply, R7, R4).Add(R7, R1);
            }
        }

        _code.Label("source").Load(DoubleWord, R1, Stack, Namespace).JumpIf(R7, NotEqual, 0, "bound").Move(R7, R1).Compute(Multiply, R7, R4)
            .Label("bound").Compute(Xor, R7, R1).Store(DoubleWord, Stack, Client, R7).Copy(Stack, Client + FlowKey.PeerAt, Stack, Asked).Clear(Client + FlowKey.PeerAt + Peer.PortAt, 2);
    }

    private void Remember()
    {
        _code.Load(Word, R1, Stack, Affinity).JumpIf(R1, LessOrEqual, 1, "anonymous");
        WriteValue(Chosen).Update(maps.Remembered, Client, Value).Label("anonymous");
        if (isDatagram)
        {
            WriteValue(Chosen).Update(maps.Flows, Flow, Value).Label("back");

            // Looked at with every datagram, so that it is never pushed out before the entry that leads forth.
            BeginFlow(FlowKey.Back, Chosen).Lookup(maps.Flows, Flow).JumpIfZero(R0, "write back").JumpIfDiffers(R0, 0, Asked, "write back").Jump("rewrite").Label("write back");
            WriteValue(Asked).Update(maps.Flows, Flow, Value);
        }
        else
        {
            // When a backend goes that nobody has chosen, no sockets need be looked for.
            _code.Copy(Stack, Key + ServiceKey.BackendAt, Stack, Chosen).Store(Word, Stack, Key + ServiceKey.SlotAt, ServiceKey.Member)
                .Lookup(maps.Services, Key).JumpIfZero(R0, "again").JumpIf(R8, Equal, Udp, "used by udp").Store(BpfSize.Byte, R0, ServiceValue.UsedByTcpAt, 1).Jump("rewrite")
                .Label("used by udp").Store(BpfSize.Byte, R0, ServiceValue.UsedByUdpAt, 1);
        }
    }

    private void Rewrite()
    {
        _code.Label("rewrite");
        if (!isDatagram)
        {
            // The kernel's own sockets, as below multipath TCP, are closed without a program. Their places stay taken, which costs later ones time and nothing else.
            _code.JumpIf(R8, NotEqual, Tcp, "storage").GetPlace(maps, "storage").Move(R9, R0).JumpIf(R1, Equal, R7, "place")
                .Move(R0, 0).CompareExchange(DoubleWord, R9, 0, R7).JumpIf(R0, NotEqual, 0, "storage")
                .Label("place").Copy(R9, StreamChoice.ChoiceAt, Stack, Asked, 10).Jump("write").Label("storage");
        }

        _code.GetChoice(maps, create: true);
        if (!isDatagram)
        {
            _code.JumpIfZero(R0, "write").Copy(R0, 0, Stack, Asked, 10).Label("write");
        }

        _code.WriteAddress(isIPv6, Stack, Chosen).Copy(Context, UserPort, Stack, Chosen + Peer.PortAt, 1).Jump("done");
    }

    /// <summary>A UDP socket is connected to the virtual address itself then, and moved when a backend comes.</summary>
    private void Refuse() => (isDatagram ? _code.Label("empty") : _code.Label("empty").JumpIf(R8, Equal, Udp, "direct"))
        .Label("refuse").Move(R1, -(int)Errno.ECONNREFUSED).Call(BpfHelper.SetRetval).Return(0);

    /// <summary>The address is no virtual one: answers from it must not seem to come from one that the socket asked before.</summary>
    private void LeaveAlone()
    {
        _code.Label("direct");
        if (isDatagram)
        {
            _code.GetChoice(maps, create: false).JumpIfZero(R0, "done");
            BeginFlow(FlowKey.Back, Asked).LoadMap(R1, maps.Flows).StackAddress(R2, Flow).Call(BpfHelper.MapDeleteElem);
        }
        else
        {
            _code.FreePlace(maps, "stranger").LoadMap(R1, maps.Choices).Load(DoubleWord, R2, Context, Sock).Call(BpfHelper.SkStorageDelete);
        }
    }

    private BpfAssembler BeginFlow(int way, int peer) =>
        _code.ReadCookie(BpfHelper.GetSocketCookie, Flow).Copy(Stack, Flow + FlowKey.PeerAt, Stack, peer, 5).Store(Word, Stack, Flow + FlowKey.WayAt, way);

    private BpfAssembler WriteValue(int address) => _code
        .Call(BpfHelper.KtimeGetNs).Store(DoubleWord, Stack, Value + FlowValue.UsedAt, R0).Copy(Stack, Value, Stack, address).Copy(Stack, Value + FlowValue.NamespaceAt, Stack, Namespace, 2);
}
