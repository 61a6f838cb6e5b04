using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Session;
using SwarmNet.Agent.Storage;
using SwarmNet.Agent.Tasks;
using SwarmNet.Ca;
using SwarmNet.EngineApi;
using SwarmNet.Features.Bench;
using SwarmNet.Features.Conditions;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Draining;
using SwarmNet.Features.Fencing;
using SwarmNet.Features.FloatingAddresses;
using SwarmNet.Features.ImageRelay;
using SwarmNet.Features.RemoteAccess;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Features.WireGuard;

namespace SwarmNet.Daemon;

/// <summary>The worker's half of a node in a swarm, which managers have too: everything, in the order in which it depends on each other.</summary>
internal sealed class Membership : IAsyncDisposable
{
    private readonly HostEngine _engine;
    private readonly NodeNetwork _network;
    private readonly NodeGossip _gossip;
    private readonly ContainerExecutor _executor;
    private readonly TaskDatabase _database;
    private readonly Worker _worker;
    private readonly AgentSession _session;

    private Membership(
        HostEngine engine,
        MembershipFile file,
        NodeSecurity security,
        NodeNetwork network,
        NodeGossip gossip,
        ContainerExecutor executor,
        TaskDatabase database,
        Worker worker,
        AgentSession session)
    {
        (_engine, File, Security) = (engine, file, security);
        (_network, _gossip, _executor, _database, _worker, _session) = (network, gossip, executor, database, worker, session);
        Probes = new NodeProbes(IPAddress.Parse(file.LocalAddr), file.AdvertiseAddress, () => gossip.Node, TimeProvider.System)
        {
            AdvertisedTunnelAddress = IPAddress.Parse(file.DataPathAddr),
            GossipFault = () => gossip.Fault,
            WireGuard = () => WireGuard,
            TryAsTask = token => TaskProbe.RunAsync(network, session.Managers.Select(peer => peer.Addr), token),
        };
    }

    public MembershipFile File { get; private set; }

    public NodeSecurity Security { get; }

    public NodeNetwork Network => _network;

    public NodeProbes Probes { get; }

    public required BenchNode Bench { get; init; }

    public required WireGuardNode WireGuard { get; init; }

    public required FloatingNode Floating { get; init; }

    /// <summary>Null if the engine keeps no volumes.</summary>
    public required LeaseKeeper? Leases { get; init; }

    public NodeGossip Gossip => _gossip;

    public AgentSession Session => _session;

    public ContainerExecutor Executor => _executor;

    public Worker Worker => _worker;

    private IAsyncDisposable[] Watches { get; init; } = [];

    private VolumeReporter? Reporter { get; init; }

    /// <summary>Waits until the managers know which volumes this node has. Throws if that takes long.</summary>
    public Task VolumesReportedAsync() => Reporter?.FirstReportAsync() ?? Task.CompletedTask;

