using System.Net;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Firewall;

namespace SwarmNet.Overlay.Mesh;

/// <summary>The mesh's chains and rules. Their number does not grow with that of the ports.</summary>
internal static class MeshRules
{
    /// <summary>Backends that shall not see the client's address.</summary>
    public const string Translated = "translated";

    private static readonly IPNetwork _loopback = IPNetwork.Parse("127.0.0.0/8");

    public static void Define(NfTablesBatch batch, NfTable table, BalanceSets sets, PortCodec codec, RoutingMeshOptions options)
    {
        DefineDestinations(batch, table, sets, codec);
        batch.AddSet(table, new NfSet { Name = Translated, Key = NfType.Ipv4Address })
            .AddChain(table, "unanswered")
            .AddChain(table, "refuse")
            .AddBaseChain(table, "raw_prerouting", NfChainType.Filter, NfHook.Prerouting, NfPriority.Raw);
        DefineSources(batch, table, options);

        // A published port without backend: what was not translated ends here. From outside it never becomes a confirmed flow, as a tunnel's packets are.
        batch.AddRule(table, "input").Jump("unanswered");
        batch.AddRule(table, "unanswered").ConntrackStatus(ConntrackStatus.Confirmed).Not.InInterface("lo").Return();
        batch.AddRule(table, "unanswered").HasTag(GateTags.Deferred).Return();
        batch.AddRule(table, "unanswered").Not.InInterface(options.IngressInterface).Jump(ExemptPorts.Chain);
        foreach (int way in codec.WaysInOrder)
        {
            sets.AddMembership(batch, "unanswered", way).Goto("refuse");
        }

        batch.AddRule(table, "refuse").Tcp.RejectWithReset();
        batch.AddRule(table, "refuse").Reject();

        // route_localnet lets neighbours on the interface address 127.0.0.1; replies are still translated back later.
        batch.AddRule(table, "raw_prerouting").DestinationIn(_loopback).InInterface(options.IngressInterface).Drop();
        CloseIngress(batch, table, options);
    }

    /// <summary>Of IPv6: no source is translated, and what is not translated at all meets the listeners of the <see cref="PortProxy"/>.</summary>
    public static void Define6(NfTablesBatch batch, NfTable table, BalanceSets sets, PortCodec codec, RoutingMeshOptions options)
    {
        DefineDestinations(batch, table, sets, codec);
        CloseIngress(batch, table, options);
    }

    /// <summary>The rules that lead new flows to the maps in use, and to no others; see <see cref="BalancerEngine.Ask"/>.</summary>
    public static void Ask(NfTablesBatch batch, NfTable table, BalanceSets sets, PortCodec codec, RoutingMeshOptions options, MapsInUse? before, MapsInUse now)
    {
        if (before is not { } old || old.Timeouts != now.Timeouts || !Ways(old).SequenceEqual(Ways(now)))
        {
            batch.AddChain(table, "published").FlushChain(table, "published");
            if (now.Timeouts)
            {
                batch.AddRule(table, "published").Jump("timed");
            }

            if (table.Family == NfFamily.Ip6)
            {
                LeaveToProxy(batch, table, options);
            }

            foreach (int way in Ways(now))
            {
                sets.AddBalancing(batch, "published", way);
            }
        }

        // Every packet that leaves the host passes this chain while it is there.
        if ((before?.Remember ?? false) != now.Remember)
        {
            batch.AddBaseChain(table, "translated", NfChainType.Filter, NfHook.Postrouting, NfPriority.SourceNat - 1).FlushChain(table, "translated");
            if (now.Remember)
            {
                batch.AddRule(table, "translated").ConntrackState(NfCtState.New).ConntrackStatus(ConntrackStatus.DestinationNat).Jump("remember");
            }
            else
            {
                batch.DeleteChain(table, "translated");
            }
        }

        // Ordinary ports come and go without a change of rules.
        IEnumerable<int> Ways(MapsInUse used) => codec.WaysInOrder.Where(way => way == PortCodec.AnyWay || used.Has(way));
    }

    private static void LeaveToProxy(NfTablesBatch batch, NfTable table, RoutingMeshOptions options)
    {
        // A connection of the proxy that is older than the table is first seen in its middle.
        Rule().Tcp.Not.TcpFlags(NfTcpFlags.Syn, NfTcpFlags.Syn).Return();

        // Nobody on the ingress overlay is a client; ::1 and fe80::/10 are not forwarded (RFC 4291 §2.5.3, §2.5.6), nor could answers come from there.
        Rule().InInterface(options.IngressInterface).Return();
        foreach (IPNetwork local in (ReadOnlySpan<IPNetwork>)[IPNetwork.Parse("::1/128"), IPNetwork.Parse("fe80::/10")])
        {
            Rule().SourceIn(local).Return();
            Rule().DestinationIn(local).Return();
        }

        NfRule Rule() => batch.AddRule(table, "published");
    }

