namespace SwarmNet.Features.Planning;

/// <summary>The names that services of several projects have on one network. Only those projects resolve them reliably. Pure.</summary>
internal static class AmbiguousNames
{
    private const int MaxWarnings = 8;

    /// <summary>For a service of <c>swarm up</c>: the ambiguous names that it has, or that it would resolve as a third party.</summary>
    public static IEnumerable<string> Warnings(StoreView view, ServiceSpec spec)
    {
        if (ServiceStates.ProjectOf(spec.Annotations) is not { } project)
        {
            return [];
        }

        var networks = NetworkRules.Attachments(spec).Select(end => view.Networks.Get(end.Target)).OfType<Network>().ToList();
        var warnings =
            from network in networks
            from name in view.ServiceNames.On(network.Id).Where(name => name.Value > 1).Select(name => name.Key)
            let holders = HoldersOf(view, network, name)
            where holders.DistinctBy(StackOf).Count() > 1 && (Has(spec, network, name) || !IsOwn(name))
            let services = Wording.List(holders.Select(holder => holder.Annotations.Name).Order(StringComparer.Ordinal))
            select $"{Wording.Plain(name)} is a name of {services} on network {network.Spec.Annotations.Name}. A project of swarm up "
                + "reaches its own, but other clients reach any of them: let those use the service's full name";
        return warnings.Take(MaxWarnings);

        bool IsOwn(string name) => networks.SelectMany(network => HoldersOf(view, network, name)).Any(holder => StackOf(holder) == project);
    }

    private static List<ServiceSpec> HoldersOf(StoreView view, Network network, string name) =>
        [.. view.Services.All.Select(service => service.Spec).Where(spec => Has(spec, network, name))];

    private static bool Has(ServiceSpec spec, Network network, string name) => NetworkRules.Attachments(spec)
        .Any(end => end.Target == network.Id && (spec.Annotations.Name == name || end.Aliases.Contains(name)));

    private static string? StackOf(ServiceSpec spec) => spec.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel);
}
