using SwarmNet.Protocol.Templates;

namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>What a name should resolve to in the tasks of one service, by the store; and why not. What the resolvers do answer is for the doctor to compare.</summary>
internal sealed class NameReasons(StoreView view, Service from, string asked)
{
    private const string Tasks = "tasks.";

    // Without the labels of an SRV question (RFC 2782).
    private readonly string _name = string.Join('.', asked.TrimEnd('.').Split('.').SkipWhile(label => label.StartsWith('_')));
    private readonly string _client = from.Spec.Annotations.Name;
    private readonly List<Network> _networks = NetworksOf(view, from);

    public Explanation Explain()
    {
        if (from.Spec.Task.Container?.Hosts.Select(line => line.Split(' ')).FirstOrDefault(words => words.Skip(1).Any(word => Same(word, _name))) is { } host)
        {
            return Page($"resolves to {host[0]}", [new(asked, $"is in /etc/hosts of {_client} (--host), which comes before DNS") { IsNote = true }]);
        }

        var matches = view.Services.All.SelectMany(MatchesOf).ToList();
        var reached = matches.FindAll(match => _networks.Exists(network => network.Id == match.Network.Id));
        if (reached.Count > 0)
        {
            var project = ServiceStates.ProjectOf(from.Spec.Annotations);
            var own = reached.FindAll(match => project is not null && ServiceStates.ProjectOf(match.Service.Spec.Annotations) == project);
            return Reached(own.Count > 0 ? own : reached);
        }

        var meant = matches.Select(match => match.Service).Concat(view.Services.All.Where(service => MayMean(service.Spec.Annotations.Name))).DistinctBy(service => service.Id).ToList();
        return meant.Count > 0 ? Page("does not resolve", meant.Select(service => Unreached(service, matches.Find(match => match.Service.Id == service.Id)))) : Unknown();
    }

    private Explanation Reached(List<Match> matches)
    {
        var live = matches.FindAll(match => match.Tasks.Count > 0);
        if (live.Count == 0)
        {
            return Page("does not resolve", matches.DistinctBy(match => match.Service.Id).Select(match => new Reason(
                NameOf(match.Service),
                $"has no task that is running and healthy on {NameOf(match.Network)}, and DNS returns only such tasks",
                match.Service.Spec.Replicated is { Replicas: 0 } ? $"`swarm service scale {NameOf(match.Service)}=1`" : $"see `swarm why {NameOf(match.Service)}`")));
        }

        var reasons = live.ConvertAll(Answer);
        if (live.DistinctBy(match => match.Service.Id).Count() > 1)
        {
            reasons.Add(new(asked, $"is a name of several services: {Wording.List(live.Select(match => NameOf(match.Service)))}", "ask for the full name of the one that you mean"));
        }

        if (Running(from).Where(task => !live.Exists(match => IsOn(task, match.Network))).ToList() is { Count: > 0 } behind)
        {
            reasons.Add(new(Wording.List(behind.Select(task => Wording.Name(view, task))), $"is not on {NameOf(live[0].Network)} yet: an update has not replaced it", $"see `swarm why {_client}`"));
        }

        var clients = Running(from).Select(task => task.NodeId).ToHashSet();
        reasons.AddRange(new ProblemReasons(view).OfPaths(clients, live.Select(match => match.Service.Id)));
        var rules = live.SelectMany(match =>
            ExplainingFeature.Collect(view, feature => feature.ExplainPath(view, from, match.Service, match.Network)).Take(1)).ToList();
        return Page(
            rules.Count == live.Count && rules.TrueForAll(rule => !rule.IsNote) ? "resolves, but connections are denied" : "resolves",
            reasons.Concat(rules.DistinctBy(rule => (rule.Subject, rule.Text))));
    }

