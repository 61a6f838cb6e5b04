using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Repairs;
using static SwarmNet.Netlink.NfTables.NfRegister;

namespace SwarmNet.Overlay.Firewall;

/// <summary>One family's table of an <see cref="InputGate"/>. Pure.</summary>
/// <param name="table">The table.</param>
/// <param name="ownLink">The index of the <see cref="GateLink"/>.</param>
/// <param name="links">The host's.</param>
/// <param name="exceptions">The gate's.</param>
internal sealed class GateRules(NfTable table, int ownLink, GateLinks links, GateExceptions exceptions)
{
    public const string Trusted = "trusted";

    private const string Engines = "engines", Exempt = "exempt", Marked = "marked", NextHops = "next_hops";

    // After every chain of the host's owner, and before connection tracking keeps the flow.
    private const int LastPriority = int.MaxValue - 1;

    private bool IsIPv6 => table.Family == NfFamily.Ip6;

    private NfType Address => IsIPv6 ? NfType.Ipv6Address : NfType.Ipv4Address;

    public NfTablesBatch Define()
    {
        NfTablesBatch batch = new NfTablesBatch().ReplaceTable(table);
        DefineSets(batch);
        DefineTagging(batch);
        DefineAdmission(batch);
        return batch;
    }

    private static byte[] KeyOf(GuardedPort port) =>
        [MeshWishes.Number(port.Protocol), 0, 0, 0, (byte)(port.Port >> 8), (byte)port.Port, 0, 0];

    private void DefineSets(NfTablesBatch batch)
    {
        AddressFamily family = IsIPv6 ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
        NfType port = NfType.Concat(NfType.InetProtocol, NfType.InetService);
        AddSet(Engines, NfType.InterfaceIndex, links.OtherEngines.Select(BitConverter.GetBytes));
        AddSet(Exempt, port, exceptions.ExemptPorts.Select(KeyOf));
        AddSet(Marked, port, exceptions.MarkedPorts.Select(KeyOf));
        AddSet(Trusted, Address, exceptions.TrustedClients.Select(static client => client.IsIPv4MappedToIPv6 ? client.MapToIPv4() : client)
            .Where(client => client.AddressFamily == family).Select(static client => client.GetAddressBytes()));

        NfElements nextHops =
            batch.AddSet(table, new NfSet { Name = NextHops, Key = NfType.InterfaceIndex, Data = Address }).AddElements(table, NextHops);
        foreach (int link in links.Entrances)
        {
            nextHops.Pair(BitConverter.GetBytes(link), GateLink.NextHopOf(link, table.Family).GetAddressBytes());
        }

        nextHops.End();

        void AddSet(string name, NfType type, IEnumerable<byte[]> keys) =>
            batch.AddSet(table, new NfSet { Name = name, Key = type }).AddKeys(table, name, keys);
    }

    /// <summary>A chain of the type nat sees only the first packet of a flow.</summary>
    private void DefineTagging(NfTablesBatch batch)
    {
        batch.AddBaseChain(table, "prerouting", NfChainType.Nat, NfHook.Prerouting, NfPriority.DestinationNat - 20);
        Rule().HasTag(GateTags.Admitted).SetTag(0).Accept();
        Array.ForEach(["lo", HostGateway.PortPrefix + "*", GateLinks.OwnPrefix + "*"], name => Rule().InInterface(name).Accept());
        Rule().FromHostBridge().Accept();
        Rule().In(Engines, NfField.InInterface).Accept();
        Rule().SourceIn(Trusted).Accept();
        if (IsIPv6)
        {
            // These go to a proxy on the host, and so pass the input rules anyway.
            Rule().SourceIn(IPNetwork.Parse("fe80::/10")).Accept();
        }

        IsPortIn(Exempt).Accept();
        IsPortIn(Marked).SetTag(GateTags.UnjudgedAndMarked).Accept();
        Rule().SetTag(GateTags.Unjudged).End();

        NfRule Rule() => batch.AddRule(table, "prerouting");

        NfRule IsPortIn(string set) => Rule().Meta(NfMetaKey.L4Protocol, R0).DestinationPort(R1).InSet(set, R0);
    }

    /// <summary>The packet itself is dropped, so that connection tracking forgets it, and knows the flow only as translated.</summary>
    private void DefineAdmission(NfTablesBatch batch)
    {
        batch.AddChain(table, "admit").AddBaseChain(table, "input", NfChainType.Filter, NfHook.Input, LastPriority);
        batch.AddRule(table, "input").HasTag(GateTags.Deferred).Goto("admit");
        batch.AddRule(table, "admit").SetTag(GateTags.Admitted).Meta(NfMetaKey.InInterface, R0).Lookup(NextHops, R0, R0)
            .Immediate(R4, BitConverter.GetBytes(ownLink)).Duplicate(R0, R4).End();
        batch.AddRule(table, "admit").Drop();
    }
}
