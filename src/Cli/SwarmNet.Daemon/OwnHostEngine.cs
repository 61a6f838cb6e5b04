using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Migration;
using SwarmNet.Daemon.Sockets;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Networks;
using SwarmNet.Engine.Registry;
using SwarmNet.EngineApi;
using SwarmNet.EngineApi.Events;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>The daemon's own engine: images, containers, volumes and networks of this host.</summary>
internal sealed class OwnHostEngine : HostEngine
{
    private readonly ImageStore _images;
    private readonly ImagePuller _puller;
    private readonly ContainerEngine _containers;
    private readonly CancellationTokenSource _stopping = new();
    private Task _collecting = Task.CompletedTask;
    private ITimer? _reporting;
    private ITimer? _reportingContainers;

    private OwnHostEngine(HostEdge edge, ImageStore images, ImagePuller puller, ContainerNetworks networks, ContainerEngine containers)
        : base(edge, networks) => (_images, _puller, _containers) = (images, puller, containers);

    private IReadOnlyList<string> CdiFolders { get; init; } = [];

    public override IOwnedContainers Containers => _containers;

    public override string Version => ProductVersion.Current.EngineVersion;

    public override IReadOnlyList<PluginDescription> Plugins =>
    [
        .. Describe(
            LogDriverOptions.Drivers, ["bridge", "host", "ipvlan", "macvlan", "null", "overlay"],
            ["local", .. _containers.PluginVolumes.Drivers]),
        .. ReadCdiDevices().Select(name => new PluginDescription { Type = HostDevice.PluginType, Name = name }),
    ];

    public override IEnumerable<LocalNetwork> Networks => ContainerNetworks.Local.List();

    public override ImageExchange Images => new(_images);

    public override Engine.Volumes.VolumeStore Volumes => _containers.Volumes;

    public override ImageStore ImageStore => _images;

    /// <summary>Opens what is in the daemon's folders.</summary>
    public static OwnHostEngine Open(CurrentOptions current, ILoggerFactory loggers)
    {
        var options = current.AtStart;
        var images = new ImageStore(options.DataRoot, logger: loggers.CreateLogger<ImageStore>());
        var puller = new ImagePuller(
            images, () => current.Registries with { UserAgent = RegistryUserAgent.Current }, loggers.CreateLogger<ImagePuller>());
        var edge = NewEdge(options, loggers);
        var networks = NewNetworks(options, "networks", edge, loggers);
        var paths = new DockerPaths(options.DataRoot, () => DockerSocket.LeadsTo(DockerSocket.DefaultPath, options.Socket));
        try
        {
            var engine = new ContainerEngineOptions
            {
                StateFolder = options.DataRoot,
                RunFolder = options.ExecRoot,
                CgroupParent = options.CgroupParent,
                Hostname = options.Hostname,
                LogDriver = options.LogDriver,
                Ulimits = options.Ulimits,
                Init = options.Init,
                ShmSize = () => current.ShmSize,
                IpcMode = options.IpcMode,
                CgroupnsMode = options.CgroupnsMode,
                Seccomp = options.Seccomp,
                Runtimes = options.Runtimes,
                RuntimeArguments = options.RuntimeArguments,
                DefaultRuntime = options.DefaultRuntime ?? "",
                HostGatewayAddresses = options.HostGatewayAddresses,
                BindSource = paths.SourceOf,
            };
            engine = options.CdiFolders.Count > 0 ? engine with { CdiFolders = options.CdiFolders } : engine;
            Format1Migration.Run(engine, images, loggers.CreateLogger(typeof(Format1Migration)));
            var containers = new ContainerEngine(engine, images, puller, networks, logger: loggers.CreateLogger<ContainerEngine>());
            var collector = new ImageCollector(images, containers.List, "com.docker.swarm.service.id",
                loggers.CreateLogger<ImageCollector>())
            {
                HighPercent = options.ImageGc.High,
                LowPercent = options.ImageGc.Low,
                RemoveContainer = (id, token) => containers.RemoveAsync(id, force: false, withVolumes: false, token),
            };
            images.MakeRoom = collector.MakeRoomAsync;
            containers.Happened += happened =>
            {
                if (happened.Action == "create")
                {
                    collector.NoteCreated(happened.Container);
                }
            };
            var opened = new OwnHostEngine(edge, images, puller, networks, containers) { CdiFolders = engine.CdiFolders };
            opened._collecting = collector.RunAsync(opened._stopping.Token);
            opened._reporting = new UnreadableFiles(options.DataRoot, containers, images, opened.Problems).Start(TimeProvider.System);
            opened._reportingContainers = ContainerProblems.Report(containers, opened.Problems, TimeProvider.System);
            return opened;
        }
        catch
        {
            images.Dispose();
            throw;
        }
    }

    public override Task ResumeAsync(EventLog events, CancellationToken cancellationToken)
    {
        _images.Happened += happened => events.Add(EngineEvent.Of(happened, _images.Find(happened.Id), TimeProvider.System.GetUtcNow()));
        _containers.Happened += happened => EngineEvent.AllOf(happened, TimeProvider.System.GetUtcNow()).ToList().ForEach(events.Add);
        _containers.Volumes.Happened += (action, name) => events.Add(EngineEvent.OfVolume(action, name, TimeProvider.System.GetUtcNow()));
        _containers.PluginVolumes.Happened += (action, volume) =>
            events.Add(EngineEvent.OfVolume(action, volume.Name, volume.Driver, TimeProvider.System.GetUtcNow()));
        _containers.PluginVolumes.Managed.Happened += (action, plugin) =>
            events.Add(EngineEvent.OfPlugin(action, plugin.Id, plugin.Name, TimeProvider.System.GetUtcNow()));
        ContainerNetworks.Local.LeaseRevoked += _containers.ForgetLease;
        return _containers.ResumeAsync(cancellationToken);
    }

    public override EngineApiOptions Serve(EngineApiOptions options) => options with
    {
        Images = _images,
        Puller = _puller,
        Volumes = _containers.Volumes,
        PluginVolumes = _containers.PluginVolumes,
        Containers = _containers,
        Networks = ContainerNetworks.Local,
    };

    public override async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _collecting;
        _reporting?.Dispose();
        _reportingContainers?.Dispose();
        _stopping.Dispose();
        await _containers.DisposeAsync();
        await base.DisposeAsync();
        _images.Dispose();
    }

    /// <summary>Also reports the specifications that cannot be read.</summary>
    private List<string> ReadCdiDevices()
    {
        List<string> unreadable = [];
        List<string> names = [.. Engine.Containers.Cdi.CdiEdits.Names(CdiFolders, unreadable)];
        Problems.Set("cdi", [.. unreadable.Take(1).Select(text => new NodeProblem
        {
            Subject = "the CDI devices, such as GPUs",
            Text = text,
            Remedy = "correct or remove that file",
            IsWarning = true,
        })]);
        return names;
    }
}
