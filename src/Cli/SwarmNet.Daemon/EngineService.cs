using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using SwarmNet.Daemon.Hosts;
using SwarmNet.Daemon.Sockets;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.EngineApi;
using SwarmNet.EngineApi.Events;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>Images and containers, this node's place in a swarm, and the API over both.</summary>
internal sealed partial class EngineService(CurrentOptions current, ILoggerFactory loggers, ILogger<EngineService> logger) : IHostedService, IAsyncDisposable
{
    private readonly Stack<object> _parts = new();

    /// <summary>Null before the start.</summary>
    public SwarmNode? Node { get; private set; }

    /// <summary>Whether the sockets outlive this object, which takes a program that can run as a <see cref="SocketKeeper"/>.</summary>
    public bool KeepsSockets { get; init; }

    /// <summary>Null before the start.</summary>
    public NodeProblems? Problems { get; private set; }

    private DaemonOptions Options => current.AtStart;

    private bool WantsDockerSocket => Options is { HasDockerSocket: true, Engine: not EngineKind.Docker };

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        Own(StateFolder.Open(Options.DataRoot));
        CopiedState.Refuse(Options.DataRoot);
        Directory.CreateDirectory(Options.ExecRoot);
        if (Options.PidFile is { } pidFile)
        {
            Own(new PidFile(pidFile));
        }

        foreach (var warning in Options.Warnings)
        {
            LogSetting(warning);
        }

        // Before any container starts: it may mount them. Clients wait in the backlog until the API is served.
        var group = SocketGroup.Find(Options.Group, File.Exists("/etc/group") ? File.ReadLines("/etc/group") : []);
        var sockets = Own(ApiSockets.Open(Options, group));
        if (sockets.ProxyPath is null)
        {
            LogSetting($"proxy.sock in {Options.ExecRoot} is a folder, so no proxy can use it: remove it, and restart the daemon");
        }

        var hasDockerSocket = LinkDockerSocket();
        var activated = sockets.Activated.Keys.Except([Options.Socket]).Select(path => ApiAddress.Parse("unix://" + path));
        var hosts = Options.Hosts.UnionBy(activated, host => host.Text).ToList();

        var engine = Own(await HostEngine.OpenAsync(current, loggers, cancellationToken));
        Problems = engine.Problems;
        MountedSockets.Refresh(sockets.Handles.Keys, engine.Containers.List(), logger);
        var events = new EventLog();
        await engine.ResumeAsync(events, cancellationToken);
        await engine.ContainerNetworks.Local.ReleaseUnadoptedPortsAsync();
        await engine.ContainerNetworks.Local.KeepBridgesAsync();
        if (!StoredPath.IsFile(MembershipFile.PathIn(Options.SwarmState)))
        {
            // The standalone containers have claimed their ports by now.
            engine.Edge.Firewall.EndInheriting();
        }

