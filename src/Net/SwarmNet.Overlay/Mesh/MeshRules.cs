using System.Net;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Balancing;

namespace SwarmNet.Overlay.Mesh;

/// <summary>The mesh's chains and rules, constant in number.</summary>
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
            .AddBaseChain(table, "raw_prerouting", NfChainType.Filter, NfHook.Prerouting, NfPriority.Raw)
            .AddBaseChain(table, "postrouting", NfChainType.Nat, NfHook.Postrouting, NfPriority.SourceNat);
        DefineSources(batch, table, options);

        // A published port without backend: what was not translated ends here. From outside it never becomes a confirmed flow, as a tunnel's packets are.
        batch.AddRule(table, "input").Jump("unanswered");
        batch.AddRule(table, "unanswered").ConntrackStatus(ConntrackStatus.Confirmed).Not.InInterface("lo").Return();
        foreach (int way in codec.WaysInOrder)
        {
            sets.AddMembership(batch, "unanswered", way).Goto("refuse");
        }

        batch.AddRule(table, "refuse").Tcp.RejectWithReset();
        batch.AddRule(table, "refuse").Reject();

        // route_localnet lets neighbours on the interface address 127.0.0.1; replies are still translated back later.
        batch.AddRule(table, "raw_prerouting").InInterface(options.IngressInterface).DestinationIn(_loopback).Drop();
        CloseIngress(batch, table, options);
    }

    /// <summary>Of IPv6: no source is translated, and what is not translated at all meets the listeners of the <see cref="PortProxy"/>.</summary>
    public static void Define6(NfTablesBatch batch, NfTable table, BalanceSets sets, PortCodec codec, RoutingMeshOptions options)
    {
        DefineDestinations(batch, table, sets, codec);
        CloseIngress(batch, table, options);

        // Nobody on the ingress overlay is a client; ::1 and fe80::/10 are not forwarded (RFC 4291 §2.5.3, §2.5.6), nor could answers come from there.
        First().InInterface(options.IngressInterface).Return();
        foreach (IPNetwork local in (ReadOnlySpan<IPNetwork>)[IPNetwork.Parse("::1/128"), IPNetwork.Parse("fe80::/10")])
        {
            First().SourceIn(local).Return();
            First().DestinationIn(local).Return();
        }

        // A connection of the proxy that is older than the table is first seen in its middle.
        First().Tcp.Not.TcpFlags(NfTcpFlags.Syn, NfTcpFlags.Syn).Return();

        NfRule First() => batch.InsertRule(table, "published");
    }

    private static void DefineDestinations(NfTablesBatch batch, NfTable table, BalanceSets sets, PortCodec codec)
    {
        batch.AddChain(table, "published")
            .AddChain(table, "new")
            .AddChain(table, "remember")
            .AddBaseChain(table, "mangle_prerouting", NfChainType.Filter, NfHook.Prerouting, NfPriority.Mangle)
            .AddBaseChain(table, "mangle_output", NfChainType.Filter, NfHook.Output, NfPriority.Mangle)
            .AddBaseChain(table, "prerouting", NfChainType.Nat, NfHook.Prerouting, NfPriority.DestinationNat)
            .AddBaseChain(table, "output", NfChainType.Nat, NfHook.Output, NfPriority.DestinationNat)
            .AddBaseChain(table, "translated", NfChainType.Filter, NfHook.Postrouting, NfPriority.SourceNat - 1)
            .AddBaseChain(table, "forward", NfChainType.Filter, NfHook.Forward, NfPriority.Filter)
            .AddBaseChain(table, "input", NfChainType.Filter, NfHook.Input, NfPriority.Filter);
        foreach (string hook in (ReadOnlySpan<string>)["prerouting", "output"])
        {
            batch.AddRule(table, hook).DestinationIsLocal().Jump("published");

            // Not "state new": a tunnel's packets are never answered, and each of them would pay for a route and three maps.
            batch.AddRule(table, $"mangle_{hook}").Not.ConntrackStatus(ConntrackStatus.Confirmed).DestinationIsLocal().Jump("new");
        }

        batch.AddRule(table, "translated").ConntrackState(NfCtState.New).ConntrackStatus(ConntrackStatus.DestinationNat).Jump("remember");
        foreach (int way in codec.WaysInOrder)
        {
            sets.AddDispatch(batch, "published", BalanceSets.Tiers, way);
            sets.AddDispatch(batch, "new", BalanceSets.Timeouts, way);
            sets.AddRemember(batch, "remember", way);
        }
    }

    private static void CloseIngress(NfTablesBatch batch, NfTable table, RoutingMeshOptions options)
    {
        // What else arrives over the ingress overlay is an answer, or meant for a listener of the host that nobody has published.
        batch.AddRule(table, "input").InInterface(options.IngressInterface).Not.ConntrackState(NfCtState.Established | NfCtState.Related).Drop();

        // The host has a route to the ingress overlay, others have not: only published ports lead there, and only their answers come back. What belongs to no flow has
        // no status to ask for, so the drops do not ask.
        batch.AddRule(table, "forward").ConntrackStatus(ConntrackStatus.DestinationNat).Accept();
        batch.AddRule(table, "forward").OutInterface(options.IngressInterface).Drop();
        batch.AddRule(table, "forward").InInterface(options.IngressInterface).Drop();
    }

    /// <summary>Where the true source cannot be shown.</summary>
    private static void DefineSources(NfTablesBatch batch, NfTable table, RoutingMeshOptions options)
    {
        // Backends whose answers would not come back through this host.
        ToIngress().DestinationIn(Translated).Masquerade();
        // An SCTP server answers from whichever of its addresses its routes prefer (RFC 9260, 6.4), so that a flow cannot tell which host asked.
        ToIngress().Sctp.Masquerade();
        // Neighbours on the ingress overlay itself, to whom the backend would answer directly.
        ToIngress().InInterface(options.IngressInterface).Masquerade();
        foreach (IPv4Prefix source in options.LocalSources)
        {
            ToIngress().SourceIn(new IPNetwork(source.Network, source.Length)).Masquerade();
        }

        batch.AddRule(table, "postrouting").Not.OutInterface("lo").ConntrackStatus(ConntrackStatus.DestinationNat).SourceIn(_loopback).Masquerade();

        NfRule ToIngress() => batch.AddRule(table, "postrouting").OutInterface(options.IngressInterface).ConntrackStatus(ConntrackStatus.DestinationNat);
    }
}
