using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.EngineApi;
using SwarmNet.EngineApi.Events;
using SwarmNet.Manager;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>Images and containers, this node's place in a swarm, and the API over both.</summary>
internal sealed partial class EngineService(CurrentOptions current, ILoggerFactory loggers, ILogger<EngineService> logger) : IHostedService, IAsyncDisposable
{
    private readonly Stack<object> _parts = new();
    private bool _hasDockerSocket;

    /// <summary>Null before the start.</summary>
    public SwarmNode? Node { get; private set; }

    private DaemonOptions Options => current.AtStart;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        Own(StateFolder.Open(Options.DataRoot));
        Directory.CreateDirectory(Options.ExecRoot);

        var engine = Own(await HostEngine.OpenAsync(current, loggers, cancellationToken));
        var events = new EventLog();
        await engine.ResumeAsync(events, cancellationToken);
        var node = Node = Own(new SwarmNode(current, engine, events, loggers));
        var description = Describe();
        Own(new NodeMetrics(node, engine.Containers, description));
        Own(new ServiceMetrics(() => node.Manager?.Store.View));
        Own(new ContainerMetrics(engine.Containers, new Dictionary<string, string> { ["com.docker.swarm.service.name"] = ServiceMetrics.NameTag }));
        if (Options.MetricsOtlpEndpoint is { } receiver)
        {
            Own(MetricsExport.StartOtlp(receiver, description, logger));
        }

        if (Options.MetricsAddr is { } metrics)
        {
            Own(await MetricsServer.StartAsync(metrics, cancellationToken));
        }

        await node.ResumeAsync(cancellationToken);
        var tls = Options.Tls.ServerOptions();
        Own(await EngineApiServer.StartAsync(
            engine.Serve(new EngineApiOptions
            {
                SocketPath = Options.Socket,
                Listeners = [.. Options.Hosts.Select(host => new ApiListener(host.EndPoint, host.IsTcp ? tls : null))],
                AccessAddr = Options.AccessAddr,
                AccessNames = Options.AccessNames,
                SocketGroup = SocketGroup.Find(Options.Group, File.Exists("/etc/group") ? File.ReadLines("/etc/group") : []),
                Node = node,
                Engine = description,
                Events = events,
                Logs = () => node.Logs,
                Loggers = loggers,
            }),
            cancellationToken));
        _hasDockerSocket = Options.HasDockerSocket && DockerSocket.TryClaim(DockerSocket.DefaultPath, Options.Socket);
        LogReady(string.Join(", ", [Options.Socket, .. Options.Hosts.Select(host => host.Text), .. _hasDockerSocket ? [DockerSocket.DefaultPath] : Array.Empty<string>()]));
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        LogStopping();
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_hasDockerSocket)
        {
            _hasDockerSocket = false;
            DockerSocket.Release(DockerSocket.DefaultPath, Options.Socket);
        }

        while (_parts.TryPop(out var part))
        {
            if (part is IAsyncDisposable slow)
            {
                await slow.DisposeAsync();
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

    private EngineInfo Describe()
    {
        var (runtimeName, runtimePath) = FindRuntime();
        return new EngineInfo
        {
            Id = EngineId.LoadOrCreate(Options.DataRoot, logger),
            Hostname = Options.Hostname ?? Environment.MachineName,
            StateFolder = Options.DataRoot,
            RuntimeName = runtimeName,
            RuntimePath = runtimePath,
            Labels = () => [.. current.Labels.Select(label => $"{label.Key}={label.Value}")],
            GenericResources = Options.GenericResources,
            LogDrivers = [Options.LogDriver.Name, .. LogDriverOptions.Drivers.Where(name => name != Options.LogDriver.Name)],
            SecurityOptions = HostConfinement.Current.SecurityOptions,
        };
    }

    private static (string Name, string Path) FindRuntime()
    {
        foreach (var name in new[] { "crun", "runc" })
        {
            foreach (var folder in (Environment.GetEnvironmentVariable("PATH") ?? "/usr/sbin:/usr/bin:/sbin:/bin").Split(':'))
            {
                var path = Path.Combine(folder, name);
                if (File.Exists(path))
                {
                    return (name, path);
                }
            }
        }

        return ("", "");
    }

    [LoggerMessage(5000, LogLevel.Information, "The API answers on {Addresses}")]
    private partial void LogReady(string addresses);

    [LoggerMessage(5001, LogLevel.Information, "Stopping; containers go on running")]
    private partial void LogStopping();
}
