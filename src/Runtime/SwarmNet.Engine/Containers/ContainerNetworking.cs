using SwarmNet.Engine.Networks;

namespace SwarmNet.Engine.Containers;

/// <summary>Connects standalone containers to their networks and links. A container with an owner gets its network from that owner.</summary>
internal sealed class ContainerNetworking(ContainerTable containers, ContainerMaker maker, IContainerNetworks networks)
{
    public Task ConnectAsync(string id, string network, EndpointRequest request, CancellationToken cancellationToken) => ChangeNetworksAsync(
        id,
        host => host.IsOnNone && network != "none" ? throw new ContainerException(
            "container cannot be connected to multiple networks with one of the networks in private (none) mode: "
            + "disconnect it from none first")
        : network == "none" ? host.NetworkMode == "none" ? host with { IsOnNone = true } : throw new ContainerException(
            "container cannot be connected to multiple networks with one of the networks in private (none) mode: "
            + "disconnect it from its networks first")
        : host with
        {
            NetworkMode = host.NetworkMode == "none" ? network : host.NetworkMode,
            Networks = new Dictionary<string, EndpointRequest>(host.Networks.Where(n => n.Key != "none")) { [network] = request },
        },
        cancellationToken);

    public Task DisconnectAsync(string id, string network, CancellationToken cancellationToken) => ChangeNetworksAsync(
        id,
        host =>
        {
            // It may have been given by its id, and be taken by its name.
            var end = containers.Get(id).File.Endpoints.FirstOrDefault(e => e.IsOf(network)) ?? new ContainerEndpoint(network, network, []);
            var others = host.Networks.Where(n => !end.IsOf(n.Key)).ToDictionary();
            var isMain = end.IsOf(host.NetworkMode == "default" ? "bridge" : host.NetworkMode)
                && host is not { NetworkMode: "none", IsOnNone: false, FirstNetworkMode: not null };
            return isMain || others.Count < host.Networks.Count
                ? host with
                {
                    NetworkMode = isMain ? others.Keys.FirstOrDefault("none") : host.NetworkMode,
                    FirstNetworkMode = isMain ? host.FirstNetworkMode ?? host.NetworkMode : host.FirstNetworkMode,
                    Networks = others,
                    IsOnNone = false,
                }
                : throw new ContainerException($"container {id} is not connected to network {network}", ContainerError.Conflict);
        },
        cancellationToken);

    public Task UnlinkAsync(string id, string alias, CancellationToken cancellationToken) => ChangeNetworksAsync(
        id,
        host => host.Networks.Any(network => network.Value.Links.Any(link => link.Alias == alias))
            ? host with { Networks = host.Networks.ToDictionary(network => network.Key, network => network.Value with { Links = [.. network.Value.Links.Where(link => link.Alias != alias)] }) }
            : throw new ContainerException($"Could not find link: {alias}", ContainerError.NotFound),
        cancellationToken);

    /// <summary>Has DNS answer to a container's new name. Links on the default bridge follow it, as in Docker.</summary>
    public async Task FollowRenameAsync(Container renamed, string old, string name)
    {
        foreach (var container in containers.All.Where(c => c.Owner.Length == 0 && (c == renamed || IsLinked(c))).ToList())
        {
            using var held = await ContainerTurn.TakeAsync(container, CancellationToken.None);
            if (IsLinked(container) && !container.Removal.Task.IsCompleted)
            {
                var host = container.File.Config.Host;
                var request = host.Networks["bridge"];
                request = request with { Links = [.. request.Links.Select(link => link.Container == old ? new(name, link.Alias) : link)] };
                host = host with { Networks = new Dictionary<string, EndpointRequest>(host.Networks) { ["bridge"] = request } };
                container.Change(file => file with { Config = file.Config with { Host = host } });
            }

            if (container.IsRunning && !ContainerTable.IsShared(container.File.Config.Host.NetworkMode))
            {
                await networks.ChangeAsync(container.Record(), CancellationToken.None);
            }
        }

        bool IsLinked(Container container) =>
            container.File.Config.Host.Networks.GetValueOrDefault("bridge")?.Links.Any(link => link.Container == old) == true;
    }

