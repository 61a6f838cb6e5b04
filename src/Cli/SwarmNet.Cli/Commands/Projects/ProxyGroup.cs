using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Keeps a proxy that reads Docker's socket beside its labelled services, as <see cref="MemoryVolumes"/> does it.</summary>
internal static class ProxyGroup
{
    public static void Anchor(StackSpec stack, Action<string> note)
    {
        foreach (var name in stack.ProxyGroup)
        {
            if (stack.Services.FirstOrDefault(service => service.Name == NameInSwarm(stack, name)) is not { } member)
            {
                continue;
            }

            var container = SpecParts.ContainerOf(member);
            var anchor = MemoryVolumes.AnchorMount(stack, AnchorNames.OfProxy(stack.Name), "docker-socket");
            container.Mounts = [.. container.Mounts ?? [], anchor];

            // Traefik names its services and default rules after these. Without them, each replica would be a rival for one router.
            container.Labels!.TryAdd("com.docker.compose.project", stack.Name);
            container.Labels!.TryAdd("com.docker.compose.service", name);
            note($"Keeping {string.Join(", ", stack.ProxyGroup.Select(one => NameInSwarm(stack, one)))} on one node, "
                + "because Docker's socket shows a proxy only that node's containers");
        }
    }

    public static string NameInSwarm(StackSpec stack, string service) => Grammar.ProjectNames.OfService(stack.Name, service);
}
