using System.Net.Sockets;
using SwarmNet.Bpf;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>One namespace that sees a <see cref="SocketBalancer"/>'s services: its entry, its answers to ping, its sockets, and nf_tables where it needs them. Its owner locks.</summary>
internal sealed class SocketClient : IDisposable
{
    private readonly NetworkNamespace _ns;
    private readonly SocketMaps _maps;
    private readonly ulong _scope;
    private readonly Func<List<VirtualService>> _services;
    private readonly Func<bool> _hasOverflow;
    private readonly NfTablesSocket _tables;
    private readonly ClientEcho _echo;
    private readonly Func<IEnumerable<Address>> _served;
    private IServiceBalancer? _fallback;

    public SocketClient(
        NetworkNamespace ns, SocketMaps maps, ulong scope, Func<IEnumerable<Address>> served, Func<List<VirtualService>> services,
        Func<bool> hasOverflow, IReadOnlyList<ClientPort> ports, Func<BpfProgram> echo)
    {
        (_ns, _maps, _scope, _served, _services, _hasOverflow) = (ns, maps, scope, served, services, hasOverflow);
        _tables = NfTablesSocket.Open(ns);
        _echo = new ClientEcho(ns, ports, echo, new EchoTable(_tables, served));
    }

    private ClientValue Entry => _maps.Clients.TryGetValue(_ns.Cookie, out ClientValue entry) ? entry : default;

    private bool NeedsCover => Entry.HasUncovered != 0 || _hasOverflow();

    /// <param name="knowsAll">False while the services are only those that the table has from an earlier process: its overflow stays in nf_tables as it is.</param>
    public void Attach(bool knowsAll)
    {
        if (Entry.Scope != _scope)
        {
            _maps.Clients[_ns.Cookie] = Entry with { Scope = _scope };
        }

        _echo.Attach();

        // What nf_tables balanced before this came is still under way.
        if (NeedsCover || (knowsAll && _tables.FindTable(new NfTable(NfFamily.Ip, NfTablesBalancer.TableName)) is not null))
        {
            Cover();
        }
    }

    /// <summary>Has nf_tables balance what the programs have left alone.</summary>
    public void Cover()
    {
        (_fallback ??= ServiceBalancer.Open(_ns, BalancerKind.NfTables)).SetServices(_services());

        // A packet that was faster has left without translation. If its flow was tracked, its retransmissions would do the same.
        HashSet<Address> served = [.. _served()];
        _tables.Conntrack.DeleteFlows(_tables.Conntrack.GetFlows().Where(flow =>
            (ProtocolType)flow.Original.Protocol is not (ProtocolType.Tcp or ProtocolType.Udp)
            && flow.Original.Destination.Equals(flow.Reply.Source) && served.Contains(Address.Of(flow.Original.Destination))));
    }

    /// <summary>The table has changed. TCP connections are left to <see cref="EndConnections"/>.</summary>
    public void Follow(ServiceChanges changes, LostBackends lost)
    {
        if (lost.ForUdp.Count + changes.Served.Count > 0)
        {
            MoveDatagramSockets(changes.Served, lost);
        }

        _echo.Change(changes.Served, changes.Unserved);
        _fallback?.SetServices(_services());
    }

    public void EndConnections(HashSet<(Address Vip, Address Backend)> lost)
    {
        using var sockets = new ConnectedSockets(_ns, _maps);
        sockets.End(choice => lost.Contains((choice.Asked.Address, choice.Chosen.Address)));
    }

    public List<Repair> Repair(bool inspectOnly)
    {
        ClientValue entry = Entry;
        List<Repair> repairs = [];
        if (entry.Scope != _scope || (NeedsCover && _fallback is null))
        {
            repairs.Add(entry.Scope != _scope ? new("map swarm_clients of the balancer", "lacked the namespace") : new($"table {NfTablesBalancer.TableName}", "was missing"));
            if (!inspectOnly)
            {
                Attach(knowsAll: false);
            }
        }

        if (!inspectOnly)
        {
            // Nothing, unless a change has failed.
            _fallback?.SetServices(_services());
        }

        return [.. repairs, .. _echo.Repair(inspectOnly), .. _fallback?.Repair(inspectOnly) ?? []];
    }

    public void Detach(bool isEnding)
    {
        _maps.Clients.Remove(_ns.Cookie);
        if (!isEnding)
        {
            _echo.Delete();
            _fallback?.Delete();
        }

        _fallback?.Dispose();
        _fallback = null;
    }

    public void Dispose()
    {
        _echo.Release();
        _fallback?.Dispose();
        _tables.Dispose();
    }

    private void MoveDatagramSockets(HashSet<Address> served, LostBackends lost)
    {
        using var sockets = new ConnectedSockets(_ns, _maps);
        HashSet<Address> remotes = [.. served, .. lost.ForUdp.Select(static member => member.Backend)];
        sockets.Reconnect(
            remote => remotes.Contains(remote.Address),
            choice => lost.ForUdp.Contains((choice.Asked.Address, choice.Chosen.Address))
                || (choice.Asked == choice.Chosen && served.Contains(choice.Asked.Address)));
    }
}