    /// <summary>Prepares the network of a container that is about to start.</summary>
    public async Task JoinAsync(Container container, CancellationToken cancellationToken)
    {
        if (container.Owner.Length == 0)
        {
            maker.SetLinked(container, [.. LinkedVariables(container)]);
            var sandbox = await SandboxOfAsync(container, cancellationToken);
            if (containers.SharedBy(container.File.Config.Host.NetworkMode) is { } owner)
            {
                maker.TakeNamesOf(container, owner);
            }

            maker.ConnectForLaunch(container, sandbox);
        }
    }

    public Task LeaveAsync(Container container) =>
        container.Owner.Length == 0 ? networks.LeaveAsync(container.Id, CancellationToken.None) : Task.CompletedTask;

    /// <summary>Adopts the network of a container that an earlier process started.</summary>
    public async Task AdoptAsync(Container container, CancellationToken cancellationToken)
    {
        if (container.File is { IsChangingNetworks: true } file)
        {
            // Nobody was told that the change is made: it is undone.
            LocalSandbox.RemoveInterfaces(file.NetworkNamespace, but: [file.GatewayInterface, .. file.Endpoints.Select(end => end.Interface)]);
            maker.Connect(container, await networks.JoinAsync(container.Record(), cancellationToken));
        }
        else if (!ContainerTable.IsShared(container.File.Config.Host.NetworkMode))
        {
            await networks.JoinAsync(container.Record(), cancellationToken);
        }
    }

    /// <summary>What it is told of those that it is linked to on the default bridge. On others their names are enough, and they may come later.</summary>
    private IEnumerable<string> LinkedVariables(Container container)
    {
        var (name, host) = (container.File.Config.Name, container.File.Config.Host);
        return host is not { NetworkMode: "default" or "bridge" } ? [] : host.RequestOf("bridge").Links.SelectMany(link =>
        {
            // A link that has a host name was bound to its container's name at creation. A name such as "db" can also begin an ID.
            var other = link.Hostname.Length == 0 ? containers.Resolve(link.Container)
                : containers.Named(link.Container) ?? throw ContainerException.NoSuch(link.Container);
            var endpoints = (containers.SharedBy(other.File.Config.Host.NetworkMode) ?? other).File.Endpoints
                .OrderByDescending(end => end.Network == "bridge").ToList();
            return other.IsRunning && endpoints is [{ Addresses.Count: > 0 }, ..]
                ? LinkVariables.Of(name, link.Alias, other.Record() with { Endpoints = endpoints })
                : throw new ContainerException($"Cannot link to a non running container: /{link.Container} AS /{name}/{link.Alias}", ContainerError.Conflict);
        });
    }

    private async Task ChangeNetworksAsync(string id, Func<HostOptions, HostOptions> change, CancellationToken cancellationToken)
    {
        var container = containers.Get(id);
        if (container.File.Config.Host.NetworkMode is var mode && (mode == "host" || ContainerTable.IsShared(mode)))
        {
            throw new ContainerException("container sharing network namespace with another container or host cannot be connected to any other network", ContainerError.Conflict);
        }

        using var held = await container.HoldAsync(cancellationToken);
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
            var sandbox = await networks.ChangeAsync(before with { Config = before.Config with { Host = host } }, cancellationToken);
            maker.Connect(container, sandbox, host);
        }
        catch
        {
            maker.Connect(container, await networks.ChangeAsync(before, CancellationToken.None));
            throw;
        }
    }

    private async Task<Sandbox> SandboxOfAsync(Container container, CancellationToken cancellationToken)
    {
        var mode = container.File.Config.Host.NetworkMode;
        if (!ContainerTable.IsShared(mode))
        {
            return await networks.JoinAsync(container.Record(), cancellationToken);
        }

        var other = containers.SharedBy(mode)!;
        await networks.ShareAsync(other.Id, container.Record(), cancellationToken);
        return other.IsRunning
            ? new Sandbox(other.File.NetworkNamespace, [], await File.ReadAllTextAsync(Path.Combine(other.Folder, "resolv.conf"), cancellationToken))
            : throw new ContainerException($"cannot join network of a non running container: {other.Id}", ContainerError.Conflict);
    }
}
