using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

// Containers that people run: what happens at their end is settled here, not by an owner.
public sealed partial class ContainerEngine
{
    private const string OthersNetwork = "container:";

    /// <inheritdoc />
    public Task ConnectAsync(string id, string network, EndpointRequest request, CancellationToken cancellationToken) => ChangeNetworksAsync(
        id,
        host => host with
        {
            NetworkMode = host.NetworkMode == "none" ? network : host.NetworkMode,
            Networks = new Dictionary<string, EndpointRequest>(host.Networks.Where(n => n.Key != "none")) { [network] = request },
        },
        cancellationToken);

    /// <inheritdoc />
    public Task DisconnectAsync(string id, string network, CancellationToken cancellationToken) => ChangeNetworksAsync(
        id,
        host =>
        {
            // It may have been given by its id, and be taken by its name.
            var end = _containers.Get(id).File.Endpoints.FirstOrDefault(e => e.IsOf(network)) ?? new ContainerEndpoint(network, network, []);
            var others = host.Networks.Where(n => !end.IsOf(n.Key)).ToDictionary();
            var isMain = end.IsOf(host.NetworkMode == "default" ? "bridge" : host.NetworkMode);
            return isMain || others.Count < host.Networks.Count
                ? host with { NetworkMode = isMain ? others.Keys.FirstOrDefault("none") : host.NetworkMode, Networks = others }
                : throw new ContainerException($"container {id} is not connected to network {network}", ContainerError.Conflict);
        },
        cancellationToken);

    /// <inheritdoc />
    public Task UnlinkAsync(string id, string alias, CancellationToken cancellationToken) => ChangeNetworksAsync(
        id,
        host => host.Networks.Any(network => network.Value.Links.Any(link => link.Alias == alias))
            ? host with { Networks = host.Networks.ToDictionary(network => network.Key, network => network.Value with { Links = [.. network.Value.Links.Where(link => link.Alias != alias)] }) }
            : throw new ContainerException($"Could not find link: {alias}", ContainerError.NotFound),
        cancellationToken);

    /// <summary>What it is told of those that it is linked to on the default bridge. On others their names are enough, and they may come later.</summary>
    private IEnumerable<string> LinkedVariables(Container container)
    {
        var (name, host) = (container.File.Config.Name, container.File.Config.Host);
        return host is not { NetworkMode: "default" or "bridge" } ? [] : host.RequestOf("bridge").Links.SelectMany(link =>
        {
            var other = _containers.Named(link.Container) ?? _containers.All.FirstOrDefault(c => c.Id.StartsWith(link.Container, StringComparison.Ordinal)) ?? throw ContainerException.NoSuch(link.Container);
            return other.IsRunning && other.File.Endpoints is [{ Addresses.Count: > 0 }, ..] ? LinkVariables.Of(name, link.Alias, other.Record())
                : throw new ContainerException($"Cannot link to a non running container: /{link.Container} AS /{name}/{link.Alias}", ContainerError.Conflict);
        });
    }

    private async Task ChangeNetworksAsync(string id, Func<HostOptions, HostOptions> change, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        if (container.File.Config.Host.NetworkMode is var mode && (mode == "host" || mode.StartsWith(OthersNetwork, StringComparison.Ordinal)))
        {
            throw new ContainerException("container sharing network namespace with another container or host cannot be connected to any other network", ContainerError.Conflict);
        }

        await container.Gate.WaitAsync(cancellationToken);
        try
        {
            var before = container.Record();
            var host = change(before.Config.Host);
            if (!container.IsRunning)
            {
                container.Change(file => file with { Config = file.Config with { Host = host } });
                return;
            }

            container.Change(static file => file with { IsChangingNetworks = true });
            try
            {
                ContainerMaker.Connect(container, await _networks.ChangeAsync(before with { Config = before.Config with { Host = host } }, cancellationToken), host);
            }
            catch
            {
                ContainerMaker.Connect(container, await _networks.ChangeAsync(before, CancellationToken.None));
                throw;
            }
        }
        finally
        {
            container.Gate.Release();
        }
    }

