using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;
using SwarmNet.Linux;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>
/// The program for connect(2) or sendmsg(2): puts a backend in the place of a virtual address, and the resolver's port in that of 53.
/// </summary>
internal sealed class ChoosingProgram : SocketProgram
{
    /// <summary>A service may change between two lookups; then the choice begins again.</summary>
    private const int MaxAttempts = 3;

    /// <summary>2^64 by the golden ratio: the upper half of a product with it is a good hash (Knuth, TAOCP §6.4).</summary>
    private const long Fibonacci = unchecked((long)0x9e37_79b9_7f4a_7c15);

    private readonly bool _isIPv6, _isDatagram;
    private readonly Variable _protocol, _attempts;

    // The number that chooses the slot. Before and after that, it holds whatever must outlast a call.
    private readonly Variable _number;

    private readonly Struct<Choice> _choice;
    private readonly Struct<Peer> _asked, _chosen;
    private readonly Struct<ServiceKey> _key;
    private readonly Struct<ServiceValue> _header;
    private readonly Struct<FlowKey> _flow, _client;
    private readonly Struct<FlowValue> _value;
    private readonly Label _again, _rewrite, _empty, _refuse, _direct, _foreign;

    public ChoosingProgram(SocketMaps maps, bool isIPv6, bool isDatagram)
        : base(maps, isIPv6)
    {
        (_isIPv6, _isDatagram, _protocol, _attempts, _number) = (isIPv6, isDatagram, NewVariable(), NewVariable(), NewVariable());
        (_choice, _key, _header) = (Allocate<Choice>(), Allocate<ServiceKey>(), Allocate<ServiceValue>());
        (_flow, _client, _value) = (Allocate<FlowKey>(), Allocate<FlowKey>(), Allocate<FlowValue>());
        (_asked, _chosen) = (_choice.Part(c => c.Asked), _choice.Part(c => c.Chosen));
        (_again, _rewrite, _empty, _refuse, _direct, _foreign) = (NewLabel(), NewLabel(), NewLabel(), NewLabel(), NewLabel(), NewLabel());

        Set(_protocol, Request.Protocol);
        Goto(Done, when: _protocol != Udp && _protocol != Tcp && _protocol != Mptcp);
        ReadNamespace();
        ReadPeer(_asked);
        Copy(_chosen, _asked);
        RedirectNames();
        FindService();
        if (isDatagram)
        {
            ChooseForDatagram();
        }
        else
        {
            ChooseForConnection();
        }

        Mark(_rewrite);
        KeepChoice();
        WritePeer(_chosen);
        Goto(Done);
        Refuse();
        LeaveAlone();
        Finish();
    }

    private Struct<Address> Vip => _asked.Part(p => p.Address);

    private Struct<Address> Backend => _chosen.Part(p => p.Address);

    private Field Affinity => _header[h => h.Affinity];

    private void RedirectNames() => If(Request.RawUserPort == DnsPort, () =>
    {
        Struct<ResolverValue> resolver = Peek(Maps.Resolvers, Namespace);
        If(resolver.Exists && Same(resolver.Part(r => r.Server), Vip), () =>
        {
            Set(_number, resolver[r => r.UdpPort]);
            If(_protocol != Udp, () => Set(_number, resolver[r => r.TcpPort]));
            If(_number != 0, () =>
            {
                Set(_chosen[p => p.Port], _number);
                Goto(_rewrite);
            });
        });
    });

