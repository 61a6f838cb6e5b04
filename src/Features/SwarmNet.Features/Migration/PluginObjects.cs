namespace SwarmNet.Features.Migration;

/// <summary>Takes the objects that need a plugin on the managers out of a store, with everything that refers to them.</summary>
internal static class PluginObjects
{
    /// <summary>Returns a line for each network, secret and service that was removed.</summary>
    public static List<string> Remove(StoreSnapshot store)
    {
        List<string> lines = [];
        Dictionary<string, string> removed = [];
        Take(store.Networks, "network", network => (network.Id, network.Spec.Annotations, Obstacle(network.Spec)));
        Take(store.Secrets, "secret", secret =>
            (secret.Id, secret.Spec.Annotations, secret.Spec.Driver is { } driver ? $"needs the plugin {driver.Name}" : null));
        Take(store.Services, "service", service =>
            (service.Id, service.Spec.Annotations, Obstacle(service.Spec.Task, NetworkRules.Attachments(service.Spec), removed)));

        RemoveAll(store.Tasks, task => removed.ContainsKey(task.ServiceId) || Obstacle(task.Spec, task.Spec.Networks, removed) is not null);
        foreach (var node in store.Nodes)
        {
            RemoveAll(node.Attachments, attachment => removed.ContainsKey(attachment.Network.Id));
        }

        foreach (var service in store.Services)
        {
            if (service.PreviousSpec is { } previous && Obstacle(previous.Task, NetworkRules.Attachments(previous), removed) is not null)
            {
                // A rollback would bring the plugin back.
                (service.PreviousSpec, service.PreviousSpecVersion) = (null, null);
            }
        }

        return lines;

        void Take<T>(IList<T> objects, string kind, Func<T, (string Id, Annotations Annotations, string? Obstacle)> judge) =>
            RemoveAll(objects, value =>
            {
                var (id, annotations, obstacle) = judge(value);
                if (obstacle is not null)
                {
                    removed[id] = $"{kind} {annotations.Name}";
                    lines.Add($"{removed[id]}: {obstacle}");
                }

                return obstacle is not null;
            });
    }

    private static string? Obstacle(NetworkSpec spec) =>
        NetworkRules.DriverName(spec) is not ("overlay" or "bridge" or "host" or "macvlan" or "ipvlan") and var driver
            ? $"needs the plugin {driver}"
            : spec.Ipam?.Driver is { Name: not ("" or "default") } ipam ? $"needs the plugin {ipam.Name}" : null;

    private static string? Obstacle(TaskSpec task, IEnumerable<NetworkAttachmentConfig> networks, Dictionary<string, string> removed)
    {
        if (task.Generic is not null)
        {
            return "is a plugin service";
        }

        if (task.Container?.Mounts.FirstOrDefault(mount => mount.Type == Mount.Types.MountType.Cluster) is { } mount)
        {
            return $"mounts the cluster volume {mount.Source}";
        }

        var used = networks.Select(network => network.Target).Concat(task.Container?.Secrets.Select(secret => secret.SecretId) ?? []);
        return used.FirstOrDefault(removed.ContainsKey) is { } id ? $"uses {removed[id]}" : null;
    }

    private static void RemoveAll<T>(IList<T> list, Func<T, bool> matches)
    {
        var kept = list.Where(value => !matches(value)).ToList();
        list.Clear();
        kept.ForEach(list.Add);
    }
}
