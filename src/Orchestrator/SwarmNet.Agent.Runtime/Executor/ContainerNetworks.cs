using SwarmNet.Agent.Network;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Networks;

namespace SwarmNet.Agent.Executor;

/// <summary>
/// The networks that people's containers can be on: those of this host, and the swarm's while it is in one. Namespace, way out, resolver and ports are always the host's;
/// the swarm adds interfaces, names and virtual addresses. One call at a time for a container.
/// </summary>
/// <param name="local">The networks of this host.</param>
public sealed class ContainerNetworks(LocalNetworks local) : IContainerNetworks
{
    /// <summary>The networks of this host.</summary>
    public LocalNetworks Local { get; } = local;

    /// <summary>Null while the host is in no swarm.</summary>
    public NetworkAttachments? Swarm { get; set; }

    /// <inheritdoc />
    public async Task<Sandbox> JoinAsync(ContainerRecord container, CancellationToken cancellationToken)
    {
        try
        {
            return await ChangeAsync(container, cancellationToken);
        }
        catch when (!container.IsRunning)
        {
            await LeaveAsync(container.Id, CancellationToken.None);
            throw;
        }
    }

    /// <inheritdoc />
    public async Task<Sandbox> ChangeAsync(ContainerRecord container, CancellationToken cancellationToken)
    {
        var (swarm, wanted) = (Swarm, container.Config.Host.NetworkKeys());
        List<ContainerEndpoint> ends = [.. (await Local.LeasedAsync(container)).Where(end => wanted.Any(end.IsOf))];
        var kept = ends.Count;

        // One network may be named twice, by name and by id: where something is wanted of it comes first.
        foreach (var key in wanted.OrderByDescending(container.Config.Host.Networks.ContainsKey))
        {
            if (!ends.Exists(end => end.IsOf(key)) && ((ILocalNetworks)Local).Find(key) is null)
            {
                ends.Add(await (swarm ?? throw new ContainerException($"network {key} not found", ContainerError.NotFound)).LeaseAsync(container, key, cancellationToken));
            }
        }

        var sandbox = await Local.ArrangeAsync(container, ends, cancellationToken);
        if (swarm is null)
        {
            return sandbox;
        }

        await swarm.ReleaseAsync(container.Id, ends);
        List<ContainerEndpoint> connected = [.. ends.Take(kept)];
        foreach (var end in connected)
        {
            await swarm.RenameAsync(end, container.Name);
        }

        foreach (var end in ends.Skip(kept))
        {
            connected.Add(await swarm.ConnectAsync(end));
        }

        // An address on the LAN is known only now.
        return connected.SequenceEqual(ends) ? sandbox : await Local.ArrangeAsync(container, connected, cancellationToken);
    }

    /// <inheritdoc />
    public Task ShareAsync(string containerId, ContainerRecord sidecar, CancellationToken cancellationToken) =>
        Swarm is { } swarm && (sidecar.Config.Host.Privileged || !TaskBalancers.HasOnlySockets(sidecar.Config.Spec))
            ? swarm.BalanceByPacketsAsync(containerId, cancellationToken) : Task.CompletedTask;

    /// <inheritdoc />
    public async Task LeaveAsync(string containerId, CancellationToken cancellationToken)
    {
        // In this order: an attachment that is being adopted is either found here, or finds no sandbox.
        await Local.LeaveAsync(containerId, cancellationToken);
        await (Swarm?.ReleaseAsync(containerId, []) ?? Task.CompletedTask);
    }
}
