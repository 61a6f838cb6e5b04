using SwarmNet.Compose;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Keeps the services that share a network namespace on one node, as <see cref="MemoryVolumes"/> does it.</summary>
internal static class NetworkGroup
{
    public static void Anchor(StackSpec stack)
    {
        foreach (var service in stack.Services)
        {
            var container = ProjectDraft.ContainerOf(service);
            var isOwner = KnownLabels.SharesNetwork.TextIn(container.Labels) == "true";
            if ((isOwner ? service.Name : KnownLabels.NetworkOf.TextIn(container.Labels)) is { } owner)
            {
                var anchor = MemoryVolumes.AnchorMount(stack, ProjectVolumeNames.OfNetworkAnchor(owner), "network");
                container.Mounts = [.. container.Mounts ?? [], anchor];
            }
        }
    }
}