    private static Reason Answer(Match match)
    {
        var (service, network) = (NameOf(match.Service), NameOf(match.Network));
        if (NetworkRules.IsNodeLocal(match.Network))
        {
            return new(service,
                $"{network} is a {NetworkRules.DriverName(match.Network.Spec)} network, where service discovery does not work across nodes",
                "put both services on an overlay network too");
        }

        var vips = (match.Service.Endpoint?.VirtualIps ?? []).Where(vip => vip.NetworkId == match.Network.Id).Select(vip => vip.Addr).ToList();
        var own = Addresses(match.Tasks.SelectMany(task => task.Networks).Where(end => end.Network.Id == match.Network.Id).SelectMany(end => end.Addresses));
        var answer = match.IsOfTasks ? $"its tasks' own addresses: {own}"
            : vips.Count == 0 ? $"its tasks' own addresses (dnsrr), which go stale in clients that cache them: {own}"
            : $"the VIP {Addresses(vips)}, with {Wording.Count(match.Tasks.Count, "task")} behind it";
        return new(service, $"on {network} the answer is {answer}", "if a task gets another answer, run `swarm network doctor` on its node") { IsNote = true };

        static string Addresses(IEnumerable<string> cidrs) => Wording.List(cidrs.Select(cidr => cidr.Split('/')[0]));
    }

    private Reason Unreached(Service service, Match? match)
    {
        var (name, its) = (NameOf(service), NetworksOf(view, service));
        if (its.Find(_networks.Contains) is { } common)
        {
            var text = match is null ? $"is not called {_name} on {NameOf(common)}" : $"is called {_name} on {NameOf(match.Network)}, but not on {NameOf(common)}";
            return new(name, $"{text}, the network that it shares with {_client}", $"ask for {name}, or give it an alias there");
        }

        var remedy = NetworkRules.Attachments(from.Spec).Any(end => view.Networks.Get(end.Target) is { } network && NetworkRules.DriverName(network.Spec) == "host")
                ? $"{_client} is on the host's network, which has no service discovery: use a published port of {name}"
            : (match?.Network ?? its.FirstOrDefault()) is { } theirs ? Wording.Update(_client, $"--network-add {NameOf(theirs)}")
            : _networks.Count > 0 ? Wording.Update(name, $"--network-add {NameOf(_networks[0])}")
            : "`swarm network create -d overlay NAME`, then `swarm service update --network-add NAME SERVICE` for both";
        return new(name,
            $"shares no network with {_client}", match is null && !Same(name, _name) ? $"{remedy}, and ask for {name}" : remedy)
        { Lines = [On(_client, _networks), On(name, its)] };

        static string On(string who, List<Network> networks) => $"{who} is on {(networks.Count > 0 ? Wording.List(networks.Select(NameOf), 10) : "no network with service discovery")}";
    }

    private Explanation Unknown()
    {
        var near = Suggestion.For(_name, _networks.SelectMany(network => view.ServiceNames.On(network.Id).Keys).Concat(view.Services.All.Select(NameOf))).Trim();
        var servers = from.Spec.Task.Container?.DnsConfig?.Nameservers is { Count: > 0 } own ? Wording.List(own) : "the name servers of the task's node";
        var isOutside = _name.Contains('.', StringComparison.Ordinal) && !_name.StartsWith(Tasks, StringComparison.OrdinalIgnoreCase) && near.Length == 0;
        var remedy = near.Length > 0 ? near : "check the spelling against `swarm service ls`";
        var reason = _networks.Count > 0 && _networks.TrueForAll(network => network.Spec.Internal) && !NetworkRules.HasIngressPort(from.Spec)
            ? new Reason(asked,
                $"no service has this name, and the query is not forwarded: {_client} is on internal networks only", isOutside ? "add a network that is not --internal" : remedy)
            : new Reason(asked,
                $"no service has this name, so the query is forwarded to {servers}", isOutside ? "" : remedy)
            { IsNote = isOutside };
        var attachable = _networks.Where(network => network.Spec.Attachable).Select(NameOf).ToList();
        return Page(
            "is not the name of a service",
            [attachable.Count == 0 ? reason : reason with { Lines = [$"a standalone container on {Wording.List(attachable)} may have it: managers do not know their names"] }]);
    }