        Own(HostChecks.Start(ChecksOf(engine), TimeProvider.System));
        var node = Node = Own(new SwarmNode(current, engine, events, loggers));
        var description = Describe();
        current.Reloaded += () =>
            events.Add(EngineEvent.OfReload(description, current.Registries, current.ContainerDefaults, TimeProvider.System.GetUtcNow()));
        Own(new NodeMetrics(node, engine.Containers, description));
        await Additions.StartMetricsAsync(new(Options, node, engine.Containers, description, logger), _parts.Push, cancellationToken);
        await node.ResumeAsync(cancellationToken);
        var tls = Options.Tls.ServerOptions();
        Own(await EngineApiServer.StartAsync(
            engine.Serve(new EngineApiOptions
            {
                SocketPath = Options.Socket,
                ProxySocketPath = sockets.ProxyPath,
                Listeners = [.. hosts.Select(host => new ApiListener(host.EndPoint, host.IsTcp ? tls : null))],
                AccessAddr = Options.AccessAddr,
                AccessNames = Options.AccessNames,
                BoundSockets = sockets.Handles,
                DrainTimeout = TimeSpan.FromSeconds(1),
                Node = node,
                Features = current.Features,
                HostGatewayAddresses = Options.HostGatewayAddresses,
                FeatureSettings = Options.FeatureSettings,
                Engine = description,
                Events = events,
                Logs = () => node.Logs,
                Loggers = loggers,
            }),
            cancellationToken));
        await KeepAsync(sockets);
        string[] link = hasDockerSocket ? [DockerSocket.DefaultPath] : [];
        LogReady(string.Join(", ", [Options.Socket, .. hosts.Select(host => host.Text), .. link]));
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        LogStopping();
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await (Node?.Place.CloseApiAsync() ?? Task.CompletedTask);
        while (_parts.TryPop(out var part))
        {
            if (part is IAsyncDisposable slow)
            {
                await BackgroundFailures.AwaitStopAsync(slow.DisposeAsync().AsTask(), Problems, TimeProvider.System);
            }
            else
            {
                ((IDisposable)part).Dispose();
            }
        }
    }

    private T Own<T>(T part)
        where T : class
    {
        _parts.Push(part);
        return part;
    }

    private Action[] ChecksOf(HostEngine engine) =>
    [
        new ResolvConfCopies("/etc/resolv.conf", engine.Edge, engine.Containers.List).Follow,
        new DescriptorUse(engine.Edge).Check,
        .. WantsDockerSocket ? [new DockerSocketFolder(DockerSocket.DefaultPath, Options.Socket, engine.Problems).Check] : (Action[])[],
    ];

    private bool LinkDockerSocket()
    {
        if (WantsDockerSocket)
        {
            return DockerSocket.TryClaim(DockerSocket.DefaultPath, Options.Socket);
        }

        // The last daemon may have had other settings.
        DockerSocket.Release(DockerSocket.DefaultPath, Options.Socket);
        return false;
    }

    private async Task KeepAsync(ApiSockets sockets)
    {
        try
        {
            if (KeepsSockets)
            {
                await sockets.KeepAsync(control => SocketKeeper.StartAsync(control, Options.CgroupParent, logger));
            }
        }
        catch (Exception e) when (e is IOException or LinuxException)
        {
            LogNotKept(e.Message);
        }
    }

    private EngineInfo Describe()
    {
        var (runtimeName, runtimePath) = FindRuntime();
        return new EngineInfo
        {
            Id = EngineId.LoadOrCreate(Options.DataRoot, logger),
            Hostname = Options.Hostname ?? Environment.MachineName,
            StateFolder = Options.DataRoot,
            CgroupParent = Options.CgroupParent,
            RuntimeName = runtimeName,
            RuntimePath = runtimePath,
            Runtimes = Options.Runtimes,
            RuntimeArguments = Options.RuntimeArguments,
            DefaultRuntime = Options.DefaultRuntime,
            Labels = () => [.. current.Labels.Select(label => $"{label.Key}={label.Value}")],
            IsDebug = () => current.MinLogLevel <= LogLevel.Debug,
            GenericResources = Options.GenericResources,
            LogDrivers = [Options.LogDriver.Name, .. LogDriverOptions.Drivers.Where(name => name != Options.LogDriver.Name)],
            SecurityOptions = [.. HostConfinement.Current.SecurityOptions.Select(option => Options.Seccomp is not { } seccomp ? option
                : option.Replace("=builtin", seccomp.Profile.IsEmpty ? "=unconfined" : "=custom", StringComparison.Ordinal))],
        };
    }

    private static (string Name, string Path) FindRuntime()
    {
        foreach (var name in new[] { "crun", "runc" })
        {
            if (Programs.Find(name) is { } path)
            {
                return (name, path);
            }
        }

        return ("", "");
    }

    [LoggerMessage(5000, LogLevel.Information, "The API answers on {Addresses}")]
    private partial void LogReady(string addresses);

    [LoggerMessage(5001, LogLevel.Information, "Stopping; containers go on running")]
    private partial void LogStopping();

    [LoggerMessage(5090, LogLevel.Warning, "{Warning}")]
    private partial void LogSetting(string warning);

    [LoggerMessage(5073, LogLevel.Warning, "Connections to the API will fail during the next restart instead of waiting: {Reason}")]
    private partial void LogNotKept(string reason);
}
