using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Network.Policy;
using SwarmNet.Agent.Network.Ports;
using SwarmNet.Agent.Network.Traffic;
using SwarmNet.Agent.Storage;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network;

/// <summary>
/// The network of one node: overlay networks that its tasks need, a sandbox per task, the routing mesh, and the announcements that let other
/// nodes do the same. One operation at a time; changes in the shared tables are applied in the background.
/// </summary>
public sealed partial class NodeNetwork : INodeNetwork, IAsyncDisposable
{
    private const string KeysProblem = "encrypted networks";

    /// <summary>How long a start waits for other nodes. It is half of what TCP waits before it repeats a lost SYN.</summary>
    private static readonly TimeSpan _introductionTimeout = TimeSpan.FromMilliseconds(500);

    private readonly NodeNetworkOptions _options;
    private readonly TimeProvider _time;
    private readonly HostEdge _edge;
    private readonly ILogger _logger;
    private readonly NetworkGate _gate = new();
    private readonly NetworkMemory _memory;
    private readonly TunnelSecurity _security;
    private readonly OverlayNetworks _overlays;
    private readonly NodeFastPath _fastPath;
    private readonly NodePaths? _paths;
    private readonly LanNetworks _lans;
    private readonly TaskBalancers _balancers;
    private readonly TaskSandboxes _sandboxes;
    private readonly TaskPorts _ports;
    private readonly NodePolicy _policy;
    private readonly DenialCounts _denials;
    private readonly IPv6PortWatch _ipv6Ports;
    private readonly ListenerWatch _listeners;
    private readonly TableWatch _tables;
    private readonly NetworkRepairs _repairs;
    private readonly TrafficMetrics _metrics;
    private readonly TrafficSampler _traffic;

