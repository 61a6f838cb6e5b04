using SwarmNet.Engine.Images;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>What a service's specification may say, but will not do what its author expects.</summary>
internal static class ServiceWarnings
{
    public static List<string> Of(ServiceSpec spec, IEnumerable<Node>? nodes = null) =>
    [
        // Clients send these as a matter of course. Docker accepts them too, without a warning.
        .. spec.Task.Networks.Concat(spec.Networks).Where(network => network.DriverAttachmentOpts.Count > 0).Select(network =>
            $"the driver of network {network.Target} knows no options of a service: "
            + $"{string.Join(", ", network.DriverAttachmentOpts.Keys.Order(StringComparer.Ordinal))}; give options to the network itself"),
        .. LabelRegistry.Warnings(LabelTargets.Service, spec.Annotations.Labels),
        .. LabelRegistry.Warnings(LabelTargets.Container, spec.Task.Container?.Labels ?? []),
        .. OfImage(spec.Task.Container?.Image ?? ""),
        .. OfSwap(spec.Task.Resources, nodes ?? []),
    ];

    // Every release of SwarmNet applies these fields, so they need no feature level.
    private static IEnumerable<string> OfSwap(ResourceRequirements? resources, IEnumerable<Node> nodes)
    {
        if (resources is { MemorySwappiness: >= 0 })
        {
            yield return "memory swappiness needs cgroup v1: SwarmNet's own engine refuses the tasks on nodes with cgroup v2";
        }

        if (resources is { SwapBytes: not null } or { MemorySwappiness: >= 0 } && nodes.Count(IsBefore29) is > 0 and var count)
        {
            yield return $"Docker Engine ignores swap options before version 29, and {count} of the swarm's nodes run such a version";
        }

        static bool IsBefore29(Node node) => FeatureLevel.Of(node) == FeatureLevel.DockerEngine
            && int.TryParse(node.Description.Engine?.EngineVersion.Split('.')[0], out var major) && major < 29;
    }

    private static string[] OfImage(string image) => ImageParts.IsPullable(image) && !ImageReference.TryParse(image, out _, out var error)
        ? [$"SwarmNet's own engine cannot pull {image}: {error}"]
        : [];
}
