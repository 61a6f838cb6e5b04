using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;
using static SwarmNet.Overlay.Policy.PolicyMaps;

namespace SwarmNet.Overlay.Policy;

/// <summary>
/// Enforces the policy at an endpoint's port. A packet of a known flow costs one lookup, in a cache or else in a table. The rules are read
/// for a flow's first packet, and again whenever its lease has ended, so a change needs no walk through the flows.
/// </summary>
internal sealed class PolicyProgram : FlowParser
{
    private const long Second = 1_000_000_000, Lease = Second / 4;
    private const int Allow = (int)PolicyMode.Allow, Audit = (int)PolicyMode.Audit, Deny = (int)PolicyMode.Deny;

    // The bits of Flow.Closed.
    private const int LocalFin = 1, RemoteFin = 2, BothFins = 3, Reset = 4;

    private readonly Struct<Flow> _flow;
    private readonly Struct<RuleKey> _rule;
    private readonly Field _flowAddress, _own, _peer, _isOutbound, _verdict;

    // Keys and values that are needed for one call.
    private readonly Value _scratch;

    public PolicyProgram(PolicyMaps maps, PolicyScope scope, PolicyHook hook)
        : base(maps, scope, hook)
    {
        _flow = new Struct<Flow>(_flowAddress = Let(0));
        _rule = Allocate<RuleKey>();
        _scratch = Allocate<DenialKey>().Address;
        (_own, _peer, _isOutbound, _verdict) = (Let(0), Let(scope.IsGateway ? Outside : Unknown), Let(IsOutgoing ? 1 : 0), Let(Allow));

        PassIfRecent();

        // A later fragment is never reassembled unless the first one was allowed.
        ParseFrame(laterFragment: () =>
        {
            CheckPort();
            Pass();
        });
        If(IsNeighbourDiscovery && StaysOnLink, Pass);
        if (scope.IsIngress)
        {
            FindPeer();
            Set(Key[k => k.Peer], _peer);
        }

        If(IsIcmpError, PassIfRelated);
        If(!Opens, FindFlow);
        If(!_flow.Exists || Now >= _flow[f => f.LeaseEnd], Decide);

        // One reset gets through a revoked connection, so that closing either end closes both.
        If(_flow[f => f.Verdict] == Deny && ((Flags & Rst) == 0 || (_flow[f => f.Closed] & Reset) != 0), () => Return(Drop));
        If((Flags & (Fin | Rst)) != 0, Close, otherwise: () => Remember(_flow[f => f.LeaseEnd]));
        Pass();
    }

    private Condition Opens => (Flags & (Syn | Ack)) == Syn;

    private Field RulePort => _rule[r => r.Port].BigEndian;

    /// <summary>A host would forward a packet for a global address. Link-local and multicast addresses start with fe and ff.</summary>
    private Condition StaysOnLink => Scope.IsGateway && IsOutgoing ? new Field(Remote.Address, 1) >= 0xfe : IsIPv6;

    private Condition HasLocalAddress(Struct<Port> port) =>
        Same(Local, port.Part(p => p.IPv4)) || Same(Local, port.Part(p => p.IPv6)) || Same(Local, port.Part(p => p.Mesh));

    /// <summary>An entry is a copy of a flow's lease, so a change of the rules reaches it as soon as it reaches the flow.</summary>
    private void PassIfRecent()
    {
        var key = new Struct<RecentFlow>(_scratch);
        FindRecent(key, (slot, tcp) => If(
            (tcp.Flags & (Ack | Fin | Rst)) == Ack && slot[k => k.PortsAndPeer] == key[k => k.PortsAndPeer]
                && slot[k => k.Addresses] == key[k => k.Addresses] && slot[k => k.Port] == key[k => k.Port] && Now < slot[k => k.LeaseEnd],
            Pass));
    }

    private void Remember(Value leaseEnd)
    {
        var key = new Struct<RecentFlow>(_scratch);
        FindRecent(key, (slot, _) =>
        {
            Set(key[k => k.LeaseEnd], leaseEnd);
            Copy(slot, key);
        });
    }

    private void FindFlow()
    {
        If(Protocol == Tcp, () => Set(_flowAddress, Call(BpfHelper.MapLookupElem, Maps.Connections, Key.Address)));
        If(!_flow.Exists, () =>
        {
            Set(_flowAddress, Call(BpfHelper.MapLookupElem, Maps.OtherFlows, Key.Address));
            If(_flow.Exists && Now > _flow[f => f.LeaseEnd] + IdleTimeout, () => Set(_flowAddress, 0));
        });
    }

