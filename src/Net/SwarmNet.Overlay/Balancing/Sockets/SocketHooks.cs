using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using SwarmNet.Bpf;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>
/// A host's BPF programs and their one table, for any number of <see cref="SocketBalancer"/>s and <see cref="DnsRedirect"/>s. The programs are at the root of the control groups and
/// tell a socket's namespace by its cookie: so they cover whoever makes a socket there, and leave all others alone for a lookup's time. Linux 6.1. Thread-safe.
/// </summary>
public sealed class SocketHooks : IDisposable
{
    /// <summary>Entries of the table unless told otherwise. A service takes one, and two for each backend; more with unequal weights, 1,021 more with affinity.</summary>
    public const int DefaultCapacity = 1 << 19;

    private readonly Lock _lock = new();
    private readonly string? _folder;
    private readonly Dictionary<BpfAttachType, (BpfProgram Program, BpfLink? Link)> _hooks = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Thread _listener;
    private readonly Dictionary<ulong, SocketBalancer> _balancers = [];

    /// <summary>What an earlier process left, by scope, until a balancer takes it.</summary>
    private readonly Dictionary<ulong, List<ServiceEntry>> _left;

    private SocketHooks(string? folder, SocketMaps maps)
    {
        (_folder, Maps) = (folder, maps);
        _left = maps.Services.ToList().Select(ServiceEntry.Of).GroupBy(static entry => entry.Key.Scope).ToDictionary(static scope => scope.Key, static scope => scope.ToList());
        _listener = new Thread(Listen, maxStackSize: 256 * 1024) { IsBackground = true, Name = "socket hooks" };
        _listener.Start();
    }

    internal SocketMaps Maps { get; }

