using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>The program for socket(2): reports a namespace's first socket that is neither balanced nor for ping.</summary>
internal sealed class CreatingProgram : SocketProgram
{
    private const int Icmp = 1, Icmp6 = 58, Raw = 3;

    public CreatingProgram(SocketMaps maps)
        : base(maps)
    {
        var socket = new Sock(Context);
        Variable protocol = NewVariable();
        Set(protocol, socket.Protocol);
        Goto(Done, when: protocol == Icmp || protocol == Icmp6);
        Goto(Done, when: socket.Type != Raw && (protocol == Tcp || protocol == Udp || protocol == Mptcp));
        ReadNamespace();
        Struct<ClientValue> client = Peek(maps.Clients, Namespace);
        If(client.Exists && client[c => c.HasUncovered] == 0, () =>
        {
            Set(client[c => c.HasUncovered], 1);
            Do(Call(BpfHelper.RingbufOutput, maps.Uncovered, Namespace.Address, Namespace.Length, 0));
        });
        Finish();
    }
}

/// <summary>The program for the last close(2).</summary>
internal sealed class ReleasingProgram : SocketProgram
{
    public ReleasingProgram(SocketMaps maps)
        : base(maps)
    {
        If(new Sock(Context).Protocol == Tcp, () => FreePlace(NewVariable()));
        Finish();
    }
}
