using SwarmNet.Features.Migration;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Migration;

/// <summary>Tells from the two daemons' answers what becomes of a host's tasks and volumes. It does no IO.</summary>
internal static class ContainerCheck
{
    private const int DefaultStopSeconds = 10;

    public static string TaskOf(ContainerDetails container) => container.Config.Labels.ValueOf(MigratingHost.TaskLabel);

    public static string NameOf(ContainerDetails container) =>
        container.Name.TrimStart('/') is var name && TaskOf(container) is { Length: > 0 } id
        ? name.Replace($".{id}", "", StringComparison.Ordinal)
        : name;

    /// <summary>The longest time that Docker waits for one of these containers to stop.</summary>
    public static long StopSeconds(IEnumerable<ContainerDetails> running) =>
        running.Select(one => one.Config.StopTimeout ?? DefaultStopSeconds).Append(0).Max();

    public static void Tasks(IEnumerable<ContainerDetails> running, Findings findings)
    {
        foreach (var container in running.Where(one => TaskOf(one).Length > 0).OrderBy(NameOf, StringComparer.Ordinal))
        {
            var name = NameOf(container);
            if (container.HostConfig.LogConfig.Type is { Length: > 0 } driver && !LogDriverOptions.Drivers.Contains(driver))
            {
                findings.Losses.Add($"Task {name} uses the log driver {driver}, which only Docker has.");
            }

            findings.Effects.Add($"Task {name} restarts here, with its ID and addresses.");
            var named = container.HostConfig.Mounts.Select(mount => mount.Source ?? "").ToHashSet();
            foreach (var mount in
                container.Mounts.Where(mount => mount.Type == "volume" && !named.Contains(mount.Name ?? "")))
            {
                findings.Losses.Add($"Task {name} gets an empty {mount.Destination}: Docker deletes its anonymous volume.");
            }
        }
    }

    /// <param name="volumes">Docker's.</param>
    /// <param name="present">The names of the daemon's own volumes.</param>
    /// <param name="drivers">The daemon's volume drivers.</param>
    /// <param name="folderExists">Whether a folder exists.</param>
    /// <param name="findings">Gets the result.</param>
    public static void Volumes(
        IEnumerable<SourceVolume> volumes, ISet<string> present, ISet<string> drivers, Func<string, bool> folderExists, Findings findings)
    {
        foreach (var volume in volumes)
        {
            if (volume.Driver != "local")
            {
                if (!drivers.Contains(volume.Driver) && !drivers.Contains($"{volume.Driver}:latest"))
                {
                    findings.Obstacles.Add($"Volume {volume.Name} needs the plugin {volume.Driver}: run \"swarm plugin install\".");
                }
                else
                {
                    findings.Warnings.Add(
                        $"Volume {volume.Name} is not copied. Check that the plugin {volume.Driver} has its data here too.");
                }

                continue;
            }

            try
            {
                if (LocalVolumeOptions.Parse(volume.Options) is { IsFolder: true, Device: var device } && !folderExists(device))
                {
                    findings.Obstacles.Add(
                        $"Volume {volume.Name} is the folder {device}, which is missing. Create it, or remove the volume.");
                }
            }
            catch (FormatException e)
            {
                findings.Obstacles.Add($"Volume {volume.Name} has options that cannot be kept: {e.Message}.");
            }

            if (present.Contains(volume.Name))
            {
                findings.Warnings.Add($"SwarmNet has a volume {volume.Name} already. It is renamed to {volume.Name}.replaced-TIME.");
            }
        }
    }

    /// <summary>The leader demotes the other managers, so they must all hear of it.</summary>
    public static void Managers(IEnumerable<EngineNode> nodes, string ownId, Findings findings)
    {
        foreach (var node in nodes.Where(node => node.IsManager && node.ID != ownId))
        {
            var name = node.Hostname;
            if (node.Reachability != "reachable" || node.State != "ready")
            {
                findings.Obstacles.Add($"The manager {name} is not reachable. Start it, or demote and remove it.");
            }
        }
    }
}
