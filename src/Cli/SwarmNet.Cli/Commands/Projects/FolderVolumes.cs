using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.EngineApi;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Named volumes that stand for a folder, by the local driver's <c>o: bind</c>.</summary>
internal static class FolderVolumes
{
    /// <summary>Lets the image fill such a folder of the project while it is empty. A deployed mount stays, so nothing restarts.</summary>
    public static void AllowFilling(StackSpec stack, ProjectModel model, IReadOnlyDictionary<string, ServiceSpec> running)
    {
        var fillable =
            from declared in model.Services
            join service in stack.Services on ProjectNames.OfService(stack.Name, declared.Key) equals service.Name
            from use in declared.Value.Volumes
            where use is { Type: "volume", Volume: not { Nocopy: true } }
            from mount in SpecParts.MountsOf(service)
            where mount.Target == use.Target.TrimEnd('/') && ProjectVolumeNames.PathOf(stack.Name, mount.Source ?? "") is not null
            select (mount, SpecParts.MountsOf(running.GetValueOrDefault(service.Name!)));
        foreach (var (mount, deployed) in fillable)
        {
            var same = deployed.FirstOrDefault(one => (one.Source, one.Target) == (mount.Source, mount.Target));
            mount.VolumeOptions?.NoCopy = same?.VolumeOptions?.NoCopy;
        }
    }

    /// <summary>A node rejects a task whose volume it has with another device, and by then the old task has stopped.</summary>
    public static void CheckDevices(ProjectDraft draft, ServiceGroup group)
    {
        var mounts = group.Services.SelectMany(SpecParts.MountsOf)
            .Where(mount => mount.Type == "volume" && HostMounts.PathOf(mount) is not null).ToList();
        if (mounts.Count == 0)
        {
            return;
        }

        var nodes = group.Nodes([]);
        foreach (var mount in mounts.DistinctBy(mount => mount.Source))
        {
            var stale = nodes.FindAll(node => node.TakesTasks && HasOtherDevice(Inspect(draft.Client, node, mount), mount));
            if (stale.Count == 0)
            {
                continue;
            }

            var problem = $"volume {mount.Source} exists on {stale[0].Name} with another device than {HostMounts.PathOf(mount)}: "
                + "give it a new \"name\", which leaves the old files where they are";
            if (stale.Count == nodes.Count)
            {
                throw new CliException($"{problem}\nNothing was deployed.");
            }

            draft.Note($"warning: {problem}");
        }
    }

    public static bool HasOtherDevice(VolumeResponse? volume, Mount mount) =>
        volume?.Options.ValueOf("device") is ['/', ..] device && UnixPath.Clean(device) != HostMounts.PathOf(mount);

    private static VolumeResponse? Inspect(EngineClient client, FoundNode node, Mount mount)
    {
        try
        {
            return client.Get<VolumeResponse>(ClusterCalls.AtNode(node.ID, $"/volumes/{Query.Escape(mount.Source!)}"));
        }
        catch (EngineException)
        {
            // The node lacks the volume or is silent, or the role may not ask it. The node still makes its own check.
            return null;
        }
    }
}
