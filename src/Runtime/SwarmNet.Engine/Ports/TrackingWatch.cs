using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Repairs;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Ports;

/// <summary>Keeps the host's <see cref="TrackingPolicy"/> in force, and reports a table that is nearly full. Thread-safe.</summary>
internal sealed class TrackingWatch : IDisposable
{
    /// <summary>The subject of the problem, by which <c>doctor</c> knows why a node's probes fail.</summary>
    public const string Subject = "the connection tracking table";

    private const string Source = "ports/tracking";

    // The next check comes before clients at this rate reach the reserve.
    private const double FlowsPerSecond = 25_000;
    private const double MinDelaySeconds = 0.1;
    private static readonly TimeSpan s_idleDelay = TimeSpan.FromSeconds(5);

    // An overloaded table crosses the limit many times a second, and each change of a problem is a write on the managers.
    private static readonly TimeSpan s_reportLength = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly TrackingPolicy _policy;
    private readonly NodeProblems _problems;
    private readonly Timer _timer;
    private TableUsage _usage;
    private NodeProblem? _failure;
    private long _nearlyFullUntil;
    private long _pausedUntil;
    private bool _isDisposed;

    public TrackingWatch(RoutingMeshOptions options, NodeProblems problems)
    {
        (_policy, _problems) = (new TrackingPolicy(options), problems);
        _timer = new Timer(_ => Check());
        Repair(inspectOnly: false);
        Check();
    }

    /// <summary>As of the last check.</summary>
    public TableUsage Usage
    {
        get
        {
            lock (_lock)
            {
                return _usage;
            }
        }
    }

    public void SetTunnelPort(ushort port) => Try(() => _policy.SetTunnelPort(port));

    public void SetProxiedPorts(IReadOnlyList<ushort> ports) => Try(() => _policy.SetProxiedPorts(ports));

    public IReadOnlyList<Repair> Repair(bool inspectOnly)
    {
        IReadOnlyList<Repair> repairs = [];
        Try(() => (repairs, _failure) = (_policy.Repair(inspectOnly), inspectOnly ? _failure : null));
        return repairs;
    }

    /// <summary>Removes the rules, and disposes this object.</summary>
    public void Delete()
    {
        lock (_lock)
        {
            _policy.Delete();
            Dispose();
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _timer.Dispose();
            _policy.Dispose();
            _problems.Set(Source);
        }
    }

    private void Check()
    {
        lock (_lock)
        {
            if (_isDisposed)
            {
                return;
            }

            Try(() => _usage = _policy.KeepReserve());
            _problems.Set(Source, new[] { _failure, FindShortage() }.OfType<NodeProblem>());
            _timer.Change(NextDelay(), Timeout.InfiniteTimeSpan);
        }
    }

    private TimeSpan NextDelay()
    {
        var seconds = ((_usage.Capacity * TrackingPolicy.MaxShare) - _usage.Count) / FlowsPerSecond;
        var hasRoom = _usage.Capacity == 0 || seconds > 1.5 * s_idleDelay.TotalSeconds;
        return hasRoom ? Polling.Delay(s_idleDelay, TimeProvider.System) : TimeSpan.FromSeconds(Math.Max(seconds, MinDelaySeconds));
    }

    private NodeProblem? FindShortage()
    {
        var now = Environment.TickCount64;
        var until = now + (long)s_reportLength.TotalMilliseconds;
        _nearlyFullUntil = _usage.IsNearlyFull ? until : _nearlyFullUntil;
        _pausedUntil = _usage.Share >= TrackingPolicy.MaxShare ? until : _pausedUntil;
        if (now >= _nearlyFullUntil)
        {
            return null;
        }

        var isPaused = now < _pausedUntil;
        return new NodeProblem
        {
            Kind = NodeProblem.Types.Area.Network,
            Subject = Subject,
            Text = isPaused
                ? $"90 % of its {_usage.Capacity} entries are in use, so published ports drop new connections"
                : $"80 % of its {_usage.Capacity} entries are in use, and at 90 % published ports drop new connections",
            Remedy = $"on that host, run `sysctl -w net.netfilter.nf_conntrack_max={2 * _usage.Capacity}` and add the setting to "
                + "/etc/sysctl.d; or spread the clients over more nodes",
            AffectsAllTasks = true,
            IsWarning = !isPaused,
        };
    }

    /// <summary>Ports work without these rules, so a refusal is only reported, until a repair succeeds.</summary>
    private void Try(Action step)
    {
        lock (_lock)
        {
            try
            {
                step();
            }
            catch (Exception e) when (e is NetlinkException or LinuxException)
            {
                _failure = new NodeProblem
                {
                    Kind = NodeProblem.Types.Area.Network,
                    Subject = $"table {TrackingPolicy.TableName}",
                    Text = $"it is not in force, so busy ports can fill {Subject}: {e.Message}",
                    Remedy = "this is tried again by itself; it needs Linux 5.2",
                    IsWarning = true,
                };
            }
        }
    }
}
