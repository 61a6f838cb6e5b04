using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Floating;

/// <summary>
/// Passes the packets of TCP connections that this host has not seen begin to the address's previous holder. Its connection tracking
/// still forwards those that it has translated, and it answers the clients directly.
/// </summary>
internal static class HandoverRelay
{
    // The attributes of the expression "dup" in linux/netfilter/nf_tables.h.
    private const ushort AddressRegister = 1;
    private const ushort DeviceRegister = 2;

    /// <summary>The table belongs to the returned socket, so it ends with that or with the process.</summary>
    public static NfTablesSocket Open(IPAddress address, int link, IPAddress predecessor, NetworkNamespace? ns)
    {
        var family = address.AddressFamily == AddressFamily.InterNetwork ? NfFamily.Ip : NfFamily.Ip6;
        var table = new NfTable(family, $"floating_{Convert.ToHexStringLower(address.GetAddressBytes())}");
        var batch = new NfTablesBatch().AddTable(table, NfTableFlags.Owner)
            .AddBaseChain(table, "relay", NfChainType.Filter, NfHook.Prerouting, NfPriority.ConnectionTracking + 1);
        byte[] registers = [.. Attribute(AddressRegister, NfRegister.Reg1), .. Attribute(DeviceRegister, NfRegister.Reg2)];
        batch.AddRule(table, "relay").InInterface(link).Destination(address).Tcp.TcpFlags(0, NfTcpFlags.Syn)
            .ConntrackState(NfCtState.New | NfCtState.Invalid)
            .Immediate(NfRegister.Reg1, predecessor.GetAddressBytes()).Immediate(NfRegister.Reg2, BitConverter.GetBytes(link))
            .Add(new NfExpression.Unknown("dup", new NfBytes(registers))).Drop();
        var socket = NfTablesSocket.Open(ns);
        try
        {
            socket.Execute(batch);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static byte[] Attribute(ushort type, NfRegister register) =>
        [.. MemoryMarshal.AsBytes([(ushort)8, type]), 0, 0, 0, (byte)register];
}