    /// <summary>Attaches the programs, or puts them in the place of an earlier process's without a gap, and tries them in a namespace of its own.</summary>
    /// <param name="folder">Where a BPF file system is mounted, in which they outlive this process; its own, made if missing. Null = they end with this object.</param>
    /// <param name="capacity">Most entries of a new table; each costs 16 bytes at once and about 130 when it is used.</param>
    /// <exception cref="OverlayException">They do not work here; the message says why. What this call made is gone.</exception>
    public static SocketHooks Open(string? folder = null, int capacity = DefaultCapacity)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, 2);
        bool isNew = folder is not null && !Exists(folder);
        SocketHooks? hooks = null;
        try
        {
            if (folder is not null)
            {
                BpfFileSystem.Mount(folder);
            }

            hooks = new SocketHooks(folder, new SocketMaps(folder, capacity));
            hooks.Attach();
            SocketTrial.Run(hooks);
            return hooks;
        }
        catch (Exception e) when (e is IOException or NetlinkException or OverlayException or UnauthorizedAccessException)
        {
            hooks?.Dispose();
            if (isNew)
            {
                Delete(folder!);
            }

            throw new OverlayException($"BPF cannot balance sockets here (it takes Linux 6.1, control groups of version 2 and CONFIG_INET_DIAG_DESTROY): {e.Message}", e);
        }
    }

    /// <summary>Whether a process has left programs in this folder.</summary>
    public static bool Exists(string folder) => BpfFileSystem.IsMounted(folder);

    /// <summary>Removes the folder, and so the programs and their table as soon as no object has them open. Absence is not an error.</summary>
    public static void Delete(string folder) => BpfFileSystem.Delete(folder);

    /// <summary>Forgets namespaces that an earlier process served, by <see cref="NetworkNamespace.Cookie"/>, and the services that only they saw. Nothing else tells that one has ended.</summary>
    /// <returns>Number of namespaces that are still served.</returns>
    public int Forget(Predicate<ulong> which)
    {
        lock (_lock)
        {
            List<KeyValuePair<ulong, ClientValue>> clients = Maps.Clients.ToList();
            HashSet<ulong> served = [.. clients.Select(static client => client.Key), .. Maps.Resolvers.ToList().Select(static resolver => resolver.Key)];
            foreach (ulong cookie in served.Where(cookie => which(cookie)).ToList())
            {
                Maps.Clients.Remove(cookie);
                Maps.Resolvers.Remove(cookie);
                served.Remove(cookie);
            }

            foreach (ulong scope in _left.Keys.Except(clients.Where(client => served.Contains(client.Key)).Select(static client => client.Value.Scope)).ToList())
            {
                _left[scope].ForEach(entry => Maps.Services.Remove(entry.Key));
                _left.Remove(scope);
            }

            return served.Count;
        }
    }

    /// <summary>The same for one that lives on and is balanced by other means now: it also loses its answers to ping.</summary>
    public int Forget(NetworkNamespace ns) => Forget(ns, []);

    /// <summary>The same for one that was added with these ports.</summary>
    public int Forget(NetworkNamespace ns, IReadOnlyList<ClientPort> ports)
    {
        EchoTable.Delete(ns);
        ClientEcho.DeleteFilters(ns, ports);
        return Forget(cookie => cookie == ns.Cookie);
    }

    /// <summary>Where sockets that are not connected have sent datagrams to through a virtual address in the last two minutes: an item for each socket, backend and port.</summary>
    public IReadOnlyList<(ulong NamespaceCookie, IPEndPoint Backend)> GetDatagramFlows()
    {
        // On Linux the stopwatch is CLOCK_MONOTONIC in nanoseconds.
        long since = Stopwatch.GetTimestamp() - (ServiceEntries.DefaultUdpSeconds * Stopwatch.Frequency);
        return [.. Maps.Flows.ToList().Where(flow => flow.Key.Way == FlowKey.Forth && flow.Value.UsedNanoseconds > since)
            .Select(static flow => (flow.Value.Namespace, (flow.Key.Peer with { Address = flow.Value.Address }).ToEndPoint()))];
    }

    /// <summary>Puts back programs that somebody has detached or replaced, and pins that are gone.</summary>
    /// <param name="inspectOnly">Change nothing.</param>
    /// <returns>What was different; empty when all was well.</returns>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        lock (_lock)
        {
            List<Repair> repairs =
            [
                .. _hooks.Where(static hook => hook.Value.Link is not { IsAttached: true } link || link.ProgramId != hook.Value.Program.Id)
                    .Select(static hook => new Repair($"program for {hook.Key}", "was not attached")),
                .. Pins().Where(static pin => !File.Exists(pin.Path)).Select(static pin => new Repair($"pin {pin.Path}", "was missing")),
            ];
            if (repairs.Count > 0 && !inspectOnly)
            {
                PutInPlace();
            }

            return repairs;
        }
    }

    /// <summary>Closes the descriptors, after the balancers have been disposed. With a folder everything stays in force.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        _listener.Join();
        foreach ((BpfProgram program, BpfLink? link) in _hooks.Values)
        {
            link?.Dispose();
            program.Dispose();
        }

        Maps.Dispose();
    }

    /// <summary>Gives a balancer its scope; returns the entries that are there.</summary>
    internal List<ServiceEntry> Claim(ulong scope, SocketBalancer balancer, string name)
    {
        lock (_lock)
        {
            return _balancers.TryAdd(scope, balancer)
                ? _left.Remove(scope, out List<ServiceEntry>? entries) ? entries : []
                : throw new InvalidOperationException($"The balancer \"{name}\" is open already: add the namespace to that one.");
        }
    }

    /// <summary>Takes a scope back, with the entries that stay.</summary>
    internal void Release(ulong scope, List<ServiceEntry> entries)
    {
        lock (_lock)
        {
            _balancers.Remove(scope);
            if (entries.Count > 0)
            {
                _left[scope] = entries;
            }
        }
    }

    private void Attach()
    {
        // What leads back first: no socket gets a backend that it would then see.
        Load(BpfAttachType.CgroupInetSockRelease, new ReleasingProgram(Maps), BpfProgramType.CgroupSock);
        Load(BpfAttachType.CgroupInet4Getpeername, new ReturningProgram(Maps, isIPv6: false, isDatagram: false));
        Load(BpfAttachType.CgroupInet6Getpeername, new ReturningProgram(Maps, isIPv6: true, isDatagram: false));
        Load(BpfAttachType.CgroupUdp4Recvmsg, new ReturningProgram(Maps, isIPv6: false, isDatagram: true));
        Load(BpfAttachType.CgroupUdp6Recvmsg, new ReturningProgram(Maps, isIPv6: true, isDatagram: true));
        Load(BpfAttachType.CgroupInet4Connect, new ChoosingProgram(Maps, isIPv6: false, isDatagram: false));
        Load(BpfAttachType.CgroupInet6Connect, new ChoosingProgram(Maps, isIPv6: true, isDatagram: false));
        Load(BpfAttachType.CgroupUdp4Sendmsg, new ChoosingProgram(Maps, isIPv6: false, isDatagram: true));
        Load(BpfAttachType.CgroupUdp6Sendmsg, new ChoosingProgram(Maps, isIPv6: true, isDatagram: true));
        Load(BpfAttachType.CgroupInetSockCreate, new CreatingProgram(Maps), BpfProgramType.CgroupSock);
        PutInPlace();

        void Load(BpfAttachType hook, SocketProgram program, BpfProgramType type = BpfProgramType.CgroupSockAddr) =>
            _hooks.Add(hook, (BpfProgram.Load(type, program.Code, hook, "swarm_balancer"), _folder is null ? null : BpfLink.Find(Path.Combine(_folder, $"{hook}"))));
    }

    private void PutInPlace()
    {
        if (_folder is not null)
        {
            BpfFileSystem.Mount(_folder);
        }

        foreach ((BpfAttachType hook, (BpfProgram program, BpfLink? link)) in _hooks.ToList())
        {
            if (link is { IsAttached: true })
            {
                link.Replace(program);
                continue;
            }

            _hooks[hook] = (program, program.AttachToCgroup());
            link?.Dispose();
            if (_folder is not null)
            {
                File.Delete(Path.Combine(_folder, $"{hook}"));
            }
        }

        foreach ((string path, BpfObject? pinned) in Pins().Where(static pin => !File.Exists(pin.Path)))
        {
            pinned!.Pin(path);
        }
    }

    private IEnumerable<(string Path, BpfObject? Object)> Pins() => _folder is null
        ? []
        : [.. Maps.ByName.Select(map => (Path.Combine(_folder, map.Key), map.Value)), .. _hooks.Select(hook => (Path.Combine(_folder, $"{hook.Key}"), hook.Value.Link))];

    private void Listen()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                Maps.Uncovered.Read(Cover);
                Maps.Uncovered.Wait(_stop.Token);
            }
            catch (IOException)
            {
                // Out of descriptors, say. The record stays, and is read again.
                _stop.Token.WaitHandle.WaitOne(TimeSpan.FromSeconds(1));
            }
        }
    }

    private void Cover(ReadOnlySpan<byte> record)
    {
        ulong cookie = MemoryMarshal.Read<ulong>(record);
        SocketBalancer? balancer;
        lock (_lock)
        {
            balancer = Maps.Clients.TryGetValue(cookie, out ClientValue client) ? _balancers.GetValueOrDefault(client.Scope) : null;
        }

        balancer?.Cover(cookie);
    }
}
