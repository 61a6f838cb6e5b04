using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>What the socket balancer's programs have in common.</summary>
internal abstract class SocketProgram : ProgramWriter
{
    protected const int Tcp = 6, Udp = 17, Mptcp = 262;
    protected const int GoOn = 1;

    private readonly bool _isIPv6;

    protected SocketProgram(SocketMaps maps, bool isIPv6 = false) =>
        (Maps, _isIPv6, Done, Namespace) = (maps, isIPv6, NewLabel(), Allocate<ulong>());

    protected static long DnsPort => Peer.PortOf(53);

    protected static SockAddr Request { get; } = new(Context);

    protected static Value SocketCookie => Call(BpfHelper.GetSocketCookie, Context);

    protected SocketMaps Maps { get; }

    /// <summary>Lets the system call go on.</summary>
    protected Label Done { get; }

    /// <summary>The cookie of the socket's namespace, after <see cref="ReadNamespace"/>.</summary>
    protected Struct<ulong> Namespace { get; }

    protected void ReadNamespace() => Set(Namespace[n => n], Call(BpfHelper.GetNetnsCookie, Context));

    /// <summary>Copies the system call's address and port.</summary>
    protected void ReadPeer(Struct<Peer> peer)
    {
        Struct<Address> address = peer.Part(p => p.Address);
        if (_isIPv6)
        {
            for (int word = 0; word < 4; word++)
            {
                Set(WordOf(address, word), Request.UserIp6(word));
            }
        }
        else
        {
            Clear(address.Part(a => a.Head));
            Set(address[a => a.Word2], Address.Mapped);
            Set(address[a => a.Word3], Request.UserIp4);
        }

        Set(peer[p => p.Port], Request.RawUserPort);
    }

    /// <summary>Changes the system call's address.</summary>
    protected void WriteAddress(Struct<Address> address)
    {
        for (int word = _isIPv6 ? 0 : 3; word < 4; word++)
        {
            Set(_isIPv6 ? Request.UserIp6(word) : Request.UserIp4, WordOf(address, word));
        }
    }

    protected void WritePeer(Struct<Peer> peer)
    {
        WriteAddress(peer.Part(p => p.Address));
        Set(Request.RawUserPort, peer[p => p.Port]);
    }

    /// <summary>The socket's own storage.</summary>
    protected Struct<Choice> PeekChoice(bool create) =>
        new(Peek(Call(BpfHelper.SkStorageGet, Maps.Choices, Request.Sk, 0, create ? 1 : 0)));

    /// <summary>The socket's place among the streams, whoever has it. The variable gets the socket's cookie.</summary>
    protected Struct<StreamChoice> PeekPlace(Variable cookie)
    {
        Struct<int> index = Allocate<int>();
        Set(cookie, SocketCookie);
        Set(index[i => i], cookie & (StreamChoice.Places - 1));
        return Peek(Maps.Streams, index);
    }

    protected void FreePlace(Variable cookie)
    {
        Struct<StreamChoice> place = PeekPlace(cookie);
        If(place.Exists && place[p => p.Owner] == cookie, () => Set(place[p => p.Owner], 0));
    }

    /// <summary>Looks up an entry of the service whose scope and VIP the key has, other than a member.</summary>
    protected Struct<ServiceValue> PeekService(Struct<ServiceKey> key, Value slot)
    {
        Set(key[k => k.Slot], slot);
        Clear(key.Part(k => k.Backend));
        return Peek(Maps.Services, key);
    }

    protected void Finish()
    {
        Mark(Done);
        Return(GoOn);
    }

    private static Field WordOf(Struct<Address> address, int word) => new(address.Address + (sizeof(uint) * word), sizeof(uint));
}