    private async Task<Sandbox> JoinAsync(Container container, CancellationToken cancellationToken)
    {
        var mode = container.File.Config.Host.NetworkMode;
        if (!mode.StartsWith(OthersNetwork, StringComparison.Ordinal))
        {
            return await _networks.JoinAsync(container.Record(), cancellationToken);
        }

        var key = mode[OthersNetwork.Length..];
        var other = _containers.All.FirstOrDefault(c => c.Id == key || c.File.Config.Name == key) ?? throw ContainerException.NoSuch(key);
        return other.IsRunning
            ? new Sandbox(other.File.NetworkNamespace, [], await File.ReadAllTextAsync(Path.Combine(other.Folder, "resolv.conf"), cancellationToken))
            : throw new ContainerException($"cannot join network of a non running container: {other.Id}", ContainerError.Conflict);
    }

    private async Task FollowEndAsync(Container container, ContainerProcess ended, Task supervision)
    {
        await supervision.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_stopping.IsCancellationRequested)
        {
            return;
        }

        await container.Gate.WaitAsync();
        try
        {
            if (container.Process != ended || container.Removal.Task.IsCompleted)
            {
                return;
            }

            await _networks.LeaveAsync(container.Id, CancellationToken.None);
            if (container.File.Config.Host.AutoRemove)
            {
                await DeleteAsync(container);
                return;
            }
        }
        catch (Exception e) when (e is ContainerException or LinuxException or IOException)
        {
            LogNotCleared(container.Id, e.Message);
        }
        finally
        {
            container.Gate.Release();
        }

        var restart = RestartDecision.After(container.File) is { } delay ? RestartAsync(container, delay) : Task.CompletedTask;
        container.IsFollowed = false;
        await restart;
    }

    private async Task RestartAsync(Container container, TimeSpan delay)
    {
        using var cancelled = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        container.Restarting = cancelled;
        try
        {
            while (!container.Removal.Task.IsCompleted)
            {
                await Task.Delay(delay, _time, cancelled.Token);
                try
                {
                    await StartAsync(container, isByPolicy: true, cancelled.Token);
                    return;
                }
                catch (Exception e) when (e is ContainerException or LinuxException or IOException && container.File.FinishedAt is not null)
                {
                    // Its network may be a swarm's, which is not there yet when the machine has just started.
                    LogNotRestarted(container.Id, e.Message);
                    delay = RestartDecision.Longer(delay);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // Somebody has stopped, started or removed it, or the engine ends.
        }
        finally
        {
            container.Restarting = null;
        }
    }

    /// <summary>What ended while no engine was there, for example with the machine.</summary>
    private async Task ResumePeoplesAsync(CancellationToken cancellationToken)
    {
        foreach (var container in _containers.All.Where(c => c.Owner.Length == 0).OrderBy(c => c.File.Created).ToList())
        {
            try
            {
                await ResumeAsync(container, cancellationToken);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                // One that cannot be helped keeps no other from running, and no daemon from starting.
                LogNotResumed(container.Id, e.Message);
            }
        }
    }

    private async Task ResumeAsync(Container container, CancellationToken cancellationToken)
    {
        if (container.Process is not null)
        {
            // Takes up what belongs to its network in this process.
            if (container.File is { IsChangingNetworks: true } file)
            {
                // Nobody was told that the change is made: it is undone.
                LocalSandbox.RemoveInterfaces(file.NetworkNamespace, but: [file.GatewayInterface, .. file.Endpoints.Select(end => end.Interface)]);
                ContainerMaker.Connect(container, await _networks.JoinAsync(container.Record(), cancellationToken));
            }
            else if (!container.File.Config.Host.NetworkMode.StartsWith(OthersNetwork, StringComparison.Ordinal))
            {
                await _networks.JoinAsync(container.Record(), cancellationToken);
            }

            return;
        }

        await _networks.LeaveAsync(container.Id, cancellationToken);
        if (container.File is { StartedAt: not null, Config.Host.AutoRemove: true })
        {
            await StartupCleanup.WaitAsync([(container.Id, DeleteAsync(container))], _time, _logger, cancellationToken);
        }
        else if (RestartDecision.AtStart(container.File))
        {
            _ = RestartAsync(container, TimeSpan.Zero);
        }
    }

    [LoggerMessage(4212, LogLevel.Error, "Container {ContainerId} is not on its networks as it was before this daemon started: {Error}")]
    private partial void LogNotResumed(string containerId, string error);

    [LoggerMessage(4210, LogLevel.Error, "Container {ContainerId} has ended, and not all that it had could be removed: {Error}")]
    private partial void LogNotCleared(string containerId, string error);

    [LoggerMessage(4211, LogLevel.Error, "Container {ContainerId} could not be started again: {Error}")]
    private partial void LogNotRestarted(string containerId, string error);
}
