using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>A service whose host-mode ports do not answer at a floating address, because the holder runs none of its tasks. Pure.</summary>
/// <param name="ServiceId">The service.</param>
/// <param name="Text">A sentence that begins with the address.</param>
/// <param name="Remedy">What helps.</param>
/// <param name="IsTrouble">False if the address may well be meant for other services only.</param>
internal sealed record UnservedPorts(string ServiceId, string Text, string Remedy, bool IsTrouble)
{
    public static List<UnservedPorts> At(StoreView view, string address, Node holder)
    {
        var isServed = HostModeService.All(view).ToLookup(one => one.NodeIds.Contains(holder.Id));
        var servesNothing = !isServed[true].Any() && !view.Services.All.Any(service => NetworkRules.HasIngressPort(service.Spec));
        var servedPorts = isServed[true].SelectMany(one => one.Ports).ToHashSet();
        List<UnservedPorts> unserved = [];
        foreach (var one in isServed[false])
        {
            var name = one.Service.Spec.Annotations.Name;
            var (cause, remedy) = one.NodeIds.Any(id => view.Nodes.Get(id) is { } node && FloatingPlanner.MayHold(view, node, address))
                ? ($"its holder {Wording.Name(holder)} runs no task of {name}", $"run {name} on {Wording.Name(holder)} too")
                : ($"no node that runs {name} can hold it",
                    $"run {name} on a node that is in the address's subnet and meets {KnownLabels.FloatingConstraint}");
            unserved.Add(new UnservedPorts(
                one.Service.Id,
                $"{address} does not lead to the host-mode port {string.Join(" or ", one.Ports)} of {name}, because {cause}",
                $"{remedy}, or publish the port through the routing mesh",
                IsTrouble: servesNothing || (one.IsProxy && !servedPorts.Overlaps(one.Ports))));
        }

        return unserved;
    }
}
