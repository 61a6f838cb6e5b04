using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>
/// The program for getpeername(2) or recvmsg(2): shows the address that the socket asked for. One that never asked for a virtual address
/// pays one look at its storage, and for a datagram one at its namespace.
/// </summary>
internal sealed class ReturningProgram : SocketProgram
{
    private readonly Struct<FlowKey> _flow;
    private readonly Struct<Peer> _sender;

    public ReturningProgram(SocketMaps maps, bool isIPv6, bool isDatagram)
        : base(maps, isIPv6)
    {
        _flow = Allocate<FlowKey>();
        _sender = _flow.Part(f => f.Peer);
        Struct<Choice> choice = isDatagram ? FindDatagramChoice() : FindStreamChoice();
        ReadPeer(_sender);
        If(Same(choice.Part(c => c.Chosen), _sender), () => WritePeer(choice.Part(c => c.Asked)), isDatagram ? ShowUnconnected : null);
        Finish();
    }

    private Struct<Choice> FindStreamChoice()
    {
        Variable cookie = NewVariable(), address = NewVariable();
        Struct<StreamChoice> place = PeekPlace(cookie);
        If(place.Exists && place[p => p.Owner] == cookie, () => Set(address, place.Part(p => p.Choice).Address), otherwise: () =>
        {
            Set(address, PeekChoice(create: false).Address);
            Goto(Done, when: address == 0);
        });
        return new(address);
    }

    private Struct<Choice> FindDatagramChoice()
    {
        ReadNamespace();
        Struct<ClientValue> client = Peek(Maps.Clients, Namespace);
        If(client.Exists, () =>
        {
            Struct<ServiceKey> key = Allocate<ServiceKey>();
            Set(key[k => k.Scope], client[c => c.Scope]);
            ReadPeer(_sender);
            Copy(key.Part(k => k.Vip), _sender.Part(p => p.Address));

            // No backend sends from a virtual address. This is a client of a published port, whose answer must not be balanced.
            If(PeekService(key, ServiceKey.Header).Exists, () =>
            {
                Struct<FlowValue> nothing = Allocate<FlowValue>();
                Set(_flow[f => f.Owner], SocketCookie);
                Set(_flow[f => f.Way], FlowKey.Direct);
                Clear(nothing);
                Update(Maps.Flows, _flow, nothing);
            });
        });

        Struct<Choice> choice = PeekChoice(create: false);
        Goto(Done, when: !choice.Exists);
        return choice;
    }

    private void ShowUnconnected()
    {
        Set(_flow[f => f.Owner], SocketCookie);
        Set(_flow[f => f.Way], FlowKey.Back);
        Struct<FlowValue> back = Peek(Maps.Flows, _flow);
        If(back.Exists, () => WriteAddress(back.Part(f => f.Address)), otherwise: () =>
        {
            Struct<ResolverValue> resolver = Peek(Maps.Resolvers, Namespace);
            If(resolver.Exists && resolver[r => r.UdpPort] == _sender[p => p.Port]
                && Same(resolver.Part(r => r.Server), _sender.Part(p => p.Address)), () => Set(Request.RawUserPort, DnsPort));
        });
    }
}
