using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.Migration;

/// <summary>Finds what is migrated but needs the operator's attention.</summary>
internal static class MigrationWarnings
{
    public static IEnumerable<string> Of(DockerState state, StoreSnapshot store)
    {
        if (state.IsOpen)
        {
            yield return "Docker is running, or did not stop cleanly. Changes that it makes from now on are not included.";
        }

        if (state.Uncommitted > 0)
        {
            yield return $"The log entries after {state.Index} are left out, because this manager does not have them as committed.";
        }

        foreach (var node in OtherManagers(store, state.NodeId))
        {
            yield return $"Node {NameOf(node)} is still a manager. " + (node.Spec.DesiredRole == NodeRole.Manager
                ? $"Run \"docker node demote {node.Id}\" first."
                : "Wait until its demotion has finished.");
        }

        foreach (var warning in OfObjects(store))
        {
            yield return warning;
        }
    }

    /// <summary>A demoted node keeps starting its manager until it has a worker's certificate.</summary>
    public static IEnumerable<Node> OtherManagers(StoreSnapshot store, string nodeId) =>
        store.Nodes.Where(node => node.Id != nodeId && (node.Role == NodeRole.Manager || node.Certificate?.Role == NodeRole.Manager));

    /// <summary>The warnings that do not depend on the state of Docker's managers.</summary>
    public static IEnumerable<string> OfObjects(StoreSnapshot store)
    {
        if (store.Clusters[0].Fips)
        {
            yield return "The swarm admits only nodes in FIPS mode. SwarmNet has no such mode, and admits every node.";
        }

        foreach (var network in store.Networks.Where(network => network.Spec.Network.Length > 0))
        {
            yield return $"Network {network.Spec.Annotations.Name} is configured by the local network {network.Spec.Network}. "
                + "Create that again on each host that moves.";
        }

        foreach (var service in store.Services)
        {
            foreach (var warning in Of(service.Spec))
            {
                yield return $"Service {service.Spec.Annotations.Name} {warning}";
            }

            if (service is { JobStatus: null, Spec.Task.Restart.MaxAttempts: > 0 }
                && store.Tasks.Where(task => task.ServiceId == service.Id)
                .GroupBy(SlotKey.Of).Any(slot => slot.All(task => task.IsDead())))
            {
                yield return $"Service {service.Spec.Annotations.Name} has used up its restart attempts, and gets them again. "
                    + "Scale it to 0 if it must not run.";
            }
        }
    }

    public static string NameOf(Node node) => node.Description is { Hostname.Length: > 0 } description ? description.Hostname : node.Id;

    private static IEnumerable<string> Of(ServiceSpec spec)
    {
        var volumes = spec.Task.Container?.Mounts.Where(mount => mount.Type == Mount.Types.MountType.Volume).ToList() ?? [];
        var plugins = volumes.Select(mount => mount.VolumeOptions?.DriverConfig?.Name).Where(name => name is not (null or "" or "local"));
        foreach (var plugin in plugins.Distinct())
        {
            yield return $"uses the volume driver {plugin}. If that is a managed plugin, install it again with 'swarm plugin install'.";
        }

        if (spec.Task.LogDriver is { Name.Length: > 0 } log && !LogDriverOptions.Drivers.Contains(log.Name))
        {
            yield return $"uses the driver {log.Name}, which only a Docker Engine has. Keep one for it, or change the service.";
        }

        var constraints = spec.Task.Placement?.Constraints ?? [];
        if (constraints.Count == 0 && spec.Replicated is not null
            && VolumeUse.Of(spec).Find(use => !use.IsFixed && !(use.IsWritable && use.IsAloneIn(spec))) is { } volume)
        {
            yield return $"can start on a node that lacks the data of its volume {volume.Name}. Constrain it to its node.";
        }

        if (Refusal(spec) is { } refusal)
        {
            yield return $"cannot be updated until this is corrected: {refusal}";
        }
    }

    private static string? Refusal(ServiceSpec spec)
    {
        try
        {
            ServiceValidator.Check(spec, stored: spec);
            return null;
        }
        catch (ControlException e)
        {
            return e.Message;
        }
    }
}
