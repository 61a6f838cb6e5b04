using System.Net;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Networks;
using SwarmNet.Engine.Ports;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Protocol;
using SwarmNet.WireGuard;

namespace SwarmNet.Engine.Firewall;

/// <summary>
/// Keeps accept rules for container traffic in the host's firewalls: after the administrator's specific rules, which stay in force, and
/// before a default that denies. Each reading of the rules also serves the <see cref="PortGate"/>. Thread-safe.
/// </summary>
internal sealed partial class HostFirewall : IAsyncDisposable
{
    private const string Poll = "firewall poll";

    // For iptables-legacy, which sends no notifications, and after a failure.
    private static readonly TimeSpan _pollPeriod = TimeSpan.FromSeconds(5);

    /// <summary>The mesh's own table limits what passes its link.</summary>
    private static readonly ForwardRule[] _wireGuard =
    [
        new(PeerMeshOptions.DefaultLinkName, IsFrom: true) { IsAlsoInput = true },
        new(PeerMeshOptions.DefaultLinkName, IsFrom: false) { IsOutput = true },
    ];

    private readonly Protocol.NodeProblems _problems;
    private readonly ILogger _logger;
    private readonly Lock _lock = new();
    private readonly Lock _reportLock = new();
    private readonly RefreshLoop _loop;
    private readonly Timer _poll;
    private volatile HostEdgeOptions _options;
    private volatile Bridges _bridges = new([], HasIPv6: false);

    // Also those of bridges that have gone, so that they are recognized and removed.
    private readonly HashSet<ForwardRule> _known = [];
    private readonly HashSet<NfTable> _tablesWithUserChain = [];
    private volatile bool _isEnabled;
    private List<string> _reported = [];
    private string? _userChainError;
    private volatile IReadOnlyList<PublishedPort> _ports = [];
    private volatile List<UserPortRule> _portRules = [];

    public HostFirewall(HostEdgeOptions options, KeptOpen kept, ILogger logger)
    {
        Gate = new PortGate(options, kept);
        (_options, _problems, _logger) = (options, options.Problems, logger);
        _loop = new RefreshLoop(RefreshAsync, TimeSpan.FromMilliseconds(20), logger);
        _poll = new Timer(_ => _loop.Request(Poll), null, Timeout.Infinite, Timeout.Infinite);
    }

    /// <summary>Gets the host's tables whenever they have been read. They cannot be used after it has returned.</summary>
    public Action<IReadOnlyList<IFirewall>>? HasRead { get; init; }

    public PortGate Gate { get; }

    /// <summary>The kernel is asked, because the mesh carries traffic before the node has resumed its membership.</summary>
    public static bool HasWireGuard
    {
        get
        {
            using var socket = NfTablesSocket.Open();
            return socket.FindTable(new NfTable(NfFamily.Ip, PeerMesh.TableName)) is not null;
        }
    }

    /// <summary>What the host must forward. The mesh's own table limits the ingress link to published ports.</summary>
    public static IReadOnlyList<ForwardRule> RulesOf(HostEdgeOptions options, Bridges? bridges = null) =>
    [
        .. from link in (bridges?.Names ?? []).Prepend(HostGateway.PortPrefix + "*")
           from isFrom in (bool[])[true, false]
           select new ForwardRule(link, isFrom)
           {
               IsOfContainers = true,
               IsTracked = !isFrom,
               HasIPv6 = options.GatewayIPv6Subnet is not null || bridges?.HasIPv6 == true,
           },
        new(options.IngressInterface, IsFrom: true) { HasIPv6 = true },
        new(options.IngressInterface, IsFrom: false) { HasIPv6 = true },
    ];

    /// <summary>The options as the gateway has settled them.</summary>
    public void UseGateway(HostEdgeOptions options) => _options = options;

    /// <summary>A container of the gateway has egress over IPv6.</summary>
    public void UseIPv6()
    {
        if (_options is { GatewayIPv6Subnet: null } options)
        {
            _options = options with { GatewayIPv6Subnet = options.EgressIPv6Subnet };
            Refresh();
        }
    }

    /// <summary>The user-defined bridges that have names of their own, and whether any bridge has IPv6.</summary>
    public void UseBridges(IReadOnlyList<string> names, bool hasIPv6)
    {
        _bridges = new(names, hasIPv6);
        Refresh();
    }

    /// <summary>The ports that the administrator's rules are checked against.</summary>
    public void UsePorts(IReadOnlyList<PublishedPort> ports)
    {
        _ports = ports;
        ReportPortRules();
    }

    /// <summary>Must be called before these claims are published, so that no port is open or closed by mistake for a moment.</summary>
    public void Expect(IEnumerable<PortClaim> claims)
    {
        // A task without a service is the doctor's probe. Its port must be neither reported nor kept open.
        var published = claims.Where(claim => claim.Owner is not { Kind: ClaimKind.Succeeding, ServiceId: "" });
        switch (Gate.Expect([.. published.Select(ExposedPort.Of)]))
        {
            case Urgency.Now:
                RefreshNow();
                break;
            case Urgency.Soon:
                Refresh();
                break;
        }
    }

    /// <inheritdoc cref="PortGate.Inherit"/>
    public void Inherit(IEnumerable<HostPort> ports, bool areAll)
    {
        Gate.Inherit(ports, areAll);
        RefreshNow();
    }

    /// <summary>The host is in no swarm, so no leader will name further ports from before an upgrade.</summary>
    public void EndInheriting()
    {
        if (Gate.IsInheriting)
        {
            Inherit([], areAll: true);
        }
    }

    /// <inheritdoc cref="PortGate.UseNodes"/>
    public void UseNodes(IEnumerable<IPAddress> addresses)
    {
        if (Gate.UseNodes(addresses))
        {
            Refresh();
        }
    }