    private static void DefineDestinations(NfTablesBatch batch, NfTable table, BalanceSets sets, PortCodec codec)
    {
        batch.AddDeferChain(table)
            .AddChain(table, "arriving")
            .AddChain(table, "unjudged")
            .AddChain(table, "published")
            .AddChain(table, "timed")
            .AddChain(table, "remember")
            .AddBaseChain(table, "prerouting", NfChainType.Nat, NfHook.Prerouting, NfPriority.DestinationNat)
            .AddBaseChain(table, "output", NfChainType.Nat, NfHook.Output, NfPriority.DestinationNat)
            .AddBaseChain(table, "input", NfChainType.Filter, NfHook.Input, NfPriority.Filter);

        if (table.Family == NfFamily.Ip)
        {
            batch.AddChain(table, ExemptPorts.Chain);
            batch.AddRule(table, "prerouting").Jump(ExemptPorts.Chain);
            batch.AddRule(table, "output").Jump(ExemptPorts.Chain);
        }

        // Chains of this type see a flow's first packet only, before the flow is confirmed: that is also when it can be given timeouts.
        // Whoever routes 127.0.0.1 to this host is no client: the kernel refuses that address only if it is still there after the translation.
        NfRule arriving = batch.AddRule(table, "prerouting").DestinationIsLocal();
        (table.Family == NfFamily.Ip ? arriving.Not.DestinationIn(_loopback) : arriving).Jump("arriving");
        batch.AddRule(table, "arriving").IsUnjudged().Goto("unjudged");
        batch.AddRule(table, "arriving").Goto("published");
        batch.AddRule(table, "output").DestinationIsLocal().Jump("published");
        foreach (int way in codec.WaysInOrder)
        {
            sets.AddMembership(batch, "unjudged", way).Goto(GateTags.DeferChain);
            sets.AddDispatch(batch, "timed", BalanceSets.Timeouts, way);
            sets.AddRemember(batch, "remember", way);
        }
    }

    private static void CloseIngress(NfTablesBatch batch, NfTable table, RoutingMeshOptions options)
    {
        // What else arrives over the ingress overlay is an answer, or meant for a listener of the host that nobody has published.
        batch.AddRule(table, "input").InInterface(options.IngressInterface).Not.ConntrackState(NfCtState.Established | NfCtState.Related).Drop();
        if (options.IsolatesIngress && table.Family == NfFamily.Ip)
        {
            return;
        }

        // The host has a route to the ingress overlay, others have not: only published ports lead there, and only their answers come back. What belongs to no flow has
        // no status to ask for, so the drops do not ask.
        batch.AddBaseChain(table, "forward", NfChainType.Filter, NfHook.Forward, NfPriority.Filter);
        batch.AddRule(table, "forward").ConntrackStatus(ConntrackStatus.DestinationNat).Accept();
        batch.AddRule(table, "forward").OutInterface(options.IngressInterface).Drop();
        batch.AddRule(table, "forward").InInterface(options.IngressInterface).Drop();
    }

    /// <summary>Where the true source cannot be shown. A rule begins with what few flows have, so that the others leave it at once.</summary>
    private static void DefineSources(NfTablesBatch batch, NfTable table, RoutingMeshOptions options)
    {
        batch.AddBaseChain(table, "postrouting", NfChainType.Nat, NfHook.Postrouting, NfPriority.SourceNat);
        if (!options.IsolatesIngress)
        {
            // Backends whose answers would not come back through this host.
            Masquerade(Rule().OutInterface(options.IngressInterface).DestinationIn(Translated));
            // An SCTP server answers from whichever of its addresses its routes prefer (RFC 9260, 6.4), so that a flow cannot tell which
            // host asked.
            Masquerade(Rule().Sctp.OutInterface(options.IngressInterface));
            // Neighbours on the ingress overlay itself, to whom the backend would answer directly.
            Masquerade(Rule().InInterface(options.IngressInterface).OutInterface(options.IngressInterface));
            foreach (IPv4Prefix source in options.LocalSources)
            {
                Masquerade(Rule().SourceIn(new IPNetwork(source.Network, source.Length)).OutInterface(options.IngressInterface));
            }
        }

        Masquerade(Rule().SourceIn(_loopback).Not.OutInterface("lo"));

        NfRule Rule() => batch.AddRule(table, "postrouting");

        static void Masquerade(NfRule rule) => rule.ConntrackStatus(ConntrackStatus.DestinationNat).Masquerade();
    }
}
