using SwarmNet.Bpf;
using static SwarmNet.Bpf.BpfCondition;
using static SwarmNet.Bpf.BpfRegister;
using static SwarmNet.Bpf.BpfSize;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>What the programs have in common. R6 is the context throughout; these steps spoil R0 to R5.</summary>
internal static class SocketProgram
{
    public const BpfRegister Context = R6;
    public const BpfRegister Stack = R10;

    // struct bpf_sock_addr, and struct bpf_sock.
    public const int UserIp4 = 4, UserIp6 = 8, UserPort = 24, Protocol = 36, Sock = 64;
    public const int SockType = 8, SockProtocol = 12, SockSourceIp4 = 24, SockSourceIp6 = 28;

    public const int Icmp = 1, Tcp = 6, Udp = 17, Icmp6 = 58, Mptcp = 262;
    public const int GoOn = 1;

    /// <summary>On the stack, below all that the programs keep there.</summary>
    private const int PlaceKey = -220;

    public static readonly int DnsPort = (int)Peer.PortOf(53);

    /// <summary>Copies an address, or so many words.</summary>
    public static BpfAssembler Copy(this BpfAssembler code, BpfRegister to, int toOffset, BpfRegister from, int offset, int words = 4)
    {
        for (int i = 0; i < 4 * words; i += 4)
        {
            code.Load(Word, R1, from, offset + i).Store(Word, to, toOffset + i, R1);
        }

        return code;
    }

    /// <summary>Zeros on the stack.</summary>
    public static BpfAssembler Clear(this BpfAssembler code, int offset, int words = 4)
    {
        for (int i = 0; i < 4 * words; i += 4)
        {
            code.Store(Word, Stack, offset + i, 0);
        }

        return code;
    }

    /// <summary>Compares an address, or so many words, with one on the stack.</summary>
    public static BpfAssembler JumpIfDiffers(this BpfAssembler code, BpfRegister one, int offset, int stackOffset, string label, int words = 4)
    {
        for (int i = 0; i < 4 * words; i += 4)
        {
            code.Load(Word, R1, one, offset + i).Load(Word, R2, Stack, stackOffset + i).JumpIf(R1, NotEqual, R2, label);
        }

        return code;
    }

    /// <summary>Puts the system call's address and port on the stack, as a <see cref="Peer"/>.</summary>
    public static BpfAssembler ReadPeer(this BpfAssembler code, bool isIPv6, int offset) =>
        (isIPv6 ? code.Copy(Stack, offset, Context, UserIp6) : code.Clear(offset, 2).Store(Word, Stack, offset + 8, unchecked((int)Address.Mapped)).Copy(Stack, offset + 12, Context, UserIp4, 1))
            .Copy(Stack, offset + Peer.PortAt, Context, UserPort, 1);

    /// <summary>Changes the system call's address.</summary>
    public static BpfAssembler WriteAddress(this BpfAssembler code, bool isIPv6, BpfRegister from, int offset) =>
        isIPv6 ? code.Copy(Context, UserIp6, from, offset) : code.Copy(Context, UserIp4, from, offset + 12, 1);

    /// <summary>R0 = the socket's <see cref="Choice"/>, or 0.</summary>
    public static BpfAssembler GetChoice(this BpfAssembler code, SocketMaps maps, bool create) =>
        code.LoadMap(R1, maps.Choices).Load(DoubleWord, R2, Context, Sock).Move(R3, 0).Move(R4, create ? 1 : 0).Call(BpfHelper.SkStorageGet);

    /// <summary>R0 = the socket's place among the <see cref="StreamChoice"/>s, R1 = its owner, R7 = the socket's cookie.</summary>
    public static BpfAssembler GetPlace(this BpfAssembler code, SocketMaps maps, string otherwise) => code
        .Move(R1, Context).Call(BpfHelper.GetSocketCookie).Move(R7, R0).Compute(BpfOperation.And, R0, StreamChoice.Places - 1).Store(Word, Stack, PlaceKey, R0)
        .Lookup(maps.Streams, PlaceKey).JumpIfZero(R0, otherwise).Load(DoubleWord, R1, R0, 0);

    /// <summary>Frees the place if it is the socket's; then comes <paramref name="label"/>.</summary>
    public static BpfAssembler FreePlace(this BpfAssembler code, SocketMaps maps, string label) =>
        code.GetPlace(maps, label).JumpIf(R1, NotEqual, R7, label).Store(DoubleWord, R0, 0, 0).Label(label);

    /// <summary>Puts the cookie of the socket or of its namespace on the stack.</summary>
    public static BpfAssembler ReadCookie(this BpfAssembler code, BpfHelper whose, int offset) => code.Move(R1, Context).Call(whose).Store(DoubleWord, Stack, offset, R0);

