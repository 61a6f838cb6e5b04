using SwarmNet.Features.Deployments;

namespace SwarmNet.Features.StackBackups;

/// <summary>Finds the published ports of an archive that another service has by now. Pure.</summary>
internal static class RestoredPorts
{
    /// <summary>A restore replaces the services in this order, so those that come later still have their present ports.</summary>
    public static void Check(StackState stack, List<ServiceSpec> services)
    {
        var holders = stack.View.Services.All.ToList();
        foreach (var spec in services)
        {
            holders.RemoveAll(holder => holder.Spec.Annotations.Name == spec.Annotations.Name);
            var wanted = (spec.Endpoint?.Ports ?? []).Where(port => port.PublishedPort > 0).ToLookup(port => port.PublishedPort);
            foreach (var holder in holders)
            {
                if (PortsOf(holder).FirstOrDefault(held => wanted[held.PublishedPort].Any(port => Collide(port, held))) is { } taken)
                {
                    throw Refusal(spec.Annotations.Name, holder.Spec.Annotations.Name, taken);
                }
            }
        }
    }

    private static IEnumerable<PortConfig> PortsOf(Service service) =>
        (service.Spec.Endpoint?.Ports ?? []).Concat(service.Endpoint?.Ports ?? []);

    private static bool Collide(PortConfig one, PortConfig other) =>
        one.Protocol == other.Protocol && (one.PublishMode != PublishMode.Host || other.PublishMode != PublishMode.Host);

    private static ApiException Refusal(string taker, string holder, PortConfig port)
    {
        var protocol = port.Protocol.ToString().ToLowerInvariant();
        var cause = $"the archive gives port {port.PublishedPort}/{protocol} to {Wording.Plain(taker)}, but {holder} publishes it now";
        var release = $"swarm service update --publish-rm {port.TargetPort}/{protocol} {holder}";
        return new(409, $"{cause}: free it with `{release}`, restore only the data with --volume, or make a copy with --name");
    }
}
