using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Balancing;

/// <summary>The redirection by address translation.</summary>
internal sealed class NfTablesDnsRedirect : DnsRedirect
{
    internal const string Table = "swarmnet_dns";

    private static readonly NfTable _name = new(NfFamily.Ip, Table);
    private readonly Lock _lock = new();
    private readonly NfTablesSocket _socket;
    private readonly NfTablesBatch _wanted = new();
    private readonly ManagedNfTable _table;

    public NfTablesDnsRedirect(NetworkNamespace ns)
    {
        _socket = NfTablesSocket.Open(ns);
        _table = new ManagedNfTable(_socket, _name, () => _wanted);
    }

    /// <summary>False also where the kernel has no nf_tables.</summary>
    public static bool Exists(NetworkNamespace ns)
    {
        try
        {
            using var socket = NfTablesSocket.Open(ns);
            return socket.FindTable(_name) is not null;
        }
        catch (Exception e) when (e is NetlinkException or LinuxException)
        {
            return false;
        }
    }

    public override void Set(IPAddress server, ushort udpPort, ushort tcpPort, bool keepFlows = false)
    {
        uint address = server.ToUInt32();
        lock (_lock)
        {
            _wanted.Clear();
            _wanted.ReplaceTable(_name).AddBaseChain(_name, "output", NfChainType.Nat, NfHook.Output, NfPriority.DestinationNat);
            AddRedirect(_wanted, address, 17, udpPort);
            AddRedirect(_wanted, address, 6, tcpPort);
            _table.Write();
            if (!keepFlows)
            {
                // A resolver that was restarted has other ports; flows to the old ones would hang until they time out.
                _socket.Conntrack.DeleteFlows(new ConntrackFilter { OriginalDestination = server, OriginalDestinationPort = 53 });
            }
        }
    }

    public override IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        lock (_lock)
        {
            return _wanted.IsEmpty ? [] : _table.Repair(inspectOnly);
        }
    }

    public override void Delete()
    {
        lock (_lock)
        {
            _wanted.Clear();
            _table.Delete();
        }
    }

    public override void Dispose()
    {
        _socket.Dispose();
        base.Dispose();
    }

    private static void AddRedirect(NfTablesBatch batch, uint server, byte protocol, ushort port)
    {
        if (port == 0)
        {
            return;
        }

        ReadOnlySpan<byte> address = [(byte)(server >> 24), (byte)(server >> 16), (byte)(server >> 8), (byte)server];
        batch.AddRule(_name, "output")
            .Ipv4Destination(NfRegister.R0).Equal(NfRegister.R0, address)
            .L4ProtocolIs(protocol, NfRegister.R1)
            .DestinationPort(NfRegister.R1).Equal(NfRegister.R1, [0, 53])
            .Immediate(NfRegister.R1, [(byte)(port >> 8), (byte)port])
            .DestinationNat(NfRegister.R0, NfRegister.R1)
            .End();
    }
}