    /// <summary>Prepares the folder of namespaces; nothing else is made before it is needed.</summary>
    /// <param name="options">Addresses and folders.</param>
    /// <param name="edge">The host's gateway and published ports; goes on without this object.</param>
    /// <param name="logger">Logger.</param>
    /// <param name="time">Clock; the system's when null.</param>
    public NodeNetwork(NodeNetworkOptions options, HostEdge edge, ILogger<NodeNetwork> logger, TimeProvider? time = null)
    {
        (_options, _edge, _logger) = (options, edge, logger);
        _time = time ??= TimeProvider.System;
        Directory.CreateDirectory(options.NamespaceDirectory);

        // Whoever can open a namespace or its folder can lock it, and so hold up the daemon.
        File.SetUnixFileMode(options.NamespaceDirectory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        RemoveDeadPins(options.NamespaceDirectory);
        _memory = new NetworkMemory(options.MemoryDirectory, edge.Problems);
        var before = _memory.Node;
        var generation = Math.Max((ulong)time.GetUtcNow().ToUnixTimeMilliseconds(), before.Generation + 1);
        _memory.Change(node => node with { Generation = generation });
        _security = new TunnelSecurity(options.TunnelAddress, options.AdvertisedTunnelAddress, edge) { Port = before.DataPort };
        _overlays = new OverlayNetworks(options, _gate, _security, edge, time, logger) { Generation = generation };
        _fastPath = new NodeFastPath(options, _gate, _overlays, edge, time, logger);
        _lans = new LanNetworks(options, edge);
        _metrics = new TrafficMetrics(options.CountsPortBytes, time, logger);
        _traffic = new TrafficSampler(CountFlowsAsync, Environment.ProcessorCount, time);
        _balancers = new TaskBalancers(options, logger);
        _ports = new TaskPorts(edge, time, logger);
        _policy = new NodePolicy(options, _gate, edge, logger);
        _denials = new DenialCounts(_policy);
        _sandboxes = new TaskSandboxes(options, _overlays, _lans, _ports, _balancers, _policy, edge, _metrics);
        _listeners = new ListenerWatch(_gate, _sandboxes, edge.Problems, time, logger);
        _tables = new TableWatch(_gate, _sandboxes, edge, time, logger);
        _ipv6Ports = new IPv6PortWatch(_gate, _sandboxes, _overlays, time, logger);
        _overlays.Changed += _sandboxes.Update;
        _overlays.MtuChanged += _sandboxes.FollowMtu;
        _overlays.IngressChanged += _metrics.UseIngress;
        Resumption = new NetworkResumption(_memory, _gate, _overlays, _sandboxes, _security, logger);
        _repairs = new NetworkRepairs(options, _gate, _overlays, _sandboxes, _balancers, _security, _fastPath, _policy, edge, time, logger);
        _repairs.Repaired += finding => Repaired?.Invoke(finding);
        _repairs.PassStarted += _tables.Refresh;
        _repairs.PassStarted += _memory.Retry;
        _paths = options.ProbesPaths ? new NodePaths(_gate, _overlays, edge.Problems) : null;
    }

    /// <summary>
    /// For <see cref="HostEdgeOptions.PortOwners"/>: the tasks whose namespaces are in a folder, and the services if the host is on an
    /// ingress network.
    /// </summary>
    public static IEnumerable<string> PortOwnersIn(string namespaceDirectory)
    {
        using var links = Netlink.Route.Rtnetlink.Open();
        return
        [
            .. StoredPath.IsFolder(namespaceDirectory) ? Directory.GetFiles(namespaceDirectory, TaskSandboxes.Prefix + "*") : [],
            .. links.FindLink(OverlayNetworks.IngressInterface) is null ? [] : new[] { Engine.Ports.HostPorts.SharedOwners },
        ];
    }

    /// <summary>Raised (on any thread) for every difference that a pass or <see cref="ExamineAsync"/> put right.</summary>
    public event Action<NetworkFinding>? Repaired;

    /// <summary>Whether the overlay networks use the fast path.</summary>
    public FastPathStatus FastPath => _fastPath.Status;

    internal NodeProblems Problems => _edge.Problems;

    internal Engine.Firewall.HostFirewall Firewall => _edge.Firewall;

    internal NetworkMemory Memory => _memory;

    /// <summary>What is left to do after a restart of the daemon.</summary>
    internal NetworkResumption Resumption { get; }

    /// <inheritdoc/>
    public Task<TaskSandbox> CreateSandboxAsync(SwarmTask task, string containerId, CancellationToken cancellationToken) =>
        AddAsync(task.Id, () => _sandboxes.Build(task, containerId), cancellationToken);

    /// <inheritdoc/>
    public async Task<string?> CreateNamespaceAsync(string taskId, CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterLongAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return _sandboxes.CreateNamespace(taskId);
        }
        catch (LinuxException e)
        {
            throw new TaskException($"network sandbox: {e.Message}", inner: e);
        }
    }

    /// <inheritdoc/>
    public async Task IntroduceAsync(string taskId, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _time);
        List<LocalEndpoint> endpoints;
        Task introductions;
        using (await _gate.EnterAsync(cancellationToken).ConfigureAwait(false))
        {
            // A task opens no connections on the ingress network, and clients come there only after its next announcement.
            endpoints = _sandboxes.TryGet(taskId, out var sandbox)
                ? [.. sandbox.Endpoints.Where(endpoint => !_overlays[endpoint.NetworkId].Parameters.IsIngress)]
                : [];
            timeout.CancelAfter(_introductionTimeout);
            introductions = Task.WhenAll(endpoints.Select(endpoint => _overlays.IntroduceAsync(endpoint, timeout.Token)));
        }