    /// <summary>Adds the rules in the background, and keeps them from now on.</summary>
    public void Enable()
    {
        _isEnabled = true;
        _poll.Change(Polling.Delay(_pollPeriod, TimeProvider.System), _pollPeriod);
        Refresh();
    }

    /// <summary>Has the rules checked in the background, if they are enabled.</summary>
    public void Refresh() => _loop.Request("firewall");

    /// <summary>Removes the rules, also those of an earlier process.</summary>
    public void Disable()
    {
        lock (_lock)
        {
            _isEnabled = false;
            _poll.Change(Timeout.Infinite, Timeout.Infinite);
            Apply([]);
        }
    }

    /// <summary>The rules stay.</summary>
    public async ValueTask DisposeAsync()
    {
        await _poll.DisposeAsync().ConfigureAwait(false);
        await _loop.DisposeAsync().ConfigureAwait(false);
        Gate.Dispose();
    }

    private Task RefreshAsync(string reason, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            var hasFailed = _reported.Count > 0 || _userChainError is not null || Gate.IsUnsettled;
            if (_isEnabled && (reason != Poll || hasFailed || FirewallSnapshot.HasLegacy))
            {
                RefreshNow();
            }
        }

        return Task.CompletedTask;
    }

    private void RefreshNow()
    {
        lock (_lock)
        {
            if (_isEnabled)
            {
                Apply([.. RulesOf(_options, _bridges), .. HasWireGuard ? _wireGuard : []]);
                return;
            }

            // Nothing is written, because an earlier process's containers may still need its rules.
            using var snapshot = FirewallSnapshot.Read([.. _known, PortGate.KeptRule]);
            Gate.Decide(snapshot);
        }
    }

    /// <summary>A table that fails does not affect the others. The next poll tries it again, and an error is logged once.</summary>
    private void Apply(IReadOnlyList<ForwardRule> rules)
    {
        List<string> errors = [];
        KeepUserChain(isWanted: rules.Count > 0);
        _known.UnionWith([.. RulesOf(_options, _bridges), .. _wireGuard, PortGate.OutputRule, PortGate.KeptRule]);
        Try(() =>
        {
            using var snapshot = FirewallSnapshot.Read([.. _known]);
            errors.AddRange(snapshot.Errors);
            _portRules = UserPortRule.Of(snapshot);
            var forGate = Gate.Decide(snapshot);
            var hasChanged = false;
            foreach (var firewall in snapshot.Firewalls)
            {
                Try(() =>
                {
                    if (firewall.SetRules(rules.Count > 0 ? [.. rules, .. forGate] : []))
                    {
                        hasChanged = true;
                        LogUpdated(firewall.Name);
                    }
                });
            }

            if (rules.Count == 0)
            {
                Gate.Delete();
                return;
            }

            using var changed = hasChanged && forGate.Contains(PortGate.KeptRule) ? FirewallSnapshot.Read([.. _known]) : null;
            Gate.Enforce(changed ?? snapshot);
            HasRead?.Invoke(snapshot.Firewalls);
        });
        ReportPortRules();
        errors.Except(_reported).ToList().ForEach(LogFailed);
        _reported = errors;
        _problems.Set("firewall", errors.Where(_ => rules.Count > 0).Select(error => new Protocol.NodeProblem
        {
            Kind = Protocol.NodeProblem.Types.Area.Firewall,
            Subject = "the host's firewall",
            Text = $"it was not updated, and may block egress and published ports: {error}",
            Remedy = "fix the cause; the rules are added again by themselves",
            AffectsAllTasks = true,
        }));

        void Try(Action step)
        {
            try
            {
                step();
            }
            catch (Exception e) when (e is IOException or NetlinkException or LinuxException)
            {
                errors.Add(e.Message);
            }
        }
    }

    /// <summary>It is created only once. A script that deletes all chains and then creates this one would fail if it came back.</summary>
    private void KeepUserChain(bool isWanted)
    {
        string? error = null;
        try
        {
            if (!isWanted)
            {
                _tablesWithUserChain.Clear();
                UserChain.DeleteUnused();
            }
            else
            {
                foreach (var table in UserChain.Tables.Except(_tablesWithUserChain).ToList())
                {
                    UserChain.Create(table);
                    _tablesWithUserChain.Add(table);
                }
            }
        }
        catch (Exception e) when (e is IOException or NetlinkException)
        {
            error = e.Message;
        }

        if (error is not null && error != _userChainError)
        {
            LogUserChainFailed(error);
        }

        _userChainError = error;
        _problems.Set("firewall/chain", isWanted && error is not null ? [UserChain.ProblemOf(error)] : []);
    }

    private void ReportPortRules()
    {
        lock (_reportLock)
        {
            var ports =
                from port in _portRules.Count > 0 ? _ports : []
                where port.IsOnIngress
                from backend in port.Backends.DistinctBy(backend => backend.TargetPort)
                select new MeshPort((byte)port.Protocol, port.Port, backend.TargetPort);
            _problems.Set("firewall/ports", UserPortRule.FindMissing(_portRules, [.. ports]));
        }
    }

    [LoggerMessage(3161, LogLevel.Warning, "The chain DOCKER-USER could not be created or removed: {Reason}")]
    private partial void LogUserChainFailed(string reason);

    [LoggerMessage(3044, LogLevel.Warning, "The firewall was not updated, and may block egress and published ports: {Reason}")]
    private partial void LogFailed(string reason);

    [LoggerMessage(3060, LogLevel.Information, "Updated the rules for container traffic in {Firewall}")]
    private partial void LogUpdated(string firewall);

    internal sealed record Bridges(IReadOnlyList<string> Names, bool HasIPv6);
}