    /// <summary>Starts all parts. When one fails, those before it are stopped again.</summary>
    /// <param name="current">Folders, and what containers get.</param>
    /// <param name="file">Addresses.</param>
    /// <param name="security">The node's certificate.</param>
    /// <param name="renewals">Decides whether a renewed certificate is used.</param>
    /// <param name="managers">Managers to talk to, beside those known from before.</param>
    /// <param name="otherHosts">Whom to gossip with when nobody else is known.</param>
    /// <param name="isJoining">Whether the first session decides over the join.</param>
    /// <param name="engine">Runs the tasks' containers.</param>
    /// <param name="loggers">Where the parts log.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task<Membership> StartAsync(
        CurrentOptions current,
        MembershipFile file,
        NodeSecurity security,
        IRenewalGate renewals,
        IReadOnlyList<string> managers,
        Func<IEnumerable<IPAddress>> otherHosts,
        bool isJoining,
        HostEngine engine,
        ILoggerFactory loggers,
        CancellationToken cancellationToken)
    {
        var started = new Stack<IAsyncDisposable>();
        T Own<T>(T part)
            where T : IAsyncDisposable
        {
            started.Push(part);
            return part;
        }

        try
        {
            // First, because the kernel keeps a held address only for a few more seconds.
            var floating = Own(new FloatingNode(
                current.AtStart.SwarmState, security.Certificate.Identity.NodeId, current.AtStart.FloatingAddressCommand, engine.Problems,
                loggers.CreateLogger<FloatingNode>()));
            var leases = engine.Volumes is { } leased ? Own(new LeaseKeeper(leased, current.AtStart.SwarmState)) : null;
            await (leases?.StartAsync() ?? Task.CompletedTask);
            var listen = file.ListenEndPoint;
            var advertise = file.AdvertiseAddress;
            var network =
                Own(NewNetwork(current.AtStart, engine, IPAddress.Parse(file.LocalAddr), loggers, IPAddress.Parse(file.DataPathAddr)));
            var wireGuard = Own(new WireGuardNode(
                current.AtStart.SwarmState, file.Addresses, security, network, loggers.CreateLogger<WireGuardNode>()));
            await wireGuard.StartAsync(isJoining, cancellationToken);
            var gossip =
                Own(new NodeGossip(network, GossipAddress(listen.Address, advertise), advertise, loggers) { FallbackSeeds = otherHosts });
            var images = engine.Images is { } exchange ? new PeerImages(exchange) : null;
            var bench = new BenchNode(network, TimeProvider.System);
            var executor = Own(NewExecutor(current, engine, network, bench, loggers, images));
            executor.MissingAddress = file.MissingAddress() ?? "";
            var database = Own(OpenTasks(current.AtStart, loggers));
            var reporter = engine is { Volumes: { } store, Containers: Engine.Containers.IContainerEngine containers }
                ? new VolumeReporter(store, containers, TimeProvider.System)
                : null;
            var worker = Own(new Worker(executor, database, logger: loggers.CreateLogger<Worker>())
            {
                InheritsTasks = file.IsMigrated,
                AssignmentsHandler = network.UseAssignments,
                SessionMessageHandler = async (message, token) =>
                {
                    floating.UsePlan(message.Node);
                    reporter?.UseOrders(message.Node);
                    leases?.Use(message.Node);
                    await network.UseKeysAsync(message.NetworkBootstrapKeys, token);
                    if (message.Node is not null)
                    {
                        await network.ConfigureAsync(message.Node, token);
                    }

                    await gossip.ConfigureAsync(message, token);
                },
            });
            await network.RemoveLeftoversAsync([.. database.Tasks.Values], cancellationToken);
            engine.ContainerNetworks.Swarm = executor.Attachments;
            await worker.StartAsync(cancellationToken);
            var tunnels = new TunnelOpener(EngineApiServer.TunnelSocketBeside(current.AtStart.Socket), loggers.CreateLogger<TunnelOpener>());
            ISessionFeature[] volumes = reporter is null || leases is null ? [] : [reporter, leases];
            var session = Own(AgentSession.Start(new AgentSessionOptions
            {
                StateDirectory = current.AtStart.SwarmState,
                Security = security,
                RenewalGate = renewals,
                Host = worker,
                Managers = managers,
                OwnManager = (file.AdvertiseAddr, file.LocalManagerAddr),
                OtherAddressOf = wireGuard.IPv6AddressOf,
                JoinAddresses = file.JoinAddrs ?? [],
                NewHosts = () => gossip.NewHosts,
                LostHosts = new GossipWitness(() => gossip).Lost,
                LostHostsChanged = () => gossip.MembersChanged,
                Logs = new TaskLogs(engine.Containers),
                Features = images is null ? [wireGuard, tunnels, floating, .. volumes]
                    : [wireGuard, images, tunnels, floating, .. volumes],
                Digests = gossip.Digests,
                Problems = engine.Problems,
                IsJoining = isJoining,
                Loggers = loggers,
            }));
            worker.Reporter = session;
            floating.Links = (gossip, session.Contact);
            executor.Attachments!.Session = session;
            var disk = new DiskWatch(current.AtStart.DataRoot, () => database.IsBehind, problem =>
            {
                executor.DiskProblem = problem;
                session.DescribeAgain();
            });
            return new Membership(engine, file, security, network, gossip, executor, database, worker, session)
            {
                Bench = bench,
                Floating = floating,
                Leases = leases,
                Reporter = reporter,
                WireGuard = wireGuard,
                Watches = [Own(disk.Start(TimeProvider.System)), Own(TaskFence.Start(worker, session.Contact, TimeProvider.System))],
            };
        }
        catch
        {
            engine.ContainerNetworks.Swarm = null;
            while (started.TryPop(out var part))
            {
                await part.DisposeAsync();
            }

            throw;
        }
    }

    /// <summary>
    /// Removes every task and all that the node's network made on a node that could not take its membership up: it is locked, or its state cannot be
    /// used, and an earlier daemon's containers run on.
    /// </summary>
    public static async Task WithdrawAsync(CurrentOptions current, HostEngine engine, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        // Nothing is sent from here any more.
        await using var network = NewNetwork(current.AtStart, engine, IPAddress.Loopback, loggers);
        using var bench = new BenchNode(network, TimeProvider.System);
        await using var executor = NewExecutor(current, engine, network, bench, loggers);
        executor.IsGoing = true;
        await using var database = OpenTasks(current.AtStart, loggers);
        await using var worker = new Worker(executor, database, logger: loggers.CreateLogger<Worker>());
        await network.RemoveLeftoversAsync([.. database.Tasks.Values], cancellationToken);
        await worker.StartAsync(cancellationToken);
        await worker.RemoveAllAsync(cancellationToken);
        await network.ResetAsync(cancellationToken);
        WireGuardTunnel.Remove(current.AtStart.SwarmState, network);
    }

    private static NodeNetwork NewNetwork(
        DaemonOptions options, HostEngine engine, IPAddress tunnelAddress, ILoggerFactory loggers, IPAddress? advertised = null) => new(
        new NodeNetworkOptions
        {
            NamespaceDirectory = options.NamespaceFolder,
            MemoryDirectory = options.NetworkMemory,
            PolicyMarkerPath = Path.Combine(options.DataRoot, "worker", "has-policy"),
            TunnelAddress = tunnelAddress,
            AdvertisedTunnelAddress = advertised ?? tunnelAddress,
            LocalNetworks = () => engine.Networks,
            ContainerAddresses = () => engine.Containers.List().Where(c => c.IsRunning).SelectMany(c => c.Endpoints).Where(end => end is { Lease: not null, Addresses.Count: > 0 })
                .Select(end => IPAddress.Parse(end.Addresses[0].Split('/')[0])),
            AddressPools = HostEngine.PoolsOf(options),
            Balancer = options.Balancer,
            UnderlayMtu = options.OverlayMtu,
            CountsPortBytes = options.CountsPortBytes,
            UsesFastPath = options.UsesFastPath,
        },
        engine.Edge,
        loggers.CreateLogger<NodeNetwork>());

    private static ContainerExecutor NewExecutor(
        CurrentOptions current, HostEngine engine, NodeNetwork network, BenchNode bench, ILoggerFactory loggers,
        PeerImages? images = null) => new(
        new ContainerExecutorOptions
        {
            RunFolder = current.AtStart.ExecRoot,
            Hostname = current.AtStart.Hostname,
            Dns = current.AtStart.Dns,
            GenericResources = current.AtStart.GenericResources,
            Labels = () => current.Labels,
            Routes = new RouteReport(RouteReport.ReadHost, TimeProvider.System).Current,
            EngineVersion = engine.Version,
            DaemonVersion = EngineApi.ProductVersion.Current.Version,
            CurrentPlugins = () => engine.Plugins,
            ImageFallback = images is null ? null : images.TakeAsync,
            Problems = engine.Problems,
            OtherController = bench.ControllerFor,
            BeforeSignal = TaskDrain.BeforeSignalAsync,
            Logger = loggers.CreateLogger<ContainerExecutor>(),
        },
        engine.Containers,
        network)
        {
            Attachments = new NetworkAttachments(engine.ContainerNetworks.Local, network),
        };

    private static TaskDatabase OpenTasks(DaemonOptions options, ILoggerFactory loggers) =>
        TaskDatabase.Open(Path.Combine(options.DataRoot, "worker"), loggers.CreateLogger<TaskDatabase>());

    /// <summary>All of a swarm's nodes advertise addresses of one family: their tunnels could not meet otherwise.</summary>
    private static IPAddress GossipAddress(IPAddress listen, IPAddress advertise) =>
        listen.Equals(IPAddress.IPv6Any) && advertise.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : listen;

    /// <summary>Puts the node's role on record.</summary>
    public void Record(bool isManager, string swarmState)
    {
        var file = File with { IsManager = isManager };
        file.Save(swarmState);
        File = file;
    }

    /// <summary>Removes every task and all that the node's network made; the parts go on until disposed.</summary>
    public async Task WithdrawAsync(CancellationToken cancellationToken)
    {
        await Floating.HandOverAsync();
        await _session.DisposeAsync();
        _executor.IsGoing = true;
        await _worker.RemoveAllAsync(cancellationToken);

        // Only now: what ran here may be started elsewhere.
        await _session.LeaveAsync(cancellationToken);
        await _gossip.LeaveAsync(cancellationToken);
        await _network.ResetAsync(cancellationToken);
        await WireGuard.RemoveAsync();
    }

    /// <summary>A join has failed. The tunnel's rules would keep the host from gossiping in another swarm.</summary>
    public async ValueTask AbandonAsync()
    {
        await _session.DisposeAsync();
        await WireGuard.RemoveAsync();
        await DisposeAsync();
    }

    /// <summary>Stops everything; containers and their networks go on.</summary>
    public async ValueTask DisposeAsync()
    {
        _engine.ContainerNetworks.Swarm = null;
        await Floating.DisposeAsync();
        foreach (var watch in Watches)
        {
            await watch.DisposeAsync();
        }

        await _session.DisposeAsync();
        await _worker.DisposeAsync();
        await (Leases?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _database.DisposeAsync();
        await _executor.DisposeAsync();
        Probes.Dispose();
        Bench.Dispose();
        await _gossip.DisposeAsync();
        await WireGuard.DisposeAsync();
        await _network.DisposeAsync();
    }
}