    /// <summary>An ICMP error passes if it is about a flow. The endpoint's own must go to that flow's peer, and follow a packet.</summary>
    private void PassIfRelated()
    {
        Struct<Address> local = new(_scratch), remote = new(_scratch + Local.Length);
        Copy(_scratch, Local.Address, 2 * Local.Length);
        ParseQuotedPacket();
        FindFlow();
        If(!_flow.Exists || _flow[f => f.Verdict] == Deny, Refuse);
        if (IsOutgoing)
        {
            If(!Same(local, Local) || !Same(remote, Remote) || Now > _flow[f => f.LeaseEnd] + Second, Refuse);
        }

        Pass();
    }

    /// <summary>Reads the port's identity, and refuses a source that is not its own. <see cref="FlowParser.Found"/> is the port.</summary>
    private void CheckPort()
    {
        FindPort();
        var port = new Struct<Port>(Found);
        Set(_own, port[p => p.Workload]);
        if (IsOutgoing)
        {
            If(!HasLocalAddress(port), () =>
            {
                Set(_verdict, Deny);
                If(port[p => p.IsAudit] != 0, () => Set(_verdict, Audit));
                Count(_own, Outside, Local, protocol: 0, port: 0);
                Refuse();
            });
        }
    }

    private void FindPeer()
    {
        var key = new Struct<PeerKey>(_scratch);
        Set(key[k => k.Network], Scope.Network);
        if (Scope.IsIngress)
        {
            // An endpoint's MAC address ends with its IPv4 address.
            Copy(_rule.Address, (IsOutgoing ? Ethernet.Destination : Ethernet.Source) + 2, 4);
            SetIPv4(key.Part(k => k.Address), new Field(_rule.Address, 4));
            Set(_peer, Outside);
        }
        else
        {
            Copy(key.Part(k => k.Address), Remote);
        }

        Find(Maps.Peers.Map, _scratch);
        If(Found != 0, () => Set(_peer, new Field(Found, sizeof(long))));
    }

    /// <summary>Renews the lease of a known flow, and ends the program for a new one.</summary>
    private void Decide()
    {
        CheckPort();

        // A flow vouches for its local address, so one with a broadcast or foreign address is not kept.
        Field isKept = Let(0);
        If(HasLocalAddress(new(Found)) && (Flags & (Fin | Rst)) == 0, () => Set(isKept, 1));
        If(_flow.Exists, () => Set(_isOutbound, _flow[f => f.IsOutbound]));
        if (Scope is { IsGateway: false, IsIngress: false })
        {
            FindPeer();
        }

        Set(_rule[r => r.Bits], RuleKey.OnePort);
        Set(_rule[r => r.Protocol], Protocol);
        Set(_rule[r => r.Padding], 0);
        If(_isOutbound != 0, () => Set(RulePort, Key[k => k.RemotePort]), otherwise: () => Set(RulePort, Key[k => k.LocalPort]));
        Field client = Let(_peer), server = Let(_own);
        If(_isOutbound != 0, () =>
        {
            Set(client, _own);
            Set(server, _peer);
        });
        If(server == Outside, DecideEgress, otherwise: Scope.IsGateway ? () => KeepOnlyIfServed(isKept) : () => DecideAccept(client, server));

        // Each denial is counted once: by the first port that drops it, and under audit by the port of the workload that has the rules.
        Condition isNews = (_flow.Exists && _flow[f => f.Verdict] != _verdict) || (!_flow.Exists && (Protocol != Tcp || Opens));
        If(_verdict != Allow && isNews && (_verdict == Deny || _isOutbound == 0 || server == Outside), () =>
        {
            If(IsIcmp, () => Set(RulePort, 0));
            Count(client, server, Remote, Protocol, RulePort);
        });
        If(!_flow.Exists, () =>
        {
            If(_verdict == Deny, () => Return(Drop));
            If(isKept != 0, AddFlow);
            Pass();
        });

        // Revoked egress must not expire while its server keeps sending, or it would come back as an inbound flow.
        Set(_flow[f => f.Verdict], _verdict);
        If(Scope.IsGateway ? _flow.Exists : _verdict != Deny, () => Set(_flow[f => f.LeaseEnd], Now + Lease));
    }

    /// <summary>Everything may come in through a gateway. A packet that opens nothing may be the answer to forbidden egress, though.</summary>
    private void KeepOnlyIfServed(Field isKept)
    {
        Set(_rule[r => r.Workload], _own);
        If(!Opens && !IsEchoRequest, () => UnlessAllowed(Outside, () => Set(isKept, 0)));
    }

