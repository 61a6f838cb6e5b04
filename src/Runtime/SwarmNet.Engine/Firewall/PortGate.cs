using System.Diagnostics;
using System.Net;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Firewall;
using SwarmNet.Overlay.Repairs;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Firewall;

/// <summary>
/// Keeps an <see cref="InputGate"/> in force while the host's input rules can refuse anything, with the exceptions that an upgrade has
/// left. <see cref="HostFirewall"/> reads the rules for it. Thread-safe.
/// </summary>
internal sealed class PortGate(HostEdgeOptions options, KeptOpen kept) : IDisposable
{
    /// <summary>An accepted packet passes the output chains once, where no rule is meant for it.</summary>
    public static readonly ForwardRule OutputRule =
        new(InputGate.LinkName, IsFrom: false) { IsOutput = true, ComesFirst = true, HasIPv6 = true };

    /// <summary>It goes before the default of each input chain, so that the administrator's own rules still judge a kept port.</summary>
    public static readonly ForwardRule KeptRule = new("", IsFrom: true) { IsForKeptPorts = true, HasIPv6 = true };

    private const string Source = "firewall/gate";

    // A firewall has no rules for a moment while it reloads, and the gate must be there when they return.
    private static readonly TimeSpan s_linger = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly HashSet<HostPort> _offered = [];
    private readonly HashSet<HostPort> _examined = [];
    private InputGate? _gate;
    private List<ExposedPort> _ports = [];
    private ValueList<IPAddress>? _nodes;
    private long? _unneededSince;
    private bool _isWanted;
    private bool _hasRead;
    private bool _isInForce;
    private bool _knowsSwarmsPorts;

    /// <summary>Whether the gate is only waiting to be removed, or has failed, so that the rules must be read again.</summary>
    public bool IsUnsettled { get; private set; }

    public bool IsInheriting => kept.IsInheriting;

    private InputGate Gate => _gate ??= new InputGate();

    /// <summary>Takes the ports that are about to be published, and says when the rules must be read for them.</summary>
    public Urgency Expect(List<ExposedPort> ports)
    {
        lock (_lock)
        {
            if (_hasRead && _ports.SequenceEqual(ports))
            {
                return Urgency.Never;
            }

            _ports = ports;
            Offer(kept.IsInheriting ? ports.Select(port => port.Port) : []);
            return ports.Count > 0 && (!_hasRead || _offered.Count > 0) ? Urgency.Now : _isWanted ? Urgency.Soon : Urgency.Never;
        }
    }

    /// <summary>Takes ports that were published before an upgrade or a migration. The next <see cref="Decide"/> examines them.</summary>
    /// <param name="ports">Single ports.</param>
    /// <param name="areAll">Whether no more will follow. Until then, each port that the host publishes counts too.</param>
    public void Inherit(IEnumerable<HostPort> ports, bool areAll)
    {
        lock (_lock)
        {
            if (!areAll)
            {
                _examined.Clear();
            }

            (kept.IsInheriting, _knowsSwarmsPorts) = (true, areAll);
            Offer(ports);
        }
    }

    /// <summary>Lets the swarm's other nodes, and so their tasks, reach published ports without the input rules.</summary>
    /// <returns>Whether the gate must be brought up to date.</returns>
    public bool UseNodes(IEnumerable<IPAddress> addresses)
    {
        lock (_lock)
        {
            var before = _nodes;
            _nodes = [.. addresses.Distinct().OrderBy(address => $"{address}", StringComparer.Ordinal)];
            return _nodes != before && _isWanted;
        }
    }

    /// <summary>Decides whether the gate is needed and which ports are kept. Returns the rules that the firewalls need.</summary>
    public List<ForwardRule> Decide(FirewallSnapshot snapshot)
    {
        lock (_lock)
        {
            var verdicts = new PortVerdicts(snapshot.Firewalls, Arrival.Read());
            var isUnreadable = snapshot.Errors.Count > 0;
            var inherited = _offered.Where(port => isUnreadable || KeptPorts.NeedsKeeping(verdicts.Of(port))).Except(kept.Ports).ToList();
            kept.Ports.UnionWith(inherited);
            kept.Exempt.UnionWith(inherited);
            kept.Ports.RemoveWhere(port => !isUnreadable && KeptPorts.IsDecided(verdicts.Of(port)));
            kept.IsInheriting &= !_knowsSwarmsPorts;
            kept.Save();
            _offered.Clear();

            var isNeeded = isUnreadable || verdicts.MayRefuse;
            _unneededSince = isNeeded ? null : _unneededSince ?? Stopwatch.GetTimestamp();
            var lingers = _unneededSince is { } since && Stopwatch.GetElapsedTime(since) < s_linger && (_isInForce || Gate.Exists);
            _isWanted = !options.PortsBypassFirewall && (isNeeded || lingers);
            IsUnsettled = _isWanted && !isNeeded;
            return !_isWanted ? [] : kept.Ports.Count > 0 ? [OutputRule, KeptRule] : [OutputRule];
        }
    }

