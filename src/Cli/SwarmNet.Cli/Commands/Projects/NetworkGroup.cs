using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Keeps the services that share a network namespace on one node, as <see cref="MemoryVolumes"/> does it.</summary>
internal static class NetworkGroup
{
    /// <summary>The service whose network this one joins; null if it has its own.</summary>
    public static string? OwnerOf(ServiceSpec service) => KnownLabels.NetworkOf.TextIn(service.TaskTemplate?.ContainerSpec?.Labels);

    public static bool IsOwner(ServiceSpec service) =>
        KnownLabels.SharesNetwork.TextIn(service.TaskTemplate?.ContainerSpec?.Labels) == "true";

    /// <param name="stack">Its services get the anchors.</param>
    /// <param name="running">The stack's services as they are.</param>
    /// <param name="choices">They say which of those stay although the deployment lacks them, as in an inactive profile.</param>
    public static void Anchor(StackSpec stack, IReadOnlyDictionary<string, ServiceSpec> running, ProjectChoices choices)
    {
        var stillJoined = running.Values.ExceptBy(stack.Services.Select(service => service.Name), service => service.Name)
            .Where(service => !choices.Prunes || choices.Declared.Contains(service.Name!)).Select(OwnerOf).ToHashSet();
        foreach (var service in stack.Services)
        {
            if (stillJoined.Contains(service.Name) && OwnerOf(service) is null)
            {
                KeepAsOwner(service, running.GetValueOrDefault(service.Name!));
            }

            if ((IsOwner(service) ? service.Name : OwnerOf(service)) is { } owner)
            {
                var container = SpecParts.ContainerOf(service);
                var anchor = MemoryVolumes.AnchorMount(stack, AnchorNames.OfNetwork(owner), "network");
                container.Mounts = [.. container.Mounts ?? [], anchor];
            }
        }
    }

    private static void KeepAsOwner(ServiceSpec service, ServiceSpec? before)
    {
        SpecParts.ContainerOf(service).Labels![KnownLabels.SharesNetwork.Name] = "true";
        if (before?.EndpointSpec?.Ports is [_, ..] ports && ports.All(port => port.PublishMode == "host"))
        {
            service.EndpointSpec?.Ports?.ToList().ForEach(port => port.PublishMode = "host");
        }
    }
}
