using System.Collections;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using SwarmNet.Bpf;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// A routing mesh's part of a <see cref="FastPath"/>: it puts busy TCP connections to published ports into the <see cref="FlowTable"/>,
/// on a thread of its own. A client's link has programs only while the table has connections. Thread-safe.
/// </summary>
internal sealed class MeshAcceleration : IDisposable
{
    // A connection is busy when it is reported twice within this time.
    private const int BusyMilliseconds = 1000;

    // Well below the five minutes that connection tracking waits for an acknowledgement.
    private static readonly TimeSpan _sweepPeriod = TimeSpan.FromSeconds(10);

    // Limits how often many short connections can wake the thread.
    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(5);

    private readonly Lock _lock = new();
    private readonly LinkEntry _ingress;
    private readonly Rtnetlink _links;
    private readonly FlowAdmission _admission;
    private readonly BpfProgram _replies;
    private readonly Dictionary<IPAddress, UplinkHooks?> _hooks = [];
    private readonly (FlowTable.Key Key, long Time, bool IsRefused)[] _reported = new (FlowTable.Key, long, bool)[1024];
    private readonly CancellationTokenSource _stop = new();
    private readonly Timer _sweeper;
    private readonly Thread _thread;
    private bool _isSweeping;
    private volatile BitArray _ports;
    private volatile string? _failure;

    public MeshAcceleration(FastPath path, LinkEntry ingress, BitArray ports)
    {
        (Path, _ingress, _ports) = (path, ingress, ports);
        try
        {
            _links = Rtnetlink.Open(path.Options.HostNamespace);
            _admission = new FlowAdmission(path.Maps.Flows, path.Options.HostNamespace);
            _replies = FastPath.Load(new TranslateProgram(path, isReply: true), "fast_reply");
            IngressFilter.Set(_links, ingress.Index, _replies);
        }
        catch
        {
            Array.ForEach<IDisposable?>([_replies, _admission, _links], static part => part?.Dispose());
            throw;
        }

        _sweeper = new Timer(_ => Sweep());
        _thread = new Thread(Run) { IsBackground = true, Name = "fast path flows" };
        _thread.Start();
    }

    public FastPath Path { get; }

    /// <summary>The published ports whose connections may be admitted from now on, as <see cref="PortsOf"/> gives them.</summary>
    public BitArray Ports
    {
        set => _ports = value;
    }

    /// <summary>TCP ports on the ingress overlay. A connection would lose the timeout of a port that has its own.</summary>
    public static BitArray PortsOf(IEnumerable<PublishedPort> ports)
    {
        var suitable = new BitArray(ushort.MaxValue + 1);
        foreach (PublishedPort port in ports.Where(static port => port is { Protocol: ProtocolType.Tcp, IsOnIngress: true })
            .OrderBy(static port => port.Timeouts?.TcpEstablished is not null))
        {
            for (int number = port.Port; number <= port.LastPort; number++)
            {
                suitable[number] = port.Timeouts?.TcpEstablished is null;
            }
        }

        return suitable;
    }

    /// <summary>Why this object should be replaced: its programs were removed, or its thread has failed. Null if all is well.</summary>
    public string? FindDamage()
    {
        lock (_lock)
        {
            bool isWhole = IngressFilter.Runs(_links, _ingress.Index, _replies) && _hooks.Values.All(static h => h?.AreAttached != false);
            return _failure ?? (isWhole ? null : "was missing");
        }
    }

    /// <summary>Whether the host's interface on the ingress overlay is still this one.</summary>
    public bool Serves(LinkEntry ingress) => (ingress.Index, ingress.Address) == (_ingress.Index, _ingress.Address);

    /// <summary>Runs every ten seconds while there are connections.</summary>
    public void Sweep() => Guarded(() =>
    {
        _admission.Sweep();
        if (_admission.Count == 0)
        {
            _isSweeping = !_sweeper.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            Unhook();
        }
    });