    /// <summary>Puts the decision in force, and reports the ports that are closed.</summary>
    /// <param name="snapshot">The rules, with those of <see cref="Decide"/> among them.</param>
    public void Enforce(FirewallSnapshot snapshot)
    {
        lock (_lock)
        {
            if (!_isWanted)
            {
                Remove();
                return;
            }

            var verdicts = new PortVerdicts(snapshot.Firewalls, Arrival.Read());
            var isUnreadable = snapshot.Errors.Count > 0;
            kept.Exempt.RemoveWhere(port => !isUnreadable && KeptPorts.IsKeptByMark(verdicts, port));
            kept.Save();
            var byExemption = kept.Ports.OrderBy(port => (port.Protocol, port.Number))
                .ToLookup(port => isUnreadable || IsExempt(verdicts, port), port => port.ToGuarded());
            (_hasRead, _isInForce) = (true, false);
            try
            {
                Gate.Exceptions = new()
                {
                    TrustedClients = _nodes ??= [.. Gate.ReadTrustedClients()],
                    ExemptPorts = [.. byExemption[true]],
                    MarkedPorts = [.. byExemption[false]],
                };
                Gate.Repair();
                _isInForce = true;
                options.Problems.Set(Source, ClosedPorts.Of(_ports, OpenPorts(verdicts), verdicts));
            }
            catch (Exception e) when (e is NetlinkException or LinuxException or OverlayException)
            {
                IsUnsettled = true;
                options.Problems.Set(Source, _ports.Count > 0 ? [Failure(e)] : []);
            }
        }
    }

    /// <summary>What would be reported of ports that are not published yet.</summary>
    public List<NodeProblem> Foresee(List<ExposedPort> ports)
    {
        lock (_lock)
        {
            if (ports.Count == 0 || options.PortsBypassFirewall || kept.IsInheriting || (_hasRead && !_isWanted))
            {
                return [];
            }

            try
            {
                using var snapshot = FirewallSnapshot.Read([KeptRule]);
                var verdicts = new PortVerdicts(snapshot.Firewalls, Arrival.Read());
                return [.. ClosedPorts.Of(ports, OpenPorts(verdicts), verdicts)];
            }
            catch (Exception e) when (e is NetlinkException or LinuxException)
            {
                // The container's start reads the rules too, and reports that failure.
                return [];
            }
        }
    }

    /// <summary>Compares a gate that is in force with the kernel.</summary>
    public IReadOnlyList<Repair> Repair(bool inspectOnly)
    {
        lock (_lock)
        {
            return _isInForce ? Gate.Repair(inspectOnly) : [];
        }
    }

    /// <summary>Removes the gate, also that of an earlier process.</summary>
    public void Delete()
    {
        lock (_lock)
        {
            Remove();
            _hasRead = false;
        }
    }

    /// <summary>The gate stays in force.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _gate?.Dispose();
        }
    }

    private static NodeProblem Failure(Exception cause) => new()
    {
        Kind = NodeProblem.Types.Area.Firewall,
        Subject = "published ports",
        Text = $"the host's input rules may not protect them: {cause.Message}",
        Remedy = "use a kernel with nft_dup_ipv4, nft_dup_ipv6, cls_u32 and act_mirred, "
            + "or restrict the ports in another way and set ports-bypass-firewall in that host's daemon.json",
        IsWarning = true,
        FailsDoctor = true,
    };

    /// <summary>Where our rule cannot be placed, as in firewalld's table, a kept port passes by all input rules.</summary>
    private bool IsExempt(PortVerdicts verdicts, HostPort port) =>
        kept.Exempt.Contains(port) && KeptPorts.NeedsKeeping(verdicts.Of(port, isKept: true));

    /// <summary>The kept ports that no later rule has closed.</summary>
    private HashSet<HostPort> OpenPorts(PortVerdicts verdicts) =>
        [.. kept.Ports.Where(port => kept.Exempt.Contains(port) || !KeptPorts.NeedsKeeping(verdicts.Of(port, isKept: true)))];

    /// <summary>A port is examined once: one that the administrator closes later was not closed by the upgrade.</summary>
    private void Offer(IEnumerable<HostPort> ports) => _offered.UnionWith(ports.Where(_examined.Add));

    private void Remove()
    {
        Gate.Delete();
        (_isWanted, _hasRead, _isInForce, IsUnsettled) = (false, true, false, false);
        options.Problems.Set(Source);
    }
}

/// <summary>When the host's rules must be read.</summary>
internal enum Urgency
{
    Never,
    Soon,

    /// <summary>Before the ports are published.</summary>
    Now,
}
