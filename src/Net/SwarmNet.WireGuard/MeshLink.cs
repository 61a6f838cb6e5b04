using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Netlink.WireGuard;
using SwarmNet.WireGuard.Devices;

namespace SwarmNet.WireGuard;

/// <summary>The link of a <see cref="PeerMesh"/>, with its address, routes and filter. Not thread-safe.</summary>
internal sealed class MeshLink(PeerMeshOptions options) : IDisposable
{
    private readonly Rtnetlink _links = Rtnetlink.Open(options.Namespace);
    private readonly NfTablesSocket _netfilter = NfTablesSocket.Open(options.Namespace);
    private IMeshDevice? _device;
    private int _index;

    public IMeshDevice Device => _device ?? throw new IOException($"The link {options.LinkName} is missing.");

    /// <summary>A cheap test for what happens most often: wireguard-go has ended, or a firewall has flushed all tables.</summary>
    public bool IsIntact =>
        _links.FindLink(options.LinkName) is { IsUp: true } link && link.Index == _index
            && _netfilter.FindTable(MeshFilter.Table) is not null;

    /// <summary>The link of another mesh, to which the host's table and rules belong; null if there is none.</summary>
    public string? OtherLink => MeshRouting.FindLink(_links) is { } name && name != options.LinkName ? name : null;

    /// <summary>The bytes that this host has relayed since its table was written.</summary>
    public ulong RelayedBytes => _netfilter.GetObjects(MeshFilter.Table).Select(static entry => entry.Object).OfType<NfObject.Counter>()
        .FirstOrDefault(static counter => counter.Name == MeshFilter.Relayed)?.Bytes ?? 0;

    public static bool HasKernelSupport(NetworkNamespace? ns)
    {
        bool isOpen = WireGuardSocket.TryOpen(ns, out WireGuardSocket? socket);
        socket?.Dispose();
        return isOpen;
    }

    /// <summary>Makes or repairs everything but keys and peers. The guards come first, so that they hold if the rest fails.</summary>
    public void Ensure(PeerMeshPlan plan)
    {
        var filter = new MeshFilter(options, plan.Mode, plan.Self.RelaySlot);
        SetTable(MeshFilter.Table, filter.Define());
        if (Socket.OSSupportsIPv6)
        {
            SetTable(MeshFilter.IPv6Table, filter.DefineIPv6());
        }

        SetRules(plan.Mode);
        LinkEntry link = _links.FindLink(options.LinkName) ?? Create();
        if (link.Index != _index)
        {
            _device?.Dispose();
            _device = null;
            _device = link.Kind switch
            {
                "wireguard" => new KernelDevice(WireGuardSocket.Open(options.Namespace), link.Name),
                "tun" => new UserspaceDevice(options),
                _ => throw new PeerMeshException($"This host has a link {link.Name} that is not WireGuard's: rename or remove it."),
            };
            _index = link.Index;
        }

        // The loose test, because the main table leads to the peers' addresses by another link. The higher of it and "all" counts.
        using NetworkNamespace? current = options.Namespace is null ? NetworkNamespace.OpenCurrent() : null;
        NetworkNamespace ns = options.Namespace ?? current!;
        ns.SetSysctl($"net.ipv4.conf.{link.Name}.rp_filter", "2");
        ns.SetSysctl($"net.ipv4.conf.{link.Name}.forwarding", "1");
        if (ns.TryGetSysctl($"net.ipv6.conf.{link.Name}.disable_ipv6") is not null)
        {
            ns.SetSysctl($"net.ipv6.conf.{link.Name}.disable_ipv6", "1");
        }

        IPAddress own = MeshAddresses.Of(plan.Number);
        IReadOnlyList<AddressEntry> addresses = _links.GetAddresses(link.Index);
        if (!link.IsUp || link.Mtu != options.DirectMtu || addresses is not [{ Address: var only }] || !only.Equals(own))
        {
            RtnetlinkBatch batch = new RtnetlinkBatch().SetMtu(link.Index, options.DirectMtu).SetUp(link.Index)
                .EnsureAddress(new AddressEntry { Link = link.Index, Address = own, PrefixLength = 32 });
            _links.Execute(addresses.Where(entry => !entry.Address.Equals(own))
                .Aggregate(batch, static (all, entry) => all.DeleteAddress(entry, ignoreMissing: true)));
        }

        MeshRouting.SetRoutes(_links, link.Index, own, options.Ports is [var first, ..] ? first.Local : null);
    }

    public void SetRules(PeerMeshMode mode) => MeshRouting.SetRules(_links, options, mode);

    /// <summary>Removes all of it. wireguard-go ends with its link.</summary>
    public void Delete()
    {
        if (OtherLink is null)
        {
            NfTable[] tables = [MeshFilter.Table, MeshFilter.IPv6Table];
            foreach (NfTable table in tables.Where(table => _netfilter.FindTable(table) is not null))
            {
                // Added first, because somebody may have been faster.
                _netfilter.Execute(new NfTablesBatch().AddTable(table).DeleteTable(table));
            }

            MeshRouting.SetRules(_links, options, null);
        }

        if (_links.FindLink(options.LinkName) is { Kind: "wireguard" or "tun" } link)
        {
            _links.Execute(new RtnetlinkBatch().DeleteLink(link.Index, ignoreMissing: true));
        }
    }

    public void Dispose()
    {
        _device?.Dispose();
        _netfilter.Dispose();
        _links.Dispose();
    }

    private void SetTable(NfTable table, NfTablesBatch wanted)
    {
        if (_netfilter.GetSnapshot(table).DifferencesFrom(NfTableSnapshot.Of(wanted, table)).Count > 0)
        {
            _netfilter.Execute(wanted);
        }
    }

    private LinkEntry Create()
    {
        if (HasKernelSupport(options.Namespace))
        {
            _links.Execute(new RtnetlinkBatch().AddLink(new WireGuardSpec { Name = options.LinkName }));
        }
        else
        {
            UserspaceDevice.Start(options);
        }

        return _links.GetLink(options.LinkName);
    }
}