    private void DecideAccept(Field client, Field server)
    {
        var subject = new Struct<Subject>(Found);
        if (!Scope.IsIngress)
        {
            Set(new Field(_scratch, sizeof(long)), Scope.Network);
            Find(Maps.Networks.Map, _scratch);

            // A server that the client's host does not know yet is left to its own host.
            If(Found != 0 && (server != Unknown || _isOutbound == 0), () => Set(_verdict, new Field(Found, sizeof(long))));
        }

        Find(Maps.Subjects.Map, server.Address);
        If(subject.Exists, () =>
        {
            if (Scope.IsIngress)
            {
                Set(_verdict, subject[s => s.IngressIsolation]);
            }

            If(subject[s => s.HasAccept] != 0, () => Set(_verdict, Deny));
            If(subject[s => s.IsAudit] != 0 && _verdict == Deny, () => Set(_verdict, Audit));
        });
        If(client == server && server != Unknown, () => Set(_verdict, Allow));
        Set(_rule[r => r.Workload], server);
        AllowClient(client);
        if (!Scope.IsIngress)
        {
            Set(_rule[r => r.Workload], CompanionOf(Scope.Network));
            AllowClient(client);
        }
    }

    private void AllowClient(Field client)
    {
        var subject = new Struct<Subject>(Found);
        AllowBy(client);
        If(_verdict != Allow, () =>
        {
            Find(Maps.Subjects.Map, client.Address);
            If(subject.Exists, () => AllowBy(subject[s => s.Group]));
        });
        AllowBy(Anyone);
    }

    /// <summary>The limit comes first, under <see cref="CompanionOf"/> the workload.</summary>
    private void DecideEgress()
    {
        Set(_rule[r => r.Workload], _own ^ -1);
        ApplyEgressRules();
        If(_verdict == Allow, () =>
        {
            Set(_rule[r => r.Workload], _own);
            ApplyEgressRules();
        });
    }

    private void ApplyEgressRules()
    {
        var subject = new Struct<Subject>(Found);
        Find(Maps.Subjects.Map, _rule[r => r.Workload].Address);
        If(subject.Exists && subject[s => s.HasEgress] != 0, () =>
        {
            Set(_verdict, Deny);
            If(subject[s => s.IsAudit] != 0, () => Set(_verdict, Audit));
            var prefix = new Struct<PrefixKey>(_scratch);
            Set(prefix[p => p.Bits], PrefixKey.AllAddresses + 128);
            Set(prefix[p => p.IsIPv6], 0);
            If(IsIPv6, () => Set(prefix[p => p.IsIPv6], 1));
            Set(prefix[p => p.Workload], _rule[r => r.Workload]);
            Copy(prefix.Part(p => p.Address), Remote);
            Find(Maps.Prefixes.Map, _scratch);
            If(Found != 0, () => AllowBy(new Field(Found, sizeof(long))));
        });
    }

    private void AllowBy(Value peer) => If(_verdict != Allow, () =>
    {
        FindRule(peer);
        If(Found != 0, () => Set(_verdict, Allow));
    });

    private void UnlessAllowed(Value peer, Action then)
    {
        FindRule(peer);
        If(Found == 0, then);
    }

    private void FindRule(Value peer)
    {
        Set(_rule[r => r.Peer], peer);
        Find(Maps.Rules.Map, _rule.Address);
    }

    private void AddFlow()
    {
        var flow = new Struct<Flow>(_scratch);
        Set(flow[f => f.LeaseEnd], Now + Lease);
        Set(flow[f => f.IsOutbound], _isOutbound);
        Set(flow[f => f.IsCertain], 0);
        If(Opens, () => Set(flow[f => f.IsCertain], 1));
        Set(flow[f => f.Verdict], _verdict);
        Set(flow[f => f.Closed], 0);
        If(Protocol == Tcp, () => Update(Maps.Connections, Key, flow),
            otherwise: () => Update(Maps.OtherFlows, Key, flow));
        Remember(Now + Lease);
    }

    /// <summary>A closed connection moves to the table whose entries expire. Its last segments still find it there.</summary>
    private void Close()
    {
        Field before = Let(_flow[f => f.Closed]);
        Set(_flow[f => f.Closed], before | (IsOutgoing ? LocalFin : RemoteFin));
        If((Flags & Rst) != 0, () => Set(_flow[f => f.Closed], BothFins | Reset));
        If((before & BothFins) != BothFins && (_flow[f => f.Closed] & BothFins) == BothFins, () =>
        {
            Update(Maps.OtherFlows, Key, _flow);
            Remove(Maps.Connections, Key);
        });
    }

    private void Count(Value client, Value server, Struct<Address> outside, Value protocol, Value port)
    {
        var key = new Struct<DenialKey>(_scratch);
        Set(key[k => k.Client], client);
        Set(key[k => k.Server], server);
        Set(key[k => k.Address.Head], 0);
        Set(key[k => k.Address.Tail], 0);
        If(key[k => k.Server] == Outside, () => Copy(key.Part(k => k.Address), outside));
        Set(key[k => k.Protocol], protocol);
        Set(key[k => k.Port], port);
        Set(key[k => k.Verdict], _verdict);
        Find(Maps.Denials, _scratch);
        var count = new Field(Found, sizeof(long));
        If(Found != 0, () => Set(count, count + 1), otherwise: () => Update(Maps.Denials, key, new Struct<long>(Let(1).Address)));
    }
}
