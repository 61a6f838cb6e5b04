using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;

namespace SwarmNet.DockerEngine;

// Standalone containers that Docker's clients create, on networks that Docker Engine does not know.
public sealed partial class DockerContainers
{
    /// <summary>Where standalone containers are put on networks; null while there are none but the engine's.</summary>
    public IContainerNetworks? Networks { get; private set; }

    /// <summary>Sets <see cref="Networks"/>, takes up the networks of containers that still run, and removes those of the others.</summary>
    /// <param name="networks">The networks.</param>
    /// <param name="joined">Ids of the containers that an earlier process has put on them.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task UseNetworksAsync(IContainerNetworks networks, IReadOnlyList<string> joined, CancellationToken cancellationToken)
    {
        Networks = networks;
        foreach (var id in joined)
        {
            try
            {
                await (Find(id) is { IsRunning: true } container ? networks.JoinAsync(container, cancellationToken) : networks.LeaveAsync(id, cancellationToken));
            }
            catch (ContainerException e)
            {
                LogNotResumed(id, e.Message);
            }
        }
    }

    [LoggerMessage(4213, LogLevel.Error, "Container {ContainerId} is not on its networks as it was before this daemon started: {Error}")]
    private partial void LogNotResumed(string containerId, string error);

    /// <summary>Changes a request to make a container (<c>POST /containers/create</c>) so that its network can come from <see cref="Networks"/>.</summary>
    /// <param name="create">The request.</param>
    /// <param name="wish">The network, what is wanted of the container's end of it, and published ports.</param>
    public void Prepare(JsonObject create, HostOptions wish)
    {
        var folder = Guid.NewGuid().ToString("n");
        var (labels, host) = (ContainerRequest.ObjectIn(create, "Labels"), ContainerRequest.ObjectIn(create, "HostConfig"));
        labels[ContainerRequest.OwnerLabel] = "";
        labels[ContainerRequest.FilesLabel] = folder;
        labels[ContainerRequest.WishLabel] = JsonSerializer.Serialize(wish, DockerEngineJson.Default.HostOptions);
        create["NetworkDisabled"] = true;
        create.Remove("NetworkingConfig");
        host["NetworkMode"] = "none";
        host["Runtime"] = NamespaceRuntime.Name;
        host.Remove("PortBindings");
        host["Binds"] = new JsonArray(
            [.. (host["Binds"] as JsonArray ?? []).Select(bind => bind!.DeepClone()), .. ContainerRequest.NetworkFiles(_cache.FolderOf(folder)).Select(bind => (JsonNode)JsonValue.Create(bind)!)]);
        if (NetworkSetup == NetworkSetup.Pause)
        {
            PauseRequest.Share(create);
        }
    }

    /// <summary>Lets a container be started or restarted; one that was made so gets its network before.</summary>
    /// <param name="name">Its name or id.</param>
    /// <param name="ask">Asks the engine; also for other containers, and for one that it does not know.</param>
    /// <param name="cancellationToken">Cancellation.</param>
    /// <exception cref="ContainerException">There is no such network, or an address or port is taken.</exception>
    public async Task StartAsync(string name, Func<Task> ask, CancellationToken cancellationToken)
    {
        if (await LookForAsync(name, cancellationToken) is not { Config.Owner: "" } container)
        {
            await ask();
            return;
        }

        try
        {
            await StartByAsync(container.Id, ask, cancellationToken);
        }
        catch when (container.Config.Host.AutoRemove)
        {
            // There will be no end after which the engine removes it, and a client may wait for that.
            if (Find(container.Id) is { StartedAt: null })
            {
                await RemoveAsync(container.Id, force: true, CancellationToken.None);
            }

            throw;
        }
    }

    /// <summary>Nothing for one with an owner, who brings its network.</summary>
    private async Task JoinAsync(ContainerRecord container, CancellationToken cancellationToken)
    {
        if (container is { IsRunning: false, Config.Owner: "" })
        {
            var networks = Networks ?? throw new ContainerException($"network {container.Config.Host.NetworkMode} not found", ContainerError.NotFound);
            await ConnectAsync(container.Id, await networks.JoinAsync(container, cancellationToken), cancellationToken);
        }
    }
}
