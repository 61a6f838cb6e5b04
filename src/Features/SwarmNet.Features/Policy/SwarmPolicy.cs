using SwarmNet.Agent.Network.Policy;
using SwarmNet.Overlay.Policy;
using static SwarmNet.Features.Policy.ServicePolicies;

namespace SwarmNet.Features.Policy;

/// <summary>The policy of a swarm at one moment. It is made in one pass over the tasks, and serves all nodes. Immutable.</summary>
internal sealed class SwarmPolicy
{
    // As many as a resolver reads from resolv.conf.
    private const int MaxNameServers = 3;

    // By the service's id. A task's copy may be older than the last change of its service's rules.
    private readonly Dictionary<string, Annotations> _labels = [];

    private readonly ILookup<string, string> _oneOffs = Array.Empty<string>().ToLookup(name => name);

    private SwarmPolicy()
    {
    }

    /// <param name="view">The store.</param>
    /// <param name="previous">Its parts are used again where nothing has changed, so that streams compare references.</param>
    public SwarmPolicy(StoreView view, SwarmPolicy previous)
    {
        (Index, _oneOffs) = (view.Index, OneOffClients.ByService(view));
        List<Member> members = [.. MembersOf(view, previous)];
        List<Annotations> removed = [.. members.Where(member => view.Services.Get(member.Id) is null).Select(member => member.Labels)];
        members.ForEach(member => _labels[member.Id] = member.Labels);
        foreach (var network in view.PolicyHolders.Select(view.Networks.Get).OfType<Network>())
        {
            Mark(network, IsolationOf(network));
            Networks[network.Id].AcceptFrom = ClientsOf(view, network, removed) is { Count: > 0 } clients
                ? OneOffClients.WithOneOffs(PolicyText.Format(clients), _oneOffs)
                : "";
        }

        members.ForEach(member => member.Networks.ForEach(network => Mark(network, DefaultOn(member.Labels, network, member.Networks))));
        foreach (var member in members.Where(member => HasRules(member.Labels) || LimitOf(view, member.Labels) is not null
            || member.Networks.Exists(network => Networks.ContainsKey(network.Id))))
        {
            Add(view, member, removed);
        }

        foreach (var (id, part) in Networks.ToList())
        {
            Networks[id] = previous.Networks.TryGetValue(id, out var old) && part.IsSameAs(old) ? old : part;
        }
    }

    public static SwarmPolicy Empty { get; } = new();

    /// <summary>That of its view.</summary>
    public ulong Index { get; }

    /// <summary>By id: the isolated networks, and those with a service that limits its clients.</summary>
    public Dictionary<string, PolicyPart> Networks { get; } = [];

    /// <summary>By name: the services that have rules or are on those networks.</summary>
    public Dictionary<string, ServicePolicy> Services { get; } = [];

    /// <summary>Whether a task has its addresses, and may run.</summary>
    public static bool IsLive(SwarmTask task) => task is { ServiceId.Length: > 0, Status.State: >= TaskState.Assigned and <= TaskState.Running };

    /// <summary>Removed services come last. Their tasks keep their name while they stop.</summary>
    private static IEnumerable<Member> MembersOf(StoreView view, SwarmPolicy previous) =>
        from id in view.Services.All.Select(service => service.Id).Concat(view.RemovedServices())
        let service = view.Services.Get(id)
        let tasks = view.TasksOfService(id).Where(IsLive).ToList()
        let labels = service?.Spec.Annotations
            ?? (tasks is [var task, ..] ? previous._labels.GetValueOrDefault(id) ?? task.ServiceAnnotations : null)
        where labels is not null
        let networks = tasks.SelectMany(task => NetworksOf(view, task)).Concat(service is null ? [] : NetworksOf(view, service.Spec))
        select new Member(id, labels, service?.Endpoint, tasks, [.. networks.DistinctBy(network => network.Id)]);

    private void Mark(Network network, PolicyMode mode)
    {
        if (mode != PolicyMode.Allow)
        {
            var part = Networks[network.Id] = Networks.GetValueOrDefault(network.Id) ?? new() { Isolation = (Isolation)IsolationOf(network) };
            part.Denies |= mode == PolicyMode.Deny;
        }
    }

    private void Add(StoreView view, Member member, List<Annotations> removed)
    {
        // During an update, old tasks serve the ports of their own specification.
        var ports = member.Tasks.Select(task => task.Endpoint).Append(member.Endpoint).SelectMany(endpoint => endpoint?.Ports ?? []).Distinct();
        var name = member.Labels.Name;
        if (!Services.TryGetValue(name, out var policy))
        {
            policy = Services[name] = Describe(view, member.Id, member.Labels, member.Networks, ports, removed);
            policy.AcceptFrom = OneOffClients.WithOneOffs(policy.AcceptFrom, _oneOffs);
            var withoutResolver = member.Tasks.FindAll(task => task.Networks.Count == 0);
            policy.AsksNameServers = withoutResolver.Count > 0;
            policy.NameServers.Add(withoutResolver
                .SelectMany(task => task.Spec?.Container?.DnsConfig?.Nameservers.Take(MaxNameServers) ?? []).Distinct()
                .Order(StringComparer.Ordinal));
        }

        // Egress is decided only at its source, so it must not take room on other nodes.
        var forNeighbours = new ServicePolicy(policy) { EgressTo = "", EgressLimit = "", AsksNameServers = false };
        forNeighbours.NameServers.Clear();
        foreach (var part in member.Networks.Select(network => Networks.GetValueOrDefault(network.Id)).OfType<PolicyPart>())
        {
            part.Services[name] = forNeighbours;
        }

        foreach (var attachment in member.Tasks.SelectMany(task => task.Networks))
        {
            foreach (var address in attachment.Addresses)
            {
                Networks.GetValueOrDefault(attachment.Network.Id)?.Peers.TryAdd(address.Split('/')[0], name);
            }
        }

        // The client's node answers a ping of a VIP, so it must know whose rules apply.
        foreach (var vip in member.Endpoint?.VirtualIps.Where(vip => vip.Addr.Length > 0) ?? [])
        {
            Networks.GetValueOrDefault(vip.NetworkId)?.Peers.TryAdd(vip.Addr.Split('/')[0], name);
        }
    }

    private sealed record Member(string Id, Annotations Labels, Endpoint? Endpoint, List<SwarmTask> Tasks, List<Network> Networks);
}