        await introductions.ConfigureAwait(false);
        foreach (var endpoint in endpoints)
        {
            await CatchUpAsync(endpoint.NetworkId, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public async Task ProtectAsync(string taskId, CancellationToken cancellationToken)
    {
        await _policy.Known.WaitAsync(cancellationToken).ConfigureAwait(false);
        if (_policy.IsInUse)
        {
            await _gate.RunAsync(() => _policy.Require(taskId), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public Task AnnounceStartAsync(string taskId, CancellationToken cancellationToken) =>
        ChangeServiceAsync(taskId, static endpoint => endpoint.IsStarting = endpoint.IsOnOwnNetwork, static _ => { }, cancellationToken);

    /// <inheritdoc/>
    public async Task EnableServiceAsync(string taskId, CancellationToken cancellationToken)
    {
        // First: a task that was adopted must not be announced with less than before, or its connections would be forgotten.
        await _gate.RunAsync(() => FindListeners(taskId), cancellationToken).ConfigureAwait(false);
        await ChangeServiceAsync(taskId, static endpoint => endpoint.IsEnabled = true, _listeners.Add, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task ConfirmEnabledAsync(string taskId, CancellationToken patience)
    {
        List<Task> deliveries = [];
        using (await _gate.EnterAsync(CancellationToken.None).ConfigureAwait(false))
        {
            if (_sandboxes.TryGet(taskId, out var sandbox))
            {
                var announced = sandbox.Endpoints.Where(endpoint => endpoint.Announced is not null);
                deliveries.AddRange(announced.Select(endpoint => _overlays.DeliverArrivalAsync(endpoint, patience)));
            }
        }

        await Task.WhenAll(deliveries).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task DisableServiceAsync(string taskId, CancellationToken cancellationToken) =>
        ChangeServiceAsync(taskId, static endpoint => endpoint.IsDisabled = true, _listeners.Remove, cancellationToken);

    /// <inheritdoc/>
    public async Task<bool> ConfirmDisabledAsync(string taskId, CancellationToken patience)
    {
        List<Task<bool>> deliveries;
        using (await _gate.EnterAsync(CancellationToken.None).ConfigureAwait(false))
        {
            if (!_sandboxes.TryGet(taskId, out var sandbox))
            {
                return false;
            }

            deliveries = [.. sandbox.Endpoints.Where(e => e.Announced is not null).Select(e => _overlays.DeliverAsync(e, patience))];
        }

        // A node that has just started may not know all its peers.
        return !(await Task.WhenAll(deliveries).ConfigureAwait(false)).Contains(false) && !Resumption.IsResuming;
    }

    /// <inheritdoc/>
    public int? CountConnections(string taskId) => AcceptedConnections.Count(_sandboxes.PathOf(taskId));

    /// <inheritdoc/>
    public async Task RemoveSandboxAsync(string taskId, CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterLongAsync(cancellationToken).ConfigureAwait(false);
        _listeners.Remove(taskId);
        _sandboxes.Remove(taskId);
        Resumption.TakenUp(taskId);
    }

    /// <summary>The MTU of the network between the nodes: the configured one, or else the uplink's up to a limit.</summary>
    internal int HostMtu(int limit, System.Net.IPAddress uplink) =>
        _options.UnderlayMtu ?? Math.Min(limit, _overlays.UnderlayMtu(uplink));

    /// <summary>The MTU that the overlay networks count on, if a tunnel lowers it.</summary>
    internal int? TunnelMtu => _overlays.TunnelMtu;

    /// <inheritdoc cref="HostEdge.RefreshFirewall"/>
    internal void RefreshFirewall(bool isNeeded) => _edge.RefreshFirewall(isNeeded);

    /// <summary>Fits the networks to a tunnel below them, or with null to none. No task is interrupted.</summary>
    /// <exception cref="TaskException">An encrypted network cannot get ESP. The tunnel must then stay the only path.</exception>
    internal async Task UseTunnelAsync(NodeTunnel? tunnel, CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        _overlays.UseTunnel(tunnel);
        _fastPath.UseLink(tunnel?.Link);
    }

    /// <summary>Moves a task from socket to packet balancing for good, so that a sidecar's firewall rules see the VIPs.</summary>
    internal async Task BalanceByPacketsAsync(string containerId, CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        _sandboxes.BalanceByPackets(containerId);
    }

    /// <summary>
    /// Removes sandboxes that none of <paramref name="tasks"/> needs, and networks without a sandbox: what a killed daemon left behind; goes on with the
    /// networks that are left. Call it once, before the first task is taken up.
    /// </summary>
    public async Task RemoveLeftoversAsync(IReadOnlyCollection<StoredTask> tasks, CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        _ports.Remember(tasks);
        _sandboxes.RemoveOthers(tasks.Select(task => task.Id).ToHashSet(StringComparer.Ordinal));
        _overlays.RemoveUnused();
        _lans.RemoveUnused();
        Resumption.RestoreNetworks(tasks
            .Where(task => task is { IsAssigned: true, Task.Spec.Attachment: not null, Status.State: <= TaskState.Running } || StoredPath.IsFile(_sandboxes.PathOf(task.Id)))
            .Select(task => task.Id));
    }

    /// <summary>This node's object: its own addresses on the networks, the ingress network's among them.</summary>
    public async Task ConfigureAsync(Node node, CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            // The same on all nodes for the life of the swarm; not set in those of before the option.
            if (node.VxlanUdpPort is > 0 and <= ushort.MaxValue && _security.Port != node.VxlanUdpPort)
            {
                _security.Port = (ushort)node.VxlanUdpPort;
                _memory.Change(node => node with { DataPort = _security.Port });
            }

            _overlays.JoinIngress(node.Attachments.FirstOrDefault(a => a.Network?.Spec?.Ingress == true));

            // Also in a swarm without an ingress network, where this node may have no overlay network at all.
            _security.GuardHostTraffic();
        }
        catch (Exception e) when (e is LinuxException or Netlink.NetlinkException or Overlay.OverlayException or TaskException or IOException)
        {
            LogIngressFailed(e);
            Problems.Report(
                OverlayNetworks.IngressProblem, $"the node cannot join the ingress network, and serves no published port: {e.Message}");
        }
    }

    /// <summary>The swarm's keys, as a session message has them; those of encrypted networks are put into force. A list without a newer key changes nothing.</summary>
    public async Task UseKeysAsync(IReadOnlyCollection<EncryptionKey> bootstrapKeys, CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            _security.UseKeys(bootstrapKeys);
            Problems.Report(KeysProblem, null);
        }
        catch (Exception e) when (e is LinuxException or Netlink.NetlinkException or ArgumentException)
        {
            LogKeysRefused(e.Message);
            Problems.Report(KeysProblem, $"the swarm's new keys are not in force: {e.Message}");
            _overlays.RebuildSoon(""); // what the kernel refused is tried again with the networks' peers
        }
    }

    /// <inheritdoc cref="NodeGossip.ForgetKeyTimes"/>
    internal Task ForgetKeyTimesAsync(CancellationToken cancellationToken) => _gate.RunAsync(_security.ForgetKeyTimes, cancellationToken);

    /// <summary>Takes the names of services from a manager's message: no name server outside is asked for them. Messages come in order, one at a time.</summary>
    public void UseServiceNames(AssignmentsMessage message) => _overlays.UseServiceNames(message);

    /// <summary>Takes the names of services and the network policy from a manager's message, before its tasks.</summary>
    public void UseAssignments(AssignmentsMessage message)
    {
        _policy.Use(message);
        UseServiceNames(message);
    }

    /// <summary>The networks of the swarm that this node's tasks, or the node itself, use now.</summary>
    public async Task<IReadOnlyList<NetworkInUse>> ListInUseAsync(CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        _overlays.RefreshAll();
        return new NetworkInventory(_options.AdvertisedTunnelAddress, _overlays, _lans, _sandboxes).List();
    }

    /// <summary>
    /// Compares all that this node's network has made with what it should be; then asks each task's resolver for the services on the task's networks.
    /// </summary>
    /// <param name="repair">Put differences right. A wrong answer can only be told.</param>
    /// <param name="cancellationToken">Gives up between two parts.</param>
    public async Task<NetworkReport> ExamineAsync(bool repair, CancellationToken cancellationToken)
    {
        var report = await _repairs.CompareAsync(repair, cancellationToken).ConfigureAwait(false);
        return report with { Findings = [.. report.Findings, .. await new NameExamination(_gate, _overlays, _sandboxes).RunAsync(cancellationToken).ConfigureAwait(false)] };
    }

    /// <summary>What the doctor may try from a task's sandbox.</summary>
    internal async Task<ProbeTargets> ListProbeTargetsAsync(CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        return ProbeTargets.Read(_options, _edge, _overlays, _sandboxes);
    }

    /// <summary>Who talks to whom, as far as this node counts it. Read from the kernel as often as 0.2 % of the machine's processor time allow, and only when asked.</summary>
    public async Task<NodeTraffic> ReadTrafficAsync(CancellationToken cancellationToken)
    {
        var counted = await _traffic.ReadAsync(cancellationToken).ConfigureAwait(false);
        var egress = counted.Edges.ToLookup(edge => System.Net.IPAddress.TryParse(edge.To, out _));
        return new NodeTraffic(counted.Age, [.. egress[false]])
        {
            Egress = egress[true].Any() ? [.. egress[true]] : null,
            Denied = _denials.ReadEdges(isAudit: false),
            Audited = _denials.ReadEdges(isAudit: true),
        };
    }

    /// <summary>Removes everything that this node's network made: the node leaves its swarm.</summary>
    public async Task ResetAsync(CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        _sandboxes.RemoveAll();
        _overlays.RemoveAll();
        _policy.Delete();
        _fastPath.Close();
        _edge.Firewall.UseNodes([]);
        _edge.Firewall.EndInheriting();
        _edge.RemoveUnused();
        _security.Delete();
        foreach (var path in PinsIn(_options.NamespaceDirectory))
        {
            Overlay.EndpointNamespace.Delete(path);
        }

        _edge.Resolver.Check();
        Resumption.Clear();
    }

    /// <summary>Lets go of everything and removes nothing: what runs goes on.</summary>
    public async ValueTask DisposeAsync()
    {
        _metrics.Dispose();
        _denials.Dispose();
        if (_paths is not null)
        {
            await _paths.DisposeAsync().ConfigureAwait(false);
        }

        await _ipv6Ports.DisposeAsync().ConfigureAwait(false);
        await _listeners.DisposeAsync().ConfigureAwait(false);
        await _repairs.DisposeAsync().ConfigureAwait(false);
        await _tables.DisposeAsync().ConfigureAwait(false);
        await _policy.DisposeAsync().ConfigureAwait(false);
        await _fastPath.DisposeAsync().ConfigureAwait(false);
        await _overlays.DisposeAsync().ConfigureAwait(false);
        _fastPath.Close();
        _sandboxes.Dispose();
        _lans.Release();
        _security.Dispose();
        _gate.Close();
        Problems.Clear(NetworkProblems.Prefix);
    }

    /// <summary>As <see cref="CreateSandboxAsync"/> for an attachment, in the namespace that its container has.</summary>
    internal async Task<TaskSandbox> ConnectAsync(SwarmTask task, LentSandbox lent, CancellationToken cancellationToken)
    {
        await _policy.KnownOrKept.WaitAsync(cancellationToken).ConfigureAwait(false);
        return await AddAsync(task.Id, () => _sandboxes.Connect(task, lent), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Announces an attachment under its container's name, if that has changed.</summary>
    internal async Task RenameAsync(string taskId, string name)
    {
        using (await _gate.EnterAsync(CancellationToken.None).ConfigureAwait(false))
        {
            if (_sandboxes.TryGet(taskId, out var sandbox) && sandbox.Endpoints.Any(endpoint => endpoint.Service!.Name != name))
            {
                _sandboxes.ChangeService(taskId, endpoint => endpoint.Service = endpoint.Service! with { Name = name });
                _overlays.RefreshStale();
            }
        }
    }

    /// <summary>As <see cref="RemoveSandboxAsync"/> for an attachment. Of one that was not adopted the interface must be gone.</summary>
    internal async Task DisconnectAsync(string taskId, CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        if (_sandboxes.TryGet(taskId, out _))
        {
            _sandboxes.Remove(taskId);
        }
        else
        {
            _overlays.DropLost(taskId);
        }

        Resumption.TakenUp(taskId);
    }

    /// <summary>The shared tables are reachable: announce what this node has, and hear of the others.</summary>
    internal Task UseTablesAsync(IEndpointTables tables, CancellationToken cancellationToken) => _gate.RunAsync(() => _overlays.UseTables(tables), cancellationToken);

    /// <inheritdoc cref="OverlayNetworks.AnnounceAll"/>
    internal Task AnnounceAllAsync(string networkId, CancellationToken cancellationToken) => _gate.RunAsync(() => _overlays.AnnounceAll(networkId), cancellationToken);

    /// <inheritdoc cref="OverlayNetworks.CatchUp"/>
    internal async Task<bool> CatchUpAsync(string networkId, CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        return _overlays.CatchUp(networkId);
    }

    /// <summary>A namespace's pin is an empty file. A file with content is somebody else's.</summary>
    private static string[] PinsIn(string folder) => [.. Directory.GetFiles(folder).Where(path => new FileInfo(path).Length == 0)];

    /// <summary>A power cut takes the mounts away and leaves their files.</summary>
    private static void RemoveDeadPins(string folder)
    {
        foreach (var path in PinsIn(folder))
        {
            try
            {
                using var ns = NetworkNamespace.Open(path);
                ns.Run(static () => 0);
            }
            catch (LinuxException)
            {
                File.Delete(path);
            }
        }
    }

    private async Task<(IReadOnlyList<TrafficEdge>, TimeSpan)> CountFlowsAsync()
    {
        FlowCensus census;
        using (await _gate.EnterAsync(CancellationToken.None).ConfigureAwait(false))
        {
            census = new FlowCensus(_overlays, _sandboxes, _balancers.Hooks?.GetDatagramFlows() ?? []);
        }

        return await TrafficSampler.MeasureAsync(census).ConfigureAwait(false);
    }

    private async Task<TaskSandbox> AddAsync(string taskId, Func<TaskSandbox> build, CancellationToken cancellationToken)
    {
        // Other nodes' tasks wait for this node's receipts, which must not queue behind a hundred sandboxes.
        using var held = await _gate.EnterLongAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return _sandboxes.TryGet(taskId, out var existing) ? existing.Result : build();
        }
        catch (Exception e) when (e is LinuxException or Netlink.NetlinkException or Overlay.OverlayException or IOException)
        {
            LogSandboxFailed(taskId, e);
            throw new TaskException($"network sandbox: {e.Message}", inner: e);
        }
    }

    private async Task ChangeServiceAsync(
        string taskId, Action<LocalEndpoint> change, Action<string> watch, CancellationToken cancellationToken)
    {
        using (await _gate.EnterAsync(cancellationToken).ConfigureAwait(false))
        {
            if (_sandboxes.ChangeService(taskId, change))
            {
                watch(taskId);
                Resumption.TakenUp(taskId);
            }
        }

        // In force before the task's state is reported. Tasks that start or stop together get through the gate in between, and share one pass.
        await _gate.RunAsync(_overlays.RefreshStale, CancellationToken.None).ConfigureAwait(false);
    }

    private void FindListeners(string taskId)
    {
        _ipv6Ports.Look(taskId);
        (_sandboxes.TryGet(taskId, out var sandbox) ? sandbox.Delivery : null)?.Look();
    }

    [LoggerMessage(3000, LogLevel.Error, "Sandbox of task {TaskId} cannot be built")]
    private partial void LogSandboxFailed(string taskId, Exception error);

    [LoggerMessage(3001, LogLevel.Error, "The ingress network cannot be joined; published ports do not answer on this node")]
    private partial void LogIngressFailed(Exception error);

    [LoggerMessage(3008, LogLevel.Error, "The swarm's new keys for encrypted networks are not in force; those of before are: {Reason}")]
    private partial void LogKeysRefused(string reason);
}
