using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>The two networks that need nothing: the host's, and none.</summary>
internal sealed class PlainNetworks(string runFolder) : IContainerNetworks
{
    private readonly string _folder = Path.Combine(runFolder, "netns");

    /// <inheritdoc />
    public Task<Sandbox> JoinAsync(ContainerRecord container, CancellationToken cancellationToken) => Task.FromResult(Join(container));

    /// <inheritdoc />
    public Task<Sandbox> ChangeAsync(ContainerRecord container, CancellationToken cancellationToken) => JoinAsync(container, cancellationToken);

    /// <inheritdoc />
    public Task LeaveAsync(string containerId, CancellationToken cancellationToken)
    {
        if (File.Exists(Path.Combine(_folder, containerId)))
        {
            NetworkNamespace.Delete(Path.Combine(_folder, containerId));
        }

        return Task.CompletedTask;
    }

    private Sandbox Join(ContainerRecord container)
    {
        switch (container.Config.Host.NetworkMode)
        {
            case "host":
                return new Sandbox("", [], File.Exists("/etc/resolv.conf") ? File.ReadAllText("/etc/resolv.conf") : "") { HostAddress = System.Net.IPAddress.Loopback };
            case "none" or "default":
                Directory.CreateDirectory(_folder);
                var path = Path.Combine(_folder, container.Id);
                if (!File.Exists(path))
                {
                    NetworkNamespace.Create(path).Dispose();
                }

                return new Sandbox(path, [], "");
            case var name:
                throw new ContainerException($"network {name} not found", ContainerError.NotFound);
        }
    }
}
