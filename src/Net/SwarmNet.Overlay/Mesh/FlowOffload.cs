using System.Diagnostics;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Counting;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// An entry host's flow table, of one family: long TCP connections to backends on the ingress overlay are translated and sent on where they arrive, past routing,
/// connection tracking and all rules. So it is there only while nobody is known to need their packets: not while the owner's table has rules, nor while
/// <see cref="PortCounters"/> counts bytes. Nothing happens where the kernel has no flow tables. Not thread-safe.
/// </summary>
/// <remarks>UDP stays out, since it must leave a drained backend at once; so do ports with a timeout of their own, which a flow loses there.</remarks>
internal sealed class FlowOffload(RoutingMeshOptions options, NfFamily family, NfTablesSocket socket)
{
    public const string TableName = "swarmnet_flows";

    private const string Flows = "flows";
    private const string Timed = "timed";
    private const int MaxDevices = 255; // NFT_NETDEVICE_MAX

    // Behind other firewalls: what they drop is never taken.
    private const int Priority = 1000;

    // An entry costs more than a short connection gains: one packet of a client in so many makes it.
    private const uint OneIn = 64;

    private static readonly TimeSpan _releasePatience = TimeSpan.FromSeconds(5);

    private readonly NfTable _table = new(family, TableName);
    private bool? _isSupported;
    private int[]? _timedPorts; // null = no port at all
    private NfTableSnapshot? _made;

    public void SetPorts(IReadOnlyList<PublishedPort> ports)
    {
        _timedPorts = ports.Count == 0 ? null :
        [
            .. ports.Where(static port => port is { Protocol: ProtocolType.Tcp, Timeouts.TcpEstablished: not null })
                .SelectMany(static port => Enumerable.Range(port.Port, port.LastPort - port.Port + 1)).Distinct(),
        ];
        Repair(inspectOnly: false);
    }

    /// <summary>Brings the table to what the host wants now. That the host has other links or wishes than before is no repair.</summary>
    public List<Repair> Repair(bool inspectOnly)
    {
        if (!(_isSupported ??= IsSupported()))
        {
            return [];
        }

        NfTablesBatch batch = Define();
        var table = new ManagedNfTable(socket, _table, () => batch);
        NfTableSnapshot wanted = table.Wanted();
        bool isAsBefore = _made?.DifferencesFrom(wanted).Count == 0;
        try
        {
            List<Repair> repairs = table.Repair(inspectOnly);
            _made = inspectOnly ? _made : wanted;
            return isAsBefore ? repairs : [];
        }
        catch (NetlinkException e) when (e.Errno == Errno.ENOENT)
        {
            // A link has gone since it was listed. Packets take the usual way until the next pass.
            Delete();
            return [];
        }
    }

    /// <summary>Forgets tracked flows, also those that are in the flow table.</summary>
    public void Forget(IReadOnlyList<ConntrackFlow> flows)
    {
        // Before Linux 6.4 these cannot be deleted. They are released a moment after their table has gone, and the others come back by themselves.
        if (!TryForget(flows))
        {
            Delete();
            long start = Stopwatch.GetTimestamp();
            while (!TryForget(flows) && Stopwatch.GetElapsedTime(start) < _releasePatience)
            {
                Thread.Sleep(10);
            }

            Repair(inspectOnly: false);
        }
    }

    private void Delete()
    {
        _made = null;
        new ManagedNfTable(socket, _table, Define).Delete();
    }

    private bool TryForget(IReadOnlyList<ConntrackFlow> flows)
    {
        try
        {
            socket.Conntrack.DeleteFlows(flows);
            return true;
        }
        catch (NetlinkException e) when (e.Errno == Errno.EBUSY)
        {
            return false;
        }
    }

    /// <summary>By a transaction that leaves nothing behind.</summary>
    private bool IsSupported()
    {
        var trial = new NfTable(family, TableName + "_trial");
        return socket.TryExecute(new NfTablesBatch().AddTable(trial).AddFlowTable(trial, new NfFlowTable { Name = Flows, Devices = ["lo"] })
            .AddChain(trial, "trial").AddRule(trial, "trial").FlowOffload(Flows).End().DeleteTable(trial));
    }

    private NfTablesBatch Define()
    {
        var batch = new NfTablesBatch();
        if (_timedPorts is null || UserRules.AreUsed(socket, family) || PortCounters.CountsBytes(socket) || Devices() is not { } devices)
        {
            return batch.AddTable(_table).DeleteTable(_table);
        }

        batch.ReplaceTable(_table).AddFlowTable(_table, new NfFlowTable { Name = Flows, Devices = devices })
            .AddSet(_table, new NfSet { Name = Timed, Key = NfType.InetService })
            .AddBaseChain(_table, "forward", NfChainType.Filter, NfHook.Forward, Priority);
        NfElements timed = batch.AddElements(_table, Timed);
        foreach (int port in _timedPorts)
        {
            timed.Key([(byte)(port >> 8), (byte)port]);
        }

        return timed.End().AddRule(_table, "forward").OutInterface(options.IngressInterface)
            .NumberGenerator(NfRegister.R0, OneIn, random: true).Equal(NfRegister.R0, [0, 0, 0, 0])
            .Tcp.ConntrackStatus(ConntrackStatus.DestinationNat)
            .Conntrack(NfCtKey.DestinationPort, NfRegister.R0, NfCtDirection.Original).InSet(Timed, NfRegister.R0, invert: true)
            .FlowOffload(Flows).End();
    }

    /// <summary>The ingress interface and the links on which the host has addresses for clients to ask; null without the former.</summary>
    private List<string>? Devices()
    {
        using var links = Rtnetlink.Open(options.Namespace);
        AddressFamily addresses = family == NfFamily.Ip6 ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
        return links.FindLink(options.IngressInterface) is not { } ingress ? null :
        [
            ingress.Name,
            .. links.GetAddresses().Where(address => address.Scope == 0 && address.Address.AddressFamily == addresses && address.Link != ingress.Index)
                .Select(static address => address.Link).Distinct().Order().Take(MaxDevices - 1).Select(index => links.FindLink(index)?.Name).OfType<string>(),
        ];
    }
}