    private IEnumerable<Match> MatchesOf(Service service)
    {
        foreach (var network in NetworksOf(view, service))
        {
            var names = NetworkRules.Attachments(service.Spec).Where(end => end.Target == network.Id).SelectMany(end => end.Aliases).Prepend(NameOf(service)).ToList();
            var tasks = view.TasksOfService(service.Id).Where(task => IsOn(task, network) && IsReached(task, network)).ToList();
            var first = service.Spec.Replicated?.Replicas > 1 ? ReplicaNames.FirstAmong(names) : null;
            if (Is(first) && ServiceStates.ProjectOf(from.Spec.Annotations) == ServiceStates.ProjectOf(service.Spec.Annotations))
            {
                yield return new(service, network, Preferred(tasks.FindAll(task => task.Slot == 1)), IsOfTasks: true);
            }
            else if (names.Exists(name => Is(name) || Is(Tasks + name)))
            {
                var isOfTasks = !names.Exists(Is);
                yield return new(service, network, isOfTasks ? tasks.FindAll(ReplicaNames.Serves) : Preferred(tasks), isOfTasks);
            }
            else if (Preferred(tasks.FindAll(task => OwnNamesOf(task, names).Any(Is))) is var named
                && (named.Count > 0 || Is(service.Spec.Task.Container?.Hostname)))
            {
                yield return new(service, network, named, IsOfTasks: true);
            }

            bool Is(string? name) => name is { Length: > 0 } && (Same(_name, name) || Same(_name, $"{name}.{NameOf(network)}"));
        }
    }

    private string? HostnameOf(SwarmTask task)
    {
        try
        {
            var name = ReplicaNames.HostnameOf(task);
            return name.Contains('{', StringComparison.Ordinal) ? new TaskTemplate(task, view.Nodes.Get(task.NodeId)?.Description ?? new()).Expand(name) : name;
        }
        catch (TemplateException)
        {
            return null;
        }
    }

    private IEnumerable<string?> OwnNamesOf(SwarmTask task, List<string> aliases) =>
        [TaskTemplate.NameOf(task), HostnameOf(task), ShortId(task), .. ReplicaNames.SlotNamesOf(task, aliases)];

    private static bool IsReached(SwarmTask task, Network network)
    {
        var standsIn = task.Status.State == TaskState.Starting && ReplicaNames.IsReachedEarly(task)
            && ReplicaNames.IsOwnNetwork(task, network);
        return task.DesiredState <= TaskState.Complete && (ReplicaNames.Serves(task) || standsIn);
    }

    /// <summary>Tasks that are starting count only without a healthy one.</summary>
    private static List<SwarmTask> Preferred(List<SwarmTask> tasks) =>
        tasks.Exists(ReplicaNames.Serves) ? tasks.FindAll(ReplicaNames.Serves) : tasks;

    private static string? ShortId(SwarmTask task) => task.Status.Container?.ContainerId is { Length: >= 12 } id ? id[..12] : null;

    /// <summary>Its very name, or that without a stack's prefix.</summary>
    private bool MayMean(string service)
    {
        var name = _name.StartsWith(Tasks, StringComparison.OrdinalIgnoreCase) ? _name[Tasks.Length..] : _name;
        return Same(service, name) || service.EndsWith("_" + name, StringComparison.OrdinalIgnoreCase);
    }

    private IEnumerable<SwarmTask> Running(Service service) =>
        view.TasksOfService(service.Id).Where(task => task.DesiredState <= TaskState.Complete && ReplicaNames.Serves(task));

    private Explanation Page(string summary, IEnumerable<Reason> reasons) => new("name", from.Id, asked, $"from {_client} it {summary}", reasons);

    private static List<Network> NetworksOf(StoreView store, Service service) =>
        [.. NetworkRules.Attachments(service.Spec).Select(end => store.Networks.Get(end.Target)).OfType<Network>().Where(network => !NetworkRules.IsPredefined(network))];

    private static bool IsOn(SwarmTask task, Network network) => task.Networks.Any(end => end.Network.Id == network.Id);

    private static bool Same(string a, string b) => a.Equals(b, StringComparison.OrdinalIgnoreCase);

    private static string NameOf(Service service) => service.Spec.Annotations.Name;

    private static string NameOf(Network network) => network.Spec.Annotations.Name;

    /// <summary>A service that has the name on a network, with the tasks that stand behind it.</summary>
    private sealed record Match(Service Service, Network Network, List<SwarmTask> Tasks, bool IsOfTasks);
}
