using System.Net;
using System.Runtime.ExceptionServices;
using System.Text;
using SwarmNet.Bpf;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Overlay.Networks;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>
/// The balancer by BPF: a TCP or UDP socket gets its backend in connect(2) or sendmsg(2), and getpeername(2) and recvmsg(2) go on showing the virtual address. Its services are written
/// once, whatever the number of namespaces that see them.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item>A TCP connection whose backend is no longer listed fails with ECONNABORTED; none has a timeout. A connected UDP socket is connected anew from outside and notices nothing;
/// where its process cannot be found it is ended.</item>
/// <item>With affinity a client is the address that its socket is bound to, and all other sockets of a namespace together are one.</item>
/// <item>A virtual address with backends answers ping, from the namespace itself or from its <see cref="ClientPort"/>.</item>
/// <item>A namespace in which another kind of socket is made (SCTP, raw) gets nf_tables' balancer beside this one, a moment later and while this object lives; the first packet may be lost.
/// Packets that a namespace forwards are not balanced: give it <see cref="BalancerKind.NfTables"/>.</item>
/// <item>So do all of its namespaces when a service does not fit into the host's table; that service is tried again at its next change.</item>
/// </list>
/// </remarks>
public sealed class SocketBalancer : IServiceBalancer
{
    private const uint UsedByAny = ServiceValue.UsedByTcp | ServiceValue.UsedByUdp;

    private readonly Lock _lock = new();
    private readonly SocketHooks _hooks;
    private readonly BpfMap<ServiceKey, ServiceValue> _table;
    private readonly ulong _scope;
    private readonly ServiceList _services = new();
    private readonly Dictionary<ulong, SocketClient> _clients = [];

    /// <summary>What the kernel has of each service.</summary>
    private readonly Dictionary<Address, ServiceEntry[]> _entries;

    /// <summary>Services for which the table had no room.</summary>
    private readonly HashSet<Address> _overflow = [];

    /// <summary>Backends that have left, and whose TCP connections the next walk ends.</summary>
    private readonly HashSet<(Address Vip, Address Backend)> _departed = [];
    private readonly SharedWalk _walk;

    /// <summary>Whether services were set by this object.</summary>
    private bool _knowsAll;

    /// <summary>Whether services were set, by this object or an earlier one: until then nothing is made in the clients' namespaces.</summary>
    private bool _isInForce;
    private bool _isDisposed;
    private BpfProgram? _echo;

    private SocketBalancer(SocketHooks hooks, string name, TimeProvider time)
    {
        _walk = new SharedWalk(_lock, EndConnections, time);
        (_hooks, _table) = (hooks, hooks.Maps.Services);
        _scope = Encoding.UTF8.GetBytes(name).Aggregate(0ul, static (hash, next) => SlotAssigner.Mix(hash ^ next));
        _entries = hooks.Claim(_scope, this, name).GroupBy(static entry => entry.Key.Vip).ToDictionary(static service => service.Key, static service => service.ToArray());
        _isInForce = _entries.Count > 0;
    }

    /// <summary>Raised within a change that leaves services to nf_tables because the host's table is full, with the number of all such services.</summary>
    public event Action<int>? Overflowed;

    /// <inheritdoc/>
    public BalancerKind Kind => BalancerKind.Bpf;

    /// <summary>
    /// Lets backends that leave in quick succession share one walk through the kernel's table of sockets. Their TCP connections then end
    /// within 250 ms, and before their address is a backend's again. UDP does not wait. Default false: all end before the change returns.
    /// </summary>
    public bool SharesWalks { get; set; }

    /// <summary>Number of namespaces that see its services.</summary>
    public int ClientCount
    {
        get
        {
            lock (_lock)
            {
                return _clients.Count;
            }
        }
    }

    private IEnumerable<Address> Served => _entries.Where(static service => ServiceEntries.IsServed(service.Value)).Select(static service => service.Key);

    /// <summary>Opens the balancer of this name, with the services that an earlier one left and as yet without clients.</summary>
    /// <exception cref="InvalidOperationException">It is open already.</exception>
    public static SocketBalancer Open(SocketHooks hooks, string name) => Open(hooks, name, TimeProvider.System);