    public void Dispose()
    {
        _stop.Cancel();
        _thread.Join();
        lock (_lock)
        {
            _sweeper.Dispose();
            _stop.Dispose();
            using (_links)
            using (_admission)
            using (_replies)
            {
                Unhook();
                IngressFilter.Remove(_links, _ingress.Index);
                _admission.ReleaseAll();
            }
        }
    }

    private void Run()
    {
        Guarded(() =>
        {
            // A process that was killed has not restored their timeouts.
            foreach (ConntrackFlow flow in _admission.FindAbandoned())
            {
                TryAdmit(flow);
            }
        });

        BpfRingBuffer reports = Path.Maps.Flows.Reports;
        Action<ReadOnlySpan<byte>> take = Take;
        try
        {
            while (reports.Wait(_stop.Token))
            {
                reports.Read(take);
                _stop.Token.WaitHandle.WaitOne(_pause);
            }
        }
        catch (Exception e)
        {
            _failure = $"had failed: {e.Message}";
        }
    }

    private void Take(ReadOnlySpan<byte> report)
    {
        FlowTable.Key reply = MemoryMarshal.Read<FlowTable.Key>(report);
        ref var last = ref _reported[(uint)HashCode.Combine(reply) % _reported.Length];
        long now = Environment.TickCount64;
        bool isAgain = last.Key == reply && now - last.Time < BusyMilliseconds, isAdmitted;
        lock (_lock)
        {
            isAdmitted = _admission.Has(reply);
        }

        // A connection that was refused is asked about at most once a second.
        if (!(isAgain && last.IsRefused))
        {
            last = (reply, now, (isAdmitted || isAgain) && !Examine(reply, isAdmitted));
        }
    }

    private bool Examine(FlowTable.Key reply, bool isAdmitted)
    {
        bool isTaken = false;
        Guarded(() =>
        {
            ConntrackFlow? flow = _admission.Find(reply);
            isTaken = flow is not null && (isAdmitted || TryAdmit(flow.Value));
            if (isTaken && isAdmitted)
            {
                _admission.StopWindowTracking(flow!.Value);
            }
        });
        return isTaken;
    }

    private bool TryAdmit(ConntrackFlow flow)
    {
        if (!_ports[flow.Original.DestinationPort])
        {
            return false;
        }

        _isSweeping = _isSweeping || _sweeper.Change(_sweepPeriod, _sweepPeriod);
        if (!_hooks.TryGetValue(flow.Original.Destination, out UplinkHooks? hooks))
        {
            _hooks[flow.Original.Destination] = hooks = Hook(flow.Original.Destination);
        }

        if (hooks is not null)
        {
            _admission.Admit(flow, hooks.Link.Index, _ingress.Index, _ingress.Address!.Value);
        }

        return hooks is not null;
    }

    /// <summary>The programs on the Ethernet link that has this address of the host; null if there is none, or it takes none.</summary>
    private UplinkHooks? Hook(IPAddress address)
    {
        int? index = _links.GetAddresses().FirstOrDefault(entry => entry.Address.Equals(address))?.Link;
        if (index is null || _links.FindLink(index.Value) is not { Address: not null } link || !UplinkHooks.Suits(link))
        {
            return null;
        }

        try
        {
            return _hooks.Values.FirstOrDefault(hooks => hooks?.Link.Index == index) ?? UplinkHooks.ForMesh(Path, link);
        }
        catch (OverlayException)
        {
            // Its owner's queueing discipline leaves no room, so its clients take the kernel's path.
            return null;
        }
    }

    private void Unhook()
    {
        List<UplinkHooks> all = [.. _hooks.Values.OfType<UplinkHooks>().Distinct()];
        _hooks.Clear();
        all.ForEach(static hooks => hooks.Dispose());
    }

    /// <summary>Runs a step of the thread or the timer. The owner learns of a failure from <see cref="FindDamage"/>.</summary>
    private void Guarded(Action step)
    {
        lock (_lock)
        {
            try
            {
                if (!_stop.IsCancellationRequested)
                {
                    step();
                }
            }
            catch (Exception e)
            {
                _failure = $"had failed: {e.Message}";
            }
        }
    }
}
