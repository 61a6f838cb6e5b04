using System.Net;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Firewall;

namespace SwarmNet.Overlay.Gateway;

/// <summary>What the table of a <see cref="HostGateway"/> says. Pure.</summary>
internal static class GatewayRules
{
    public static readonly NfTable Table = new(NfFamily.Ip, HostGateway.TableName);
    public static readonly NfTable Table6 = new(NfFamily.Ip6, HostGateway.TableName);

    private const string Attached = HostGateway.PortPrefix + "*";
    private const string Open = HostGateway.OpenPrefix + "*";

    /// <summary>The transaction that makes the table for the addresses of what is attached.</summary>
    public static NfTablesBatch Define(IPv4Prefix subnet, IReadOnlyCollection<HostBridge> bridges)
    {
        var addresses = new IPNetwork(subnet.Network, subnet.Length);
        var batch = new NfTablesBatch();
        batch.ReplaceTable(Table)
            .AddBaseChain(Table, "raw_prerouting", NfChainType.Filter, NfHook.Prerouting, NfPriority.Raw)
            .AddBaseChain(Table, "forward", NfChainType.Filter, NfHook.Forward, NfPriority.Filter)
            .AddBaseChain(Table, "postrouting", NfChainType.Nat, NfHook.Postrouting, NfPriority.SourceNat);

        // route_localnet is on for published ports; nobody attached may use it to reach the host's 127.0.0.1.
        batch.AddRule(Table, "raw_prerouting").InInterface(Attached).DestinationIn(IPNetwork.Parse("127.0.0.0/8")).Drop();
        BridgeRules.Define(batch, Table, bridges);

        // Between attached namespaces only by published ports, unless both are open.
        batch.AddRule(Table, "forward").InInterface(Open).OutInterface(Open).Accept();
        batch.AddRule(Table, "forward").InInterface(Attached).OutInterface(Attached).Not.ConntrackStatus(ConntrackStatus.DestinationNat).Drop();

        // A neighbour may route the subnet to this host, and still only published ports are open. An untracked packet matches no status.
        batch.AddRule(Table, "forward").OutInterface(Attached).ConntrackState(NfCtState.Established | NfCtState.Related).Accept();
        batch.AddRule(Table, "forward").OutInterface(Attached).ConntrackStatus(ConntrackStatus.DestinationNat).Accept();
        batch.AddRule(Table, "forward").OutInterface(Attached).Drop();

        batch.AddRule(Table, "postrouting").Not.OutInterface(Attached).SourceIn(addresses).Masquerade();
        // By a published port back to one that is attached: it must not see an address that it has itself.
        batch.AddRule(Table, "postrouting").OutInterface(Attached).ConntrackStatus(ConntrackStatus.DestinationNat).SourceIn(addresses).Masquerade();
        return batch;
    }

    /// <summary>The same for IPv6. The subnet is null if only bridges have IPv6.</summary>
    public static NfTablesBatch Define6(IPNetwork? addresses, IReadOnlyList<GatewayPort> ports, IReadOnlyCollection<HostBridge> bridges)
    {
        var batch = new NfTablesBatch();
        batch.ReplaceTable(Table6)
            .AddDeferChain(Table6)
            .AddChain(Table6, "unjudged")
            .AddChain(Table6, "ports")
            .AddBaseChain(Table6, "prerouting", NfChainType.Nat, NfHook.Prerouting, NfPriority.DestinationNat)
            .AddBaseChain(Table6, "output", NfChainType.Nat, NfHook.Output, NfPriority.DestinationNat)
            .AddBaseChain(Table6, "forward", NfChainType.Filter, NfHook.Forward, NfPriority.Filter)
            .AddBaseChain(Table6, "postrouting", NfChainType.Nat, NfHook.Postrouting, NfPriority.SourceNat);

        // Packets from ::1 and from link-local addresses cannot be forwarded. They stay with the mesh's proxy.
        var linkLocal = IPNetwork.Parse("fe80::/10");
        batch.AddRule(Table6, "prerouting").IsUnjudged().DestinationIsLocal().Goto("unjudged");
        batch.AddRule(Table6, "prerouting").Not.SourceIn(linkLocal).DestinationIsLocal().Jump("ports");
        batch.AddRule(Table6, "output").Not.SourceIn(linkLocal).Not.Destination(IPAddress.IPv6Loopback).DestinationIsLocal().Jump("ports");
        foreach (GatewayPort port in ports)
        {
            batch.AddRule(Table6, "unjudged").Protocol((byte)port.Protocol).DestinationPort(port.Port).Goto(GateTags.DeferChain);
            batch.AddRule(Table6, "ports").Protocol((byte)port.Protocol).DestinationPort(port.Port)
                .DestinationNatTo(port.Target, port.TargetPort);
        }

        BridgeRules.Define(batch, Table6, bridges);
        if (addresses is not { } subnet)
        {
            return batch;
        }

        // The subnet may be routed to this host, and still only published ports are open.
        batch.AddRule(Table6, "forward").InInterface(Open).OutInterface(Open).Accept();
        batch.AddRule(Table6, "forward").OutInterface(Attached).ConntrackState(NfCtState.Established | NfCtState.Related).Accept();
        batch.AddRule(Table6, "forward").OutInterface(Attached).ConntrackStatus(ConntrackStatus.DestinationNat).Accept();
        batch.AddRule(Table6, "forward").OutInterface(Attached).Drop();

        batch.AddRule(Table6, "postrouting").Not.OutInterface(Attached).SourceIn(subnet).Masquerade();
        batch.AddRule(Table6, "postrouting").OutInterface(Open).ConntrackStatus(ConntrackStatus.DestinationNat).SourceIn(subnet)
            .Masquerade();
        return batch;
    }
}
