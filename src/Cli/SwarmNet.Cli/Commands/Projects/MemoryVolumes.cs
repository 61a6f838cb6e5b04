using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// A tmpfs volume is shared only within a node, and the swarm does not track it. So its users also share an empty ordinary volume, the
/// anchor, by which they are placed, moved and failed over together.
/// </summary>
internal static class MemoryVolumes
{
    // A container's /dev is in memory, so a mount point there leaves its file system as it is.
    private const string AnchorFolder = "/dev/.swarmnet";

    /// <param name="stack">Its services get the anchors.</param>
    /// <param name="model">The files, which also have the services that are not deployed now.</param>
    public static void Anchor(StackSpec stack, ProjectModel model)
    {
        var users = model.Services
            .SelectMany(service => DeclaredVolume.Of(model, stack.Name, service.Key).DistinctBy(volume => volume.Name))
            .Where(volume => volume.IsInMemory && !volume.Name.Contains("{{", StringComparison.Ordinal)).ToLookup(volume => volume.Name);
        foreach (var service in stack.Services.Where(service => !SpecParts.IsGlobal(service)))
        {
            var mounts = SpecParts.MountsOf(service);
            var shared = mounts.Select(mount => mount.Source ?? "").Distinct().Where(users.Contains)
                .Where(name => users[name].Count() > 1 || IsBorrowed(name) || service.Mode?.Replicated?.Replicas > 1).ToList();
            foreach (var name in shared)
            {
                mounts.Add(AnchorMount(stack, AnchorNames.OfMemoryVolume(stack.Name, name), name));
            }
        }

        bool IsBorrowed(string name) => stack.Services.Count(one => SpecParts.MountsOf(one).Any(mount => mount.Source == name)) > 1;
    }

    public static Mount AnchorMount(StackSpec stack, string anchor, string folder) =>
        ProjectDraft.VolumeMount(stack, anchor, $"{AnchorFolder}/{folder}", isReadOnly: null, new() { NoCopy = true });
}
