using SwarmNet.EngineApi.Passing;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.EngineApi.Reach;

/// <summary>Decides whether a container's name means a <see cref="NamedReplica"/>. Every other meaning wins.</summary>
internal sealed class ComposeNames(EngineApiOptions options, Func<ClusterAccess?> manager, EngineTunnel? engine)
{
    /// <exception cref="ApiException">The name, such as <c>db</c>, also happens to begin the ID of a container here.</exception>
    public async Task<bool> MeansReplicaAsync(string name, CancellationToken cancellationToken)
    {
        var own = options.Containers?.List() ?? [];
        var byId = own.FirstOrDefault(container => container.Id.StartsWith(name, StringComparison.Ordinal));
        if (own.Any(container => container.Name == name) || (byId is not null && name.Length >= ClusterTasks.MinPrefix))
        {
            return false;
        }

        if (manager()?.View is not { } view || NamedReplica.Matches(view, name) is not [var replica, ..])
        {
            return false;
        }

        if (ClusterTasks.IsReserved(view, name))
        {
            return false;
        }

        if (byId is not null)
        {
            throw new ApiException(400, $"container {name} is ambiguous: it is a name of {replica.Service.Spec.Annotations.Name}, and "
                + $"begins the ID {byId.Id[..ClusterTasks.MinPrefix]}, so use `swarm project` or that ID");
        }

        return engine is null || !await engine.HasAsync($"/containers/{name}/json", cancellationToken);
    }
}