    /// <summary>Copies the header to the stack. Only TCP takes a turn: libc connects UDP sockets merely to sort addresses.</summary>
    private void FindService()
    {
        Struct<ClientValue> client = Peek(Maps.Clients, Namespace);
        Goto(_isDatagram ? Done : _foreign, when: !client.Exists);
        Set(_number, client[c => c.Scope]);
        Set(_key[k => k.Scope], _number);
        Copy(_key.Part(k => k.Vip), Vip);
        Set(_header[h => h.Check], _number ^ Vip[a => a.Word3]);
        Set(_attempts, 0);

        // The verifier cannot see that only who has made this key uses it.
        Clear(_client);
        Mark(_again);
        Set(_attempts, _attempts + 1);
        Goto(_refuse, when: _attempts > MaxAttempts);

        // Twice: a lookup can pass between an entry and the one that replaces it. Either way the result is that of the last call.
        Struct<ServiceValue> header = PeekService(_key, ServiceKey.Header);
        If(!header.Exists, () =>
        {
            header = Peek(Maps.Services, _key);
            Goto(_direct, when: !header.Exists);
        });
        Copy(_header.Part(h => h.Data), header.Part(h => h.Data));
        RetryIfReplaced(header);
        if (_isDatagram)
        {
            // An answer to a client that really has this address.
            Goto(_direct, when: Peek(Maps.Flows, FlowOf(FlowKey.Direct, _asked)).Exists);
        }

        Goto(_empty, when: _header[h => h.Slots] == 0);
        if (!_isDatagram)
        {
            If(_protocol != Udp, () => Set(_number, FetchAdd(header[h => h.Scratch], 1)));
        }
    }

    private void RetryIfReplaced(Struct<ServiceValue> entry) => Goto(_again, when: entry[e => e.Check] != _header[h => h.Check]);

    private void ChooseForDatagram()
    {
        // A socket that has asked before stays with its backend: choosing for each datagram would tear QUIC and the like apart.
        Label known = NewLabel();
        IfRemembered(Maps.Flows, FlowOf(FlowKey.Forth, _asked), _header[h => h.UdpSeconds], (flow, now) =>
        {
            Set(flow[f => f.UsedNanoseconds], now);
            Goto(known);
        });
        ChooseBackend();
        Update(Maps.Flows, _flow, ValueOf(Backend));

        // Looked at with every datagram, so that it is never pushed out before the entry that leads forth.
        Mark(known);
        Struct<FlowValue> back = Peek(Maps.Flows, FlowOf(FlowKey.Back, _chosen));
        If(!back.Exists || !Same(back.Part(f => f.Address), Vip), () => Update(Maps.Flows, _flow, ValueOf(Vip)));
    }

    /// <summary>Marks the backend as used. When one goes that nobody has chosen, no sockets need be looked for.</summary>
    private void ChooseForConnection()
    {
        ChooseBackend();
        Struct<ServiceValue> member = PeekMember();
        Goto(_again, when: !member.Exists);
        If(_protocol == Udp, () => Set(member[m => m.UdpUse], 1), otherwise: () => Set(member[m => m.TcpUse], 1));
    }

    private void ChooseBackend()
    {
        Label slot = NewLabel(), chosen = NewLabel();
        If(Affinity == 0, () =>
        {
            if (!_isDatagram)
            {
                Goto(slot, when: _protocol != Udp);
            }

            // By the socket: the same again when its flow was pushed out of the map.
            Set(_number, SocketCookie);
        }, otherwise: () =>
        {
            IdentifyClient();
            If(Affinity != 1, () => IfRemembered(Maps.Remembered, _client, Affinity - 1, (_, _) => Goto(chosen)));
            Set(_number, _client[c => c.Owner] ^ Namespace[n => n]);
        });
        Set(_number, (_number * Fibonacci) >> 32);

        Mark(slot);
        Set(_number, _number % _header[h => h.Slots]);
        Struct<ServiceValue> entry = PeekService(_key, _number);
        Goto(_again, when: !entry.Exists);
        Copy(Backend, entry.Part(e => e.Data));
        RetryIfReplaced(entry);

        Mark(chosen);
        If(Affinity > 1, () => Update(Maps.Remembered, _client, ValueOf(Backend)));
    }

    /// <summary>Chooses the backend of an entry that is young enough, if that still takes flows.</summary>
    private void IfRemembered(BpfMap<FlowKey, FlowValue> map, Struct<FlowKey> key, Value seconds, Action<Struct<FlowValue>, Value> then)
    {
        var flow = new Struct<FlowValue>(_number);
        Set(_number, Peek(map, key).Address);
        If(flow.Exists, () =>
        {
            Value time = Peek(Call(BpfHelper.KtimeGetNs));
            Field now = Let(time);
            If(time <= (seconds * 1_000_000_000) + flow[f => f.UsedNanoseconds], () =>
            {
                Copy(Backend, flow.Part(f => f.Address));
                Struct<ServiceValue> member = PeekMember();
                If(member.Exists && member[m => m.Weight] != 0, () => then(flow, now));
            });
        });
    }