    internal static SocketBalancer Open(SocketHooks hooks, string name, TimeProvider time)
    {
        var balancer = new SocketBalancer(hooks, name, time);
        try
        {
            // The earlier one may have ended in the middle of a change.
            balancer._services.Compare([.. balancer._entries.Values.Select(ServiceEntries.ToService).OfType<VirtualService>()]);
            balancer.Apply([.. balancer._entries.Keys]);
            return balancer;
        }
        catch
        {
            balancer.Dispose();
            throw;
        }
    }

    /// <summary>Lets a namespace see the services. It must be no other balancer's client.</summary>
    /// <param name="ns">Must stay open until it is removed, or this is disposed.</param>
    /// <exception cref="ArgumentException">It is a client already.</exception>
    public void AddClient(NetworkNamespace ns) => AddClient(ns, []);

    /// <summary>
    /// The same for a namespace that reaches all VIPs through overlay networks. Its pings are answered at its ports, where a network policy
    /// applies to them, and its other packets pass no nf_tables chain. <see cref="OverlayNetwork.RepairEndpoint"/> repairs that.
    /// </summary>
    /// <param name="ns">Must stay open until it is removed, or this is disposed.</param>
    /// <param name="ports">All its endpoints, which are attached already.</param>
    /// <exception cref="ArgumentException">It is a client already.</exception>
    public void AddClient(NetworkNamespace ns, IReadOnlyList<ClientPort> ports)
    {
        lock (_lock)
        {
            if (_clients.ContainsKey(ns.Cookie))
            {
                throw new ArgumentException($"{ns.Path} is a client of this balancer already.", nameof(ns));
            }

            var client = new SocketClient(
                ns, _hooks.Maps, _scope, () => Served, () => [.. _services.All], () => _overflow.Count > 0, [.. ports], LoadEcho);
            try
            {
                if (_isInForce)
                {
                    client.Attach(_knowsAll);
                }
            }
            catch
            {
                client.Dispose();
                throw;
            }

            _clients.Add(ns.Cookie, client);
        }
    }

    /// <summary>Ends that; nothing when it is no client. Its connections go on.</summary>
    /// <param name="ns">The namespace.</param>
    /// <param name="isEnding">It is about to go, and its tables with it: that spares a transaction.</param>
    public void RemoveClient(NetworkNamespace ns, bool isEnding = false)
    {
        lock (_lock)
        {
            if (_clients.Remove(ns.Cookie, out SocketClient? client))
            {
                using (client)
                {
                    client.Detach(isEnding);
                    if (!isEnding && _departed.Count > 0)
                    {
                        client.EndConnections(_departed);
                    }
                }
            }
        }
    }

    /// <summary>Lets go of one namespace, as <see cref="Dispose"/> does of all: it goes on seeing the services.</summary>
    public void ReleaseClient(NetworkNamespace ns)
    {
        lock (_lock)
        {
            _clients.Remove(ns.Cookie, out SocketClient? client);
            client?.Dispose();
        }
    }

    /// <inheritdoc/>
    public int SetServices(IReadOnlyList<VirtualService> services)
    {
        lock (_lock)
        {
            return PutInForce(_services.Compare(services));
        }
    }

    /// <summary>Adds or changes one service, at a cost that does not depend on the others. Result and errors are those of <see cref="SetServices"/>.</summary>
    public int SetService(VirtualService service) => ChangeServices([], [service]);

    /// <summary>Removes one likewise; nothing when there is none.</summary>
    public int RemoveService(IPAddress vip) => ChangeServices([vip], []);

