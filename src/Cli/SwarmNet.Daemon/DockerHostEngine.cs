using System.Text.Json.Nodes;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Executor;
using SwarmNet.Daemon.Sockets;
using SwarmNet.DockerEngine;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Networks;
using SwarmNet.EngineApi;
using SwarmNet.EngineApi.Events;
using SwarmNet.Linux;
using PluginDescription = SwarmNet.Protocol.PluginDescription;

namespace SwarmNet.Daemon;

/// <summary>A stock Docker engine on the same host: tasks are its containers, on our networks; what people do with containers, images and volumes is passed on to it.</summary>
internal sealed class DockerHostEngine : HostEngine
{
    private readonly DockerContainers _containers;

    private DockerHostEngine(HostEdge edge, ContainerNetworks networks, DockerContainers containers)
        : base(edge, networks) => _containers = containers;

    public override IOwnedContainers Containers => _containers;

    public override string Version => _containers.Info["ServerVersion"]?.GetValue<string>() ?? "";

    public override IReadOnlyList<PluginDescription> Plugins => Describe(NamesOf("Log"), NamesOf("Network"), NamesOf("Volume"));

    public override IEnumerable<LocalNetwork> Networks => _containers.ConfigurationNetworks;

    public static async Task<DockerHostEngine> OpenAsync(DaemonOptions options, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        var own = Path.Combine(options.DataRoot, "containers");
        if (StoredPath.IsFolder(own) && Directory.EnumerateDirectories(own).Any())
        {
            throw new FormatException($"this daemon's own engine has containers on this host, which would be lost to sight: remove them first (start with engine \"own\", then \"swarm rm\"), or delete {own}");
        }

        try
        {
            var containers = await DockerContainers.OpenAsync(
                new DockerEngineOptions
                {
                    Socket = DockerSocket.DefaultPath,
                    TaskSocket = options.Socket,
                    StateFolder = Path.Combine(options.DataRoot, "docker"),
                    RunFolder = Path.Combine(options.ExecRoot, "docker"),
                    NetworkSetup = options.DockerNetworkSetup,
                },
                loggers.CreateLogger<DockerContainers>(),
                cancellationToken);
            var edge = NewEdge(options, loggers);
            var networks = NewNetworks(options, "docker-networks", edge, loggers);
            await containers.UseNetworksAsync(networks, [.. new DirectoryInfo(NamespacesOf(options)).GetFiles().Select(file => file.Name)], cancellationToken);
            return new DockerHostEngine(edge, networks, containers);
        }
        catch (ContainerException e)
        {
            throw new FormatException(e.Message, e);
        }
    }

    public override Task ResumeAsync(EventLog events, CancellationToken cancellationToken)
    {
        _containers.Happened += happened => events.Add(EventOf(happened));
        return Task.CompletedTask;
    }

    public override EngineApiOptions Serve(EngineApiOptions options) => options with { OtherEngine = new OtherEngine(DockerSocket.DefaultPath, Version, _containers.ApiVersion) { Containers = _containers } };

    public override async ValueTask DisposeAsync()
    {
        await _containers.DisposeAsync();
        await base.DisposeAsync();
    }

    private static EngineEvent EventOf(EngineMessage happened) =>
        new(happened.Type, happened.Action, happened.Id, happened.Attributes, happened.Scope, Timestamp.FromDateTimeOffset(happened.Time));

    private IEnumerable<string> NamesOf(string kind) => (_containers.Info[nameof(Plugins)]?[kind] as JsonArray ?? []).Select(name => name!.GetValue<string>());
}