    /// <summary>
    /// Makes the key of the client: the address that the socket is bound to, or else its namespace, as no source is chosen yet. The owner
    /// is that number XOR the namespace's cookie.
    /// </summary>
    private void IdentifyClient()
    {
        var socket = new Sock(Request.Sk);
        Set(_number, socket.SrcIp4.BigEndian);
        if (_isIPv6)
        {
            If(Vip[a => a.Head] != 0 || Vip[a => a.Word2] != Address.Mapped, () =>
            {
                Set(_number, socket.SrcIp6(0).BigEndian);
                for (int word = 1; word < 4; word++)
                {
                    Set(_number, (_number * Fibonacci) + socket.SrcIp6(word).BigEndian);
                }
            });
        }

        If(_number == 0, () => Set(_number, Namespace[n => n] * Fibonacci));
        Set(_client[c => c.Owner], _number ^ Namespace[n => n]);
        Copy(_client.Part(c => c.Peer.Address), Vip);
    }

    private void KeepChoice()
    {
        if (_isDatagram)
        {
            // Empty storage shows that the socket has used a virtual address.
            PeekChoice(create: true);
            return;
        }

        // The kernel's own sockets, as below multipath TCP, are closed without a program. Their places stay taken, which costs later ones
        // time and nothing else.
        Label kept = NewLabel();
        If(_protocol == Tcp, () =>
        {
            var place = new Struct<StreamChoice>(_attempts);
            Set(_attempts, PeekPlace(_number).Address);
            If(place.Exists && (place[p => p.Owner] == _number || CompareExchange(place[p => p.Owner], 0, _number) == 0), () =>
            {
                Copy(place.Part(p => p.Choice), _choice);
                Goto(kept);
            });
        });
        Struct<Choice> storage = PeekChoice(create: true);
        If(storage.Exists, () => Copy(storage, _choice));
        Mark(kept);
    }

    /// <summary>Without a backend, a UDP socket is connected to the virtual address itself, and moved when one comes.</summary>
    private void Refuse()
    {
        Mark(_empty);
        if (!_isDatagram)
        {
            Goto(_direct, when: _protocol == Udp);
        }

        Mark(_refuse);
        Do(Call(BpfHelper.SetRetval, -(int)Errno.ECONNREFUSED));
        Return(0);
    }

    /// <summary>The address is no virtual one: answers from it must not seem to come from one that the socket asked before.</summary>
    private void LeaveAlone()
    {
        Mark(_direct);
        if (_isDatagram)
        {
            If(PeekChoice(create: false).Exists, () => Remove(Maps.Flows, FlowOf(FlowKey.Back, _asked)));
        }
        else
        {
            FreePlace(_number);
            Mark(_foreign);
            Do(Call(BpfHelper.SkStorageDelete, Maps.Choices, Request.Sk));
        }
    }

    private Struct<ServiceValue> PeekMember()
    {
        Copy(_key.Part(k => k.Backend), Backend);
        Set(_key[k => k.Slot], ServiceKey.Member);
        return Peek(Maps.Services, _key);
    }

    private Struct<FlowKey> FlowOf(int way, Struct<Peer> peer)
    {
        Set(_flow[f => f.Owner], SocketCookie);
        Copy(_flow.Part(f => f.Peer), peer);
        Set(_flow[f => f.Way], way);
        return _flow;
    }

    private Struct<FlowValue> ValueOf(Struct<Address> address)
    {
        Set(_value[v => v.UsedNanoseconds], Call(BpfHelper.KtimeGetNs));
        Copy(_value.Part(v => v.Address), address);
        Set(_value[v => v.Namespace], Namespace[n => n]);
        return _value;
    }
}
