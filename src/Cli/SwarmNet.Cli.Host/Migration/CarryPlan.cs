using SwarmNet.Cli.Specs;
using SwarmNet.Daemon;

namespace SwarmNet.Cli.Migration;

/// <summary>Decides which of Docker's standalone containers are carried, and in which order they start. It changes nothing.</summary>
internal sealed class CarryPlan
{
    public required List<ContainerDetails> DockerContainers { get; init; }

    public required List<EngineNetwork> DockerNetworks { get; init; }

    public required List<ContainerDetails> OwnContainers { get; init; }

    public required List<EngineNetwork> OwnNetworks { get; init; }

    /// <summary>Asks Docker for the details of one of its containers.</summary>
    public required Func<ContainerDetails, SourceContainer> Examine { get; init; }

    /// <summary>The <see cref="WrittenFiles"/> of one of <see cref="OwnContainers"/>.</summary>
    public required Func<ContainerDetails, List<string>> WrittenHere { get; init; }

    /// <inheritdoc cref="DockerBridges.FindCollision"/>
    public required Func<EngineNetwork, string?> FindCollision { get; init; }

    /// <summary>The settings that the daemon will have.</summary>
    public required DaemonOptions Options { get; init; }

    public List<CarriedContainer> Decide(Findings findings)
    {
        var running = DockerContainers.Where(one => one.State.Running && ContainerCheck.TaskOf(one).Length == 0)
            .OrderBy(ContainerCheck.NameOf, StringComparer.Ordinal).ToList();
        SortedDictionary<string, string> refused = new(StringComparer.Ordinal);
        List<Candidate> candidates = [];
        foreach (var container in running)
        {
            var candidate = RefusalOfState(container) is null ? Prepare(Examine(container)) : null;
            if ((candidate is null ? RefusalOfState(container) : Refusal(candidate)) is { } reason)
            {
                refused[ContainerCheck.NameOf(container)] = reason;
            }
            else
            {
                candidates.Add(candidate!);
            }
        }

        RefuseDependants(candidates, refused);
        findings.Losses.AddRange(refused.Select(one => $"The standalone container {one.Key} stops and stays down: {one.Value}."));
        candidates.ForEach(candidate => Report(candidate, findings));
        return InStartOrder(candidates).ConvertAll(candidate => candidate.Carried);
    }

    private static string? RefusalOfState(ContainerDetails container) =>
        container.HostConfig.RestartPolicy.Name is "" or "no" ? "it has no restart policy"
        : container.State.Paused ? "it is paused. Unpause it"
        : null;

    private static void RefuseDependants(List<Candidate> candidates, SortedDictionary<string, string> refused)
    {
        while (candidates.Find(candidate => MissingOwner(candidate) is not null) is { } dependant)
        {
            refused[dependant.Name] = $"it depends on the container {MissingOwner(dependant)}, which is not carried";
            candidates.Remove(dependant);
        }

        string? MissingOwner(Candidate candidate) =>
            candidate.Request.Owners.FirstOrDefault(owner => !candidates.Exists(other => other.Name == owner));
    }

    /// <summary>Owners come first, and so do chosen addresses, which another container could otherwise be assigned.</summary>
    private static List<Candidate> InStartOrder(List<Candidate> candidates)
    {
        List<Candidate> ordered = [];
        HashSet<string> visited = [];
        foreach (var candidate in candidates.OrderByDescending(candidate => candidate.Request.HasChosenAddress))
        {
            Add(candidate);
        }

        return ordered;

        void Add(Candidate candidate)
        {
            if (visited.Add(candidate.Name))
            {
                candidates.FindAll(other => candidate.Request.Owners.Contains(other.Name)).ForEach(Add);
                ordered.Add(candidate);
            }
        }
    }

    /// <summary>An empty network if Docker does not list it.</summary>
    private EngineNetwork NetworkOf(string name) =>
        DockerNetworks.Find(network => network.Name == name) ?? Json.Absent.Read<EngineNetwork>();

    private ContainerDetails? NamesakeOf(string name) => OwnContainers.Find(own => own.Name.TrimStart('/') == name);

    private Candidate Prepare(SourceContainer source)
    {
        var (container, request) = (source.Inspected, new ContainerRequest(source, DockerContainers));
        var name = ContainerCheck.NameOf(container);
        var earlierCopy = NamesakeOf(name) is { State.Running: false } own && CarriedContainer.OriginOf(own).Length > 0 ? own : null;
        return new Candidate(source, request, new CarriedContainer(
            name,
            container.Id,
            container.Image,
            request.Build(),
            [.. request.Networks.Select(NetworkOf).Where(NetworkRequest.IsLocal).Select(NetworkRequest.Of)],
            [.. request.Networks.Select(NetworkOf).Where(DockerBridges.Has).Select(DockerBridges.NameOf)],
            MustRun: !container.State.Restarting,
            Replaces: earlierCopy?.Id));
    }

    private string? Refusal(Candidate candidate)
    {
        var (name, request) = (candidate.Name, candidate.Request);
        if (NamesakeOf(name) is not null && candidate.Carried.Replaces is null)
        {
            return "SwarmNet has a container of that name. Rename or remove that one";
        }

        foreach (var network in request.Networks)
        {
            if (NetworkRequest.Refusal(NetworkOf(network), OwnNetworks, FindCollision) is { } reason)
            {
                return $"its network {network} cannot be carried: {reason}";
            }
        }

        return candidate.Source.Image is null ? "Docker no longer has its image"
            : request.IgnoredSetting is { } setting ? $"{setting} is not supported by this engine"
            : new EngineRehearsal(Options).RefusalOfContainer(
                name, candidate.Carried.Request, request.Networks.Where(network => !NetworkRequest.IsLocal(NetworkOf(network))));
    }

    private void Report(Candidate candidate, Findings findings)
    {
        var name = candidate.Name;
        findings.Effects.Add($"The standalone container {name} restarts here, with its networks and volumes.");
        if (candidate.Source.Written is { Count: > 0 } written)
        {
            findings.Losses.Add(
                $"The standalone container {name} starts without its changes outside volumes: {WrittenFiles.Describe(written)}.");
        }

        if (candidate.Carried.Replaces is not null && WrittenHere(NamesakeOf(name)!) is { Count: > 0 } earlier)
        {
            findings.Losses.Add($"The earlier copy of {name} is removed, with its changes outside volumes: "
                + $"{WrittenFiles.Describe(earlier)}. To keep it, rename it.");
        }

        if (!candidate.Carried.MustRun)
        {
            findings.Warnings.Add($"The standalone container {name} keeps restarting, so the migration does not wait until it runs.");
        }
    }

    private sealed record Candidate(SourceContainer Source, ContainerRequest Request, CarriedContainer Carried)
    {
        public string Name => Carried.Name;
    }
}