    /// <summary>Several of both in one step: the sockets of backends that go are looked for once. An address that is in both lists is set.</summary>
    public int ChangeServices(ReadOnlySpan<IPAddress> removed, ReadOnlySpan<VirtualService> set)
    {
        lock (_lock)
        {
            return PutInForce(_services.Compare(removed, set));
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        lock (_lock)
        {
            if (!_isInForce)
            {
                return [];
            }

            if (!inspectOnly)
            {
                _walk.Flush();
            }

            int count = new ManagedEntries<ServiceEntry>(
                () => [.. _entries.Values.SelectMany(static entries => entries)],
                () => [.. _table.ToList().Where(entry => entry.Key.Scope == _scope).Select(ServiceEntry.Of)],
                differences => PutRight(ServiceChanges.Of(differences))).Reconcile(inspectOnly).Count;
            return
            [
                .. count == 0 ? [] : (Repair[])[new("map swarm_services of the balancer", $"differed in {count} {(count == 1 ? "entry" : "entries")}")],
                .. _clients.Values.SelectMany(client => client.Repair(inspectOnly)),
            ];
        }

        void PutRight(ServiceChanges changes) => _ = TryWrite(changes) ? Finish(changes) : throw new OverlayException("The map swarm_services cannot be repaired: somebody has filled it.");
    }

    /// <summary>Removes the services, and what was made in the clients' namespaces. They stay its clients, should services be set again.</summary>
    public void Delete()
    {
        lock (_lock)
        {
            _isInForce = _knowsAll = false;
            _services.Compare([]);
            Apply([]);
            ForEachClient(static client => client.Detach(isEnding: false));
        }
    }

    /// <summary>Lets go of the namespaces; everything stays in force.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _walk.Dispose();
            ForEachClient(static client => client.Dispose());
            _clients.Clear();
            _echo?.Dispose();
            if (!_isDisposed)
            {
                _isDisposed = true;
                _hooks.Release(_scope, [.. _entries.Values.SelectMany(static entries => entries)]);
            }
        }
    }

    /// <summary>A socket was made in this namespace that the programs do not balance.</summary>
    internal void Cover(ulong cookie)
    {
        try
        {
            lock (_lock)
            {
                _clients.GetValueOrDefault(cookie)?.Cover();
            }
        }
        catch (Exception e) when (IsKernels(e))
        {
            // The mark stays on the namespace: Repair tries again, and has somebody to tell.
        }
    }

    private static bool IsKernels(Exception error) => error is IOException or NetlinkException or OverlayException;

    private BpfProgram LoadEcho() =>
        _echo ??= BpfProgram.Load(BpfProgramType.SchedCls, new EchoProgram(_hooks.Maps, _scope).Code, name: "swarm_echo");

    private int PutInForce(bool hasChanged)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        int count = hasChanged ? Apply([]) : 0;
        if (!_knowsAll)
        {
            ForEachClient(static client => client.Attach(knowsAll: true));
            _isInForce = _knowsAll = true;
        }

        return count;
    }

    /// <summary>Carries out the last comparison.</summary>
    /// <param name="stale">Addresses that go unless it has found them changed.</param>
    private int Apply(Address[] stale)
    {
        var wanted = new Dictionary<Address, ServiceEntry[]>(_services.Changed.Count);
        foreach (Address vip in stale.Concat(_services.Removed.Select(Address.Of)))
        {
            wanted[vip] = [];
        }

        foreach ((IPAddress vip, VirtualService service) in _services.Changed)
        {
            wanted[Address.Of(vip)] = ServiceEntries.Of(_scope, service);
        }

        ServiceChanges changes = ChangesTo(wanted);
        if (_departed.Any(lost => changes.Writes.Exists(write => write.Key.Backend == lost.Backend)))
        {
            _walk.Flush();
        }

        List<Address> overflow = [];
        if (!TryWrite(changes))
        {
            // Each for itself, the smallest first.
            overflow = [.. wanted.OrderBy(static service => service.Value.Length).Where(service => !TryWrite(ChangesTo([service]))).Select(static service => service.Key)];
            overflow.ForEach(vip => wanted[vip] = []);
            changes = ChangesTo(wanted);
        }

        _services.Commit();
        foreach (Address vip in wanted.Keys)
        {
            _overflow.Remove(vip);
        }

        try
        {
            if (overflow.Count > 0)
            {
                _overflow.UnionWith(overflow);
                Overflowed?.Invoke(_overflow.Count);
                if (_isInForce)
                {
                    // Before they leave the table, so that no connect fails.
                    ForEachClient(static client => client.Cover());
                }
            }
        }
        finally
        {
            Conclude(changes, wanted, overflow);
        }

        return changes.Count;
    }

    /// <summary>What follows the writes.</summary>
    private void Conclude(ServiceChanges changes, Dictionary<Address, ServiceEntry[]> wanted, List<Address> overflow)
    {
        LostBackends lost = Finish(changes);
        foreach (Address vip in overflow)
        {
            // They have only left the table: their connections go on.
            lost.ForTcp.ExceptWith(_services.Changed[vip.ToIPAddress()].Backends.Select(backend => (vip, Address.Of(backend.Ip))));
        }

        foreach ((Address vip, ServiceEntry[] entries) in wanted)
        {
            if (entries.Length == 0)
            {
                _entries.Remove(vip);
            }
            else
            {
                _entries[vip] = entries;
            }
        }

        if (!_isInForce)
        {
            return;
        }

        _departed.UnionWith(lost.ForTcp);
        try
        {
            ForEachClient(client => client.Follow(changes, lost));
        }
        finally
        {
            if (_departed.Count > 0)
            {
                _walk.Request(mayWait: SharesWalks);
            }
        }
    }

    private void EndConnections()
    {
        ForEachClient(client => client.EndConnections(_departed));
        _departed.Clear();
    }

    private ServiceChanges ChangesTo(IEnumerable<KeyValuePair<Address, ServiceEntry[]>> wanted) =>
        ServiceChanges.Of(wanted.SelectMany(service => ((Entries<ServiceEntry>)[.. _entries.GetValueOrDefault(service.Key, [])]).DifferencesFrom([.. service.Value])));

    /// <summary>The writes, all or none; false when the table has no room for them.</summary>
    private bool TryWrite(ServiceChanges changes)
    {
        try
        {
            Write(changes.Writes.FindAll(static write => !IsDraining(write)), static _ => UsedByAny);

            // No slot leads to these any more, so their marks are final and can be carried over.
            Write(changes.Writes.FindAll(IsDraining), key => _table.TryGetValue(key, out ServiceValue member) ? member.Scratch : UsedByAny);
            return true;
        }
        catch (BpfException e)
        {
            Undo(changes);
            return e.Errno == Errno.E2BIG ? false : throw new OverlayException($"The services cannot be written: {e.Message}", e);
        }
    }

    private static bool IsDraining((ServiceKey Key, ServiceValue Value, ServiceValue? Old) write) =>
        write is { Key.Slot: ServiceKey.Member, Value.Weight: 0, Old: not null };

    /// <param name="writes">In their order.</param>
    /// <param name="marksOf">For an entry that replaces another: by which protocols it counts as chosen.</param>
    private void Write(List<(ServiceKey Key, ServiceValue Value, ServiceValue? Old)> writes, Func<ServiceKey, uint> marksOf)
    {
        var keys = new ServiceKey[writes.Count];
        var values = new ServiceValue[keys.Length];
        for (int i = 0; i < keys.Length; i++)
        {
            (keys[i], ServiceValue value, ServiceValue? old) = writes[i];

            // Hosts that begin together do not all ask the same backend first.
            uint scratch = keys[i].Slot == ServiceKey.Header ? (uint)Random.Shared.Next() : old is null ? 0 : marksOf(keys[i]);
            values[i] = value with { Scratch = scratch };
        }

        if (keys.Length > 0)
        {
            _table.SetMany(keys, values);
        }
    }

    /// <summary>The deletions, after the writes; returns whom sockets must leave.</summary>
    private LostBackends Finish(ServiceChanges changes)
    {
        var lost = new LostBackends([], []);
        foreach ((ServiceKey key, _, _) in changes.Writes.Where(IsDraining))
        {
            uint used = _table.TryGetValue(key, out ServiceValue member) ? member.Scratch : UsedByAny;
            lost.Add(key, byTcp: false, byUdp: (used & ServiceValue.UsedByUdp) != 0);
        }

        foreach (ServiceKey key in changes.Deletions)
        {
            uint used = key.Slot == ServiceKey.Member && _table.TryGetValue(key, out ServiceValue member) ? member.Scratch : 0;
            _table.Remove(key);
            lost.Add(key, byTcp: (used & ServiceValue.UsedByTcp) != 0, byUdp: (used & ServiceValue.UsedByUdp) != 0);
        }

        return lost;
    }

    private void Undo(ServiceChanges changes)
    {
        foreach ((ServiceKey key, _, ServiceValue? old) in Enumerable.Reverse(changes.Writes))
        {
            if (old is { } value)
            {
                _table[key] = value with { Scratch = UsedByAny };
            }
            else
            {
                _table.Remove(key);
            }
        }
    }

    /// <summary>One namespace that fails keeps no other from it.</summary>
    private void ForEachClient(Action<SocketClient> action)
    {
        ExceptionDispatchInfo? first = null;
        foreach (SocketClient client in _clients.Values)
        {
            try
            {
                action(client);
            }
            catch (Exception e) when (IsKernels(e))
            {
                first ??= ExceptionDispatchInfo.Capture(e);
            }
        }

        first?.Throw();
    }
}
