using SwarmNet.Bpf;
using SwarmNet.Overlay.Programs;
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

    private readonly PolicyLayouts.Flow _flow;
    private readonly PolicyLayouts.RuleKey _rule;
    private readonly Field _flowAddress, _own, _peer, _isOutbound, _verdict;

    // Keys and values that are needed for one call.
    private readonly Value _scratch;

    public PolicyProgram(PolicyMaps maps, PolicyScope scope, PolicyHook hook)
        : base(maps, scope, hook)
    {
        _flow = new PolicyLayouts.Flow(_flowAddress = Let(0));
        _rule = new PolicyLayouts.RuleKey(Allocate(PolicyLayouts.RuleKey.Length));
        _scratch = Allocate(PolicyLayouts.DenialKey.Length);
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
            Set(Key.Peer, _peer);
        }

        If(IsIcmpError, PassIfRelated);
        If(!Opens, FindFlow);
        If(!_flow.Exists || Now >= _flow.LeaseEnd, Decide);

        // One reset gets through a revoked connection, so that closing either end closes both.
        If(_flow.Verdict == Deny && ((Flags & Rst) == 0 || (_flow.Closed & Reset) != 0), () => Return(Drop));
        If((Flags & (Fin | Rst)) != 0, Close, otherwise: () => Remember(_flow.LeaseEnd));
        Pass();
    }

    private Condition Opens => (Flags & (Syn | Ack)) == Syn;

    /// <summary>A host would forward a packet for a global address. Link-local and multicast addresses start with fe and ff.</summary>
    private Condition StaysOnLink => Scope.IsGateway && IsOutgoing ? new Field(Key.Remote.Address, 1) >= 0xfe : IsIPv6;

    /// <summary>An entry is a copy of a flow's lease, so a change of the rules reaches it as soon as it reaches the flow.</summary>
    private void PassIfRecent()
    {
        var key = new PolicyLayouts.RecentFlow(_scratch);
        FindRecent(key, (slot, tcp) => If(
            (tcp.Flags & (Ack | Fin | Rst)) == Ack && slot.PortsAndPeer == key.PortsAndPeer && slot.Addresses == key.Addresses
                && slot.Port == key.Port && Now < slot.LeaseEnd,
            Pass));
    }

    private void Remember(Value leaseEnd)
    {
        var key = new PolicyLayouts.RecentFlow(_scratch);
        FindRecent(key, (slot, _) =>
        {
            Set(key.LeaseEnd, leaseEnd);
            Copy(slot.Address, key.Address, PolicyLayouts.RecentFlow.Length);
        });
    }

    private void FindFlow()
    {
        If(Key.Protocol == Tcp, () => Set(_flowAddress, Call(BpfHelper.MapLookupElem, Maps.Connections, Key.Address)));
        If(!_flow.Exists, () =>
        {
            Set(_flowAddress, Call(BpfHelper.MapLookupElem, Maps.OtherFlows, Key.Address));
            If(_flow.Exists && Now > _flow.LeaseEnd + IdleTimeout, () => Set(_flowAddress, 0));
        });
    }

    /// <summary>An ICMP error passes if it is about a flow. The endpoint's own must go to that flow's peer, and follow a packet.</summary>
    private void PassIfRelated()
    {
        PolicyLayouts.Address local = new(_scratch), remote = new(_scratch + PolicyLayouts.Address.Length);
        Copy(_scratch, Key.Local.Address, 2 * PolicyLayouts.Address.Length);
        ParseQuotedPacket();
        FindFlow();
        If(!_flow.Exists || _flow.Verdict == Deny, Refuse);
        if (IsOutgoing)
        {
            If(!local.Is(Key.Local) || !remote.Is(Key.Remote) || Now > _flow.LeaseEnd + Second, Refuse);
        }

        Pass();
    }

    /// <summary>Reads the port's identity, and refuses a source that is not its own. <see cref="FlowParser.Found"/> is the port.</summary>
    private void CheckPort()
    {
        FindPort();
        var port = new PolicyLayouts.Port(Found);
        Set(_own, port.Workload);
        if (IsOutgoing)
        {
            If(!port.Has(Key.Local), () =>
            {
                Set(_verdict, Deny);
                If(port.IsAudit != 0, () => Set(_verdict, Audit));
                Count(_own, Outside, Key.Local, protocol: 0, port: 0);
                Refuse();
            });
        }
    }

    private void FindPeer()
    {
        var key = new PolicyLayouts.PeerKey(_scratch);
        Set(key.Network, Scope.Network);
        if (Scope.IsIngress)
        {
            // An endpoint's MAC address ends with its IPv4 address.
            Copy(_rule.Address, (IsOutgoing ? Ethernet.Destination : Ethernet.Source) + 2, 4);
            SetIPv4(key.Peer, new Field(_rule.Address, 4));
            Set(_peer, Outside);
        }
        else
        {
            Copy(key.Peer.Address, Key.Remote.Address, PolicyLayouts.Address.Length);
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
        If(new PolicyLayouts.Port(Found).Has(Key.Local) && (Flags & (Fin | Rst)) == 0, () => Set(isKept, 1));
        If(_flow.Exists, () => Set(_isOutbound, _flow.IsOutbound));
        if (Scope is { IsGateway: false, IsIngress: false })
        {
            FindPeer();
        }

        Set(_rule.Bits, RuleKey.OnePort);
        Set(_rule.Protocol, Key.Protocol);
        Set(_rule.Padding, 0);
        If(_isOutbound != 0, () => Set(_rule.Port, Key.RemotePort), otherwise: () => Set(_rule.Port, Key.LocalPort));
        Field client = Let(_peer), server = Let(_own);
        If(_isOutbound != 0, () =>
        {
            Set(client, _own);
            Set(server, _peer);
        });
        If(server == Outside, DecideEgress, otherwise: Scope.IsGateway ? () => KeepOnlyIfServed(isKept) : () => DecideAccept(client, server));

        // Each denial is counted once: by the first port that drops it, and under audit by the port of the workload that has the rules.
        Condition isNews = (_flow.Exists && _flow.Verdict != _verdict) || (!_flow.Exists && (Key.Protocol != Tcp || Opens));
        If(_verdict != Allow && isNews && (_verdict == Deny || _isOutbound == 0 || server == Outside), () =>
        {
            If(IsIcmp, () => Set(_rule.Port, 0));
            Count(client, server, Key.Remote, Key.Protocol, _rule.Port);
        });
        If(!_flow.Exists, () =>
        {
            If(_verdict == Deny, () => Return(Drop));
            If(isKept != 0, AddFlow);
            Pass();
        });

        // Revoked egress must not expire while its server keeps sending, or it would come back as an inbound flow.
        Set(_flow.Verdict, _verdict);
        If(Scope.IsGateway ? _flow.Exists : _verdict != Deny, () => Set(_flow.LeaseEnd, Now + Lease));
    }

    /// <summary>Everything may come in through a gateway. A packet that opens nothing may be the answer to forbidden egress, though.</summary>
    private void KeepOnlyIfServed(Field isKept)
    {
        Set(_rule.Workload, _own);
        If(!Opens && !IsEchoRequest, () => UnlessAllowed(Outside, () => Set(isKept, 0)));
    }

    private void DecideAccept(Field client, Field server)
    {
        var subject = new PolicyLayouts.Subject(Found);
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
                Set(_verdict, subject.IngressIsolation);
            }

            If(subject.HasAccept != 0, () => Set(_verdict, Deny));
            If(subject.IsAudit != 0 && _verdict == Deny, () => Set(_verdict, Audit));
        });
        If(client == server && server != Unknown, () => Set(_verdict, Allow));
        Set(_rule.Workload, server);
        AllowClient(client);
        if (!Scope.IsIngress)
        {
            Set(_rule.Workload, CompanionOf(Scope.Network));
            AllowClient(client);
        }
    }

    private void AllowClient(Field client)
    {
        var subject = new PolicyLayouts.Subject(Found);
        AllowBy(client);
        If(_verdict != Allow, () =>
        {
            Find(Maps.Subjects.Map, client.Address);
            If(subject.Exists, () => AllowBy(subject.Group));
        });
        AllowBy(Anyone);
    }

    /// <summary>The limit comes first, under <see cref="CompanionOf"/> the workload.</summary>
    private void DecideEgress()
    {
        Set(_rule.Workload, _own ^ -1);
        ApplyEgressRules();
        If(_verdict == Allow, () =>
        {
            Set(_rule.Workload, _own);
            ApplyEgressRules();
        });
    }

    private void ApplyEgressRules()
    {
        var subject = new PolicyLayouts.Subject(Found);
        Find(Maps.Subjects.Map, _rule.Workload.Address);
        If(subject.Exists && subject.HasEgress != 0, () =>
        {
            Set(_verdict, Deny);
            If(subject.IsAudit != 0, () => Set(_verdict, Audit));
            var prefix = new PolicyLayouts.PrefixKey(_scratch);
            Set(prefix.Bits, PrefixKey.AllAddresses + 128);
            Set(prefix.IsIPv6, 0);
            If(IsIPv6, () => Set(prefix.IsIPv6, 1));
            Set(prefix.Workload, _rule.Workload);
            Copy(prefix.Destination.Address, Key.Remote.Address, PolicyLayouts.Address.Length);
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
        Set(_rule.Peer, peer);
        Find(Maps.Rules.Map, _rule.Address);
    }

    private void AddFlow()
    {
        var flow = new PolicyLayouts.Flow(_scratch);
        Set(flow.LeaseEnd, Now + Lease);
        Set(flow.IsOutbound, _isOutbound);
        Set(flow.IsCertain, 0);
        If(Opens, () => Set(flow.IsCertain, 1));
        Set(flow.Verdict, _verdict);
        Set(flow.Closed, 0);
        If(Key.Protocol == Tcp, () => Update(Maps.Connections, Key.Address, _scratch),
            otherwise: () => Update(Maps.OtherFlows, Key.Address, _scratch));
        Remember(Now + Lease);
    }

    /// <summary>A closed connection moves to the table whose entries expire. Its last segments still find it there.</summary>
    private void Close()
    {
        Field before = Let(_flow.Closed);
        Set(_flow.Closed, before | (IsOutgoing ? LocalFin : RemoteFin));
        If((Flags & Rst) != 0, () => Set(_flow.Closed, BothFins | Reset));
        If((before & BothFins) != BothFins && (_flow.Closed & BothFins) == BothFins, () =>
        {
            Update(Maps.OtherFlows, Key.Address, _flow.Address);
            Do(Call(BpfHelper.MapDeleteElem, Maps.Connections, Key.Address));
        });
    }

    private void Count(Value client, Value server, PolicyLayouts.Address outside, Value protocol, Value port)
    {
        var key = new PolicyLayouts.DenialKey(_scratch);
        Set(key.Client, client);
        Set(key.Server, server);
        Set(key.Subject.Head, 0);
        Set(key.Subject.Tail, 0);
        If(key.Server == Outside, () => Copy(key.Subject.Address, outside.Address, PolicyLayouts.Address.Length));
        Set(key.Protocol, protocol);
        Set(key.Port, port);
        Set(key.Verdict, _verdict);
        Find(Maps.Denials, _scratch);
        var count = new Field(Found, sizeof(long));
        If(Found != 0, () => Set(count, count + 1), otherwise: () => Update(Maps.Denials, _scratch, Let(1).Address));
    }
}