    /// <summary>
    /// For getpeername(2) and, with <paramref name="isDatagram"/>, recvmsg(2): shows the address that the socket asked for. One that never
    /// asked for a virtual address pays one look at its storage, and for a datagram one at its namespace.
    /// </summary>
    public static BpfAssembler Back(SocketMaps maps, bool isIPv6, bool isDatagram)
    {
        const int Flow = -32, Sender = Flow + FlowKey.PeerAt, Namespace = -40;
        BpfAssembler code = new BpfAssembler().Move(Context, R1);
        if (!isDatagram)
        {
            code.GetPlace(maps, "storage").JumpIf(R1, NotEqual, R7, "storage").Add(R0, StreamChoice.ChoiceAt).Jump("choice").Label("storage");
        }
        else
        {
            // No backend sends from a virtual address. This is a client of a published port, whose answer must not be balanced.
            const int Key = -88, Value = -120;
            code.ReadCookie(BpfHelper.GetNetnsCookie, Namespace).Lookup(maps.Clients, Namespace).JumpIfZero(R0, "ordinary")
                .Load(DoubleWord, R2, R0, ClientValue.ScopeAt).Store(DoubleWord, Stack, Key, R2)
                .ReadPeer(isIPv6, Sender).Copy(Stack, Key + ServiceKey.VipAt, Stack, Sender)
                .Store(Word, Stack, Key + ServiceKey.SlotAt, ServiceKey.Header).Clear(Key + ServiceKey.BackendAt)
                .Lookup(maps.Services, Key).JumpIfZero(R0, "ordinary")
                .ReadCookie(BpfHelper.GetSocketCookie, Flow).Store(Word, Stack, Flow + FlowKey.WayAt, FlowKey.Direct)
                .Clear(Value, 8).Update(maps.Flows, Flow, Value).Label("ordinary");
        }

        code.GetChoice(maps, create: false).JumpIfZero(R0, "done")
            .Label("choice").ReadPeer(isIPv6, Sender).JumpIfDiffers(R0, Choice.ChosenAt, Sender, "unconnected", words: 5)
            .WriteAddress(isIPv6, R0, Choice.AskedAt).Copy(Context, UserPort, R0, Choice.AskedAt + Peer.PortAt, 1).Jump("done")
            .Label("unconnected");
        if (isDatagram)
        {
            code.ReadCookie(BpfHelper.GetSocketCookie, Flow).Store(Word, Stack, Flow + FlowKey.WayAt, FlowKey.Back).Lookup(maps.Flows, Flow).JumpIfZero(R0, "resolver")
                .WriteAddress(isIPv6, R0, 0).Jump("done")
                .Label("resolver").ReadCookie(BpfHelper.GetNetnsCookie, Namespace).Lookup(maps.Resolvers, Namespace).JumpIfZero(R0, "done")
                .JumpIfDiffers(R0, 0, Sender, "done", words: 5).Move(R1, DnsPort).Store(Word, Context, UserPort, R1);
        }

        return code.Label("done").Return(GoOn);
    }

    /// <summary>For the last close(2).</summary>
    public static BpfAssembler Release(SocketMaps maps) =>
        new BpfAssembler().Move(Context, R1).Load(Word, R1, Context, SockProtocol).JumpIf(R1, NotEqual, Tcp, "done").FreePlace(maps, "done").Return(GoOn);

    /// <summary>For socket(2): tells of the first socket of a namespace that is neither balanced by these programs nor for ping. SCTP, say, or a raw one.</summary>
    public static BpfAssembler Create(SocketMaps maps)
    {
        const int Namespace = -8, Raw = 3;
        return new BpfAssembler().Move(Context, R1).Load(Word, R2, Context, SockProtocol).JumpIf(R2, Equal, Icmp, "done").JumpIf(R2, Equal, Icmp6, "done")
            .Load(Word, R3, Context, SockType).JumpIf(R3, Equal, Raw, "uncovered")
            .JumpIf(R2, Equal, Tcp, "done").JumpIf(R2, Equal, Udp, "done").JumpIf(R2, Equal, Mptcp, "done")
            .Label("uncovered").ReadCookie(BpfHelper.GetNetnsCookie, Namespace).Lookup(maps.Clients, Namespace).JumpIfZero(R0, "done")
            .Load(DoubleWord, R1, R0, ClientValue.HasUncoveredAt).JumpIf(R1, NotEqual, 0, "done").Store(DoubleWord, R0, ClientValue.HasUncoveredAt, 1)
            .LoadMap(R1, maps.Uncovered).StackAddress(R2, Namespace).Move(R3, sizeof(ulong)).Move(R4, 0).Call(BpfHelper.RingbufOutput)
            .Label("done").Return(GoOn);
    }
}
