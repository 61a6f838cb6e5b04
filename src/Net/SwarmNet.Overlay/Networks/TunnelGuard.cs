using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Networks;

/// <summary>
/// Lets only known tunnel ends speak in a host's networks. A VXLAN device takes frames from whoever knows its port and a VNI (RFC 7348 §7): a machine that
/// belongs to no network could else reach every task, and by the mesh's interface the host itself. The source address of a packet is believed; where
/// neighbours forge it, encrypt the network.
/// </summary>
/// <remarks>
/// For each network: <see cref="Protect"/> before its tunnel device is made, <see cref="SetPeers"/> whenever they change, <see cref="Remove"/> when the device is
/// gone. Rules outlive this object and its process; a new one goes on with them. Thread-safe.
/// </remarks>
public sealed class TunnelGuard : IDisposable
{
    /// <summary>Name of the table (family inet, in the host's namespace). Only this table is ever touched.</summary>
    public const string TableName = "swarmnet_tunnels";

    private const string Networks = "networks";
    private const string Ends = "ends";
    private const string Chain = "input";
    private const int VniOffset = 8 + 4; // UDP header, then the fifth byte of VXLAN's (RFC 7348 §5)
    private const int VniLength = 3;

    private static readonly NfTable _table = new(NfFamily.Inet, TableName);

    private readonly ushort _port;
    private readonly bool _isIPv6;
    private readonly Lock _lock = new();
    private readonly GuardTable _guard;

    private TunnelGuard(NetworkNamespace? host, ushort port, AddressFamily family)
    {
        _port = port;
        _isIPv6 = family == AddressFamily.InterNetworkV6;
        _guard = new GuardTable(host, _table, NfType.Pad(VniLength), Define);
    }

    /// <summary>Opens it over what an earlier process left; changes nothing yet.</summary>
    /// <param name="host">Where tunnel packets arrive; null = the namespace of this process.</param>
    /// <param name="port">UDP port of the tunnels.</param>
    /// <param name="family">Of the tunnel ends' addresses; others are ignored.</param>
    public static TunnelGuard Open(NetworkNamespace? host, ushort port, AddressFamily family) => new(host, port, family);

    /// <summary>From here on nobody is heard in the network but those that <see cref="SetPeers"/> names, or an earlier process did. Idempotent.</summary>
    public void Protect(uint vni)
    {
        lock (_lock)
        {
            if (!_guard.Has(Key(vni)))
            {
                Set(vni, []);
            }
        }
    }

    /// <summary>From here on only these hosts are heard in the network. The same ones again cost no system call.</summary>
    /// <returns>Number of tunnel ends that came or went.</returns>
    public int SetPeers(uint vni, IEnumerable<IPAddress> vteps)
    {
        lock (_lock)
        {
            return Set(vni, vteps.Where(vtep => vtep.AddressFamily == AddressFamily.InterNetworkV6 == _isIPv6).Distinct()); // callers have a host once for each of its endpoints
        }
    }

    /// <summary>Forgets a network whose tunnel device is gone. Idempotent.</summary>
    public void Remove(uint vni)
    {
        lock (_lock)
        {
            _guard.Remove(Key(vni));
        }
    }

    /// <summary>Compares the kernel's table with what is wanted, and puts right what differs, within one transaction.</summary>
    /// <param name="inspectOnly">Leave it as it is.</param>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        lock (_lock)
        {
            return _guard.Repair(inspectOnly);
        }
    }

    /// <summary>Removes the table. Absence is not an error.</summary>
    public void Delete()
    {
        lock (_lock)
        {
            _guard.Delete();
        }
    }

    /// <summary>Closes the socket; the rules stay in force.</summary>
    public void Dispose() => _guard.Dispose();

    private int Set(uint vni, IEnumerable<IPAddress> vteps) =>
        _guard.Set(Key(vni), vteps.Select(vtep => (Ends, (byte[])[.. Key(vni), .. vtep.GetAddressBytes()])).Prepend((Networks, Key(vni))));

    private void Define(NfTablesBatch batch)
    {
        // An identifier is shown as an address, 4097 as 0.16.1.0: nft(8) ends by a failed assertion when a key has a part without a length of its own.
        batch.AddSet(_table, new NfSet { Name = Networks, Key = NfType.Ipv4Address })
            .AddSet(_table, new NfSet { Name = Ends, Key = NfType.Concat(NfType.Ipv4Address, _isIPv6 ? NfType.Ipv6Address : NfType.Ipv4Address) })
            .AddBaseChain(_table, Chain, NfChainType.Filter, NfHook.Input, NfPriority.Raw);
        if (_isIPv6)
        {
            // Fragments pass the hook one by one unless flows are tracked: to load one's state is what asks for that. IPv4 puts them together before.
            batch.AddRule(_table, Chain).Conntrack(NfCtKey.State, NfRegister.R0).End();
        }

        // The source as bytes, without a test of the version: with one, packets of the other version would pass.
        NfField vni = NfField.Payload(NfPayloadBase.Transport, VniOffset, VniLength);
        NfField source = _isIPv6 ? NfField.Payload(NfPayloadBase.Network, 8, 16) : NfField.Payload(NfPayloadBase.Network, 12, 4);
        batch.AddRule(_table, Chain).Udp.DestinationPort(_port).In(Networks, vni).Not.In(Ends, vni, source).Drop();
    }

    /// <summary>The network identifier, padded as the kernel pads what it loads.</summary>
    private static byte[] Key(uint vni) => [(byte)(vni >> 16), (byte)(vni >> 8), (byte)vni, 0];
}
