using SwarmNet.Agent.Network.Policy;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Policy;

/// <summary>A one-off job may connect wherever its service may.</summary>
internal static class OneOffClients
{
    /// <summary>The names of the one-off jobs, by the name of their service. A job of another stack counts for nothing.</summary>
    public static ILookup<string, string> ByService(StoreView view) => (
        from job in view.Services.All
        let owner = KnownLabels.OneOffOf.TextIn(job.Spec.Annotations.Labels) is { } name ? view.Services.FindByName(name) : null
        where owner is not null && ServicePolicies.StackOf(owner.Spec.Annotations) == ServicePolicies.StackOf(job.Spec.Annotations)
        orderby job.Id
        select (Owner: owner.Spec.Annotations.Name, job.Spec.Annotations.Name)).ToLookup(pair => pair.Owner, pair => pair.Name);

    /// <summary>A list of clients in which each service is followed by its one-off jobs.</summary>
    public static string WithOneOffs(string clients, ILookup<string, string> oneOffs)
    {
        if (oneOffs.Count == 0 || clients.Length == 0)
        {
            return clients;
        }

        var wider = PolicyText.Format([.. PolicyText.ParseOrNone(KnownLabels.AcceptFrom, clients)
            .SelectMany(entry => oneOffs[entry.Peer].Select(job => entry with { Peer = job }).Prepend(entry))]);

        // A node would read a list that has become too long as "none".
        return PolicyText.ParseOrNone(KnownLabels.AcceptFrom, wider).Count > 0 ? wider : clients;
    }
}
