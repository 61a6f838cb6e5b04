using System.Net.Sockets;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The table of a <see cref="TrackingPolicy"/>. Its chains have the type nat, so that they see only the first packet of a flow. They
/// translate nothing. Pure.
/// </summary>
internal static class TrackingRules
{
    /// <summary>As long as the kernel keeps a connection that was reset. Each late segment starts it again.</summary>
    public const uint TimeWaitSeconds = 10;

    public static readonly NfTable Table = new(NfFamily.Inet, TrackingPolicy.TableName);

    /// <summary>A pause ends by itself after this time, in case its process is gone.</summary>
    public static readonly TimeSpan PauseLength = TimeSpan.FromSeconds(10);

    // Each inner connection has an outer source port of its own in each direction, and no outer packet is ever a reply.
    private const uint TunnelSeconds = 1;

    // A chain of this type is skipped once an earlier one has translated the flow.
    private const int Priority = NfPriority.SourceNat - 10;

    private const string Paused = "paused", TunnelPorts = "tunnel_ports", ProxiedPorts = "proxied_ports";
    private const string Published = "published", Tunnel = "tunnel", Connections = "connections";

    /// <param name="ingressInterface">The host's interface on the ingress overlay.</param>
    /// <param name="tcpSeconds">The timeouts of a busy host's published connections; null if the kernel has no timeout policies.</param>
    /// <param name="overload">The rate from which on the host is busy even though no process says so.</param>
    public static NfTablesBatch Define(string ingressInterface, IReadOnlyList<(ushort State, uint Seconds)>? tcpSeconds, NfLimit overload)
    {
        NfTablesBatch batch = new NfTablesBatch().ReplaceTable(Table)
            .AddSet(Table, new NfSet { Name = Paused, Key = NfType.InetProtocol, Flags = NfSetFlags.Timeout, Timeout = PauseLength })
            .AddSet(Table, new NfSet { Name = TunnelPorts, Key = NfType.InetService })
            .AddSet(Table, new NfSet { Name = ProxiedPorts, Key = NfType.InetService })
            .AddChain(Table, Published)
            .AddBaseChain(Table, "input", NfChainType.Nat, NfHook.Input, Priority)
            .AddBaseChain(Table, "postrouting", NfChainType.Nat, NfHook.Postrouting, Priority);
        Rule("postrouting").OutInterface(ingressInterface).Goto(Published);
        Rule("postrouting").ConntrackStatus(ConntrackStatus.DestinationNat).OutInterface(HostGateway.PortPrefix + "*").Goto(Published);
        Rule("postrouting").ToHostBridge().ConntrackStatus(ConntrackStatus.DestinationNat).Goto(Published);
        Rule("input").Meta(NfMetaKey.NfProtocol, NfRegister.R0).Equal(NfRegister.R0, [(byte)NfFamily.Ip6])
            .Tcp.DestinationPort(NfRegister.R0).InSet(ProxiedPorts, NfRegister.R0).Goto(Published);

        // A first packet that is dropped here leaves no entry behind.
        Rule(Published).Meta(NfMetaKey.L4Protocol, NfRegister.R0).InSet(Paused, NfRegister.R0).Drop();
        if (tcpSeconds is null)
        {
            return batch;
        }

        // A policy applies to both families, whichever it names (nft_ct_timeout_obj_eval).
        (ushort, uint)[] tunnelSeconds = [(NfCtTimeoutState.UdpUnreplied, TunnelSeconds)];
        batch.AddObject(Table, new NfObject.CtTimeout(Published, NfFamily.Ip, (byte)ProtocolType.Tcp) { Seconds = tcpSeconds })
            .AddObject(Table, new NfObject.CtTimeout(Tunnel, NfFamily.Ip, (byte)ProtocolType.Udp) { Seconds = tunnelSeconds });
        batch.AddSet(Table, BusyFlag.Set).AddObject(Table, new NfObject.Counter(Connections));
        Rule(Published).Tcp.Counter(Connections).Limit(overload)
            .Meta(NfMetaKey.L4Protocol, NfRegister.R0).DynamicSet(NfDynamicSetOperation.Update, BusyFlag.Name, NfRegister.R0).End();
        Rule(Published).IsBusy().Object(NfObjectType.CtTimeout, Published).End();
        foreach (string chain in (string[])["input", "postrouting"])
        {
            Rule(chain).Udp.DestinationPort(NfRegister.R0).InSet(TunnelPorts, NfRegister.R0).Object(NfObjectType.CtTimeout, Tunnel).End();
        }

        return batch;

        NfRule Rule(string chain) => batch.AddRule(Table, chain);
    }

    public static NfTablesBatch SetTunnelPort(NfTablesBatch batch, ushort? port) =>
        Fill(batch, TunnelPorts, port is { } number ? [KeyOf(number)] : []);

    public static NfTablesBatch SetProxiedPorts(NfTablesBatch batch, IEnumerable<ushort> ports) =>
        Fill(batch, ProxiedPorts, [.. ports.Select(KeyOf)]);

    /// <summary>Pauses TCP, UDP and SCTP.</summary>
    public static NfTablesBatch SetPaused(NfTablesBatch batch, bool isPaused) => Fill(batch, Paused, isPaused ? [[6], [17], [132]] : []);

    private static byte[] KeyOf(ushort port) => [(byte)(port >> 8), (byte)port];

    private static NfTablesBatch Fill(NfTablesBatch batch, string set, byte[][] keys) =>
        batch.FlushSet(Table, set).AddKeys(Table, set, keys);
}
