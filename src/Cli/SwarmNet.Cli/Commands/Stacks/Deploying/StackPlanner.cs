using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Features.Policy;
using SwarmNet.Compose;
using SwarmNet.Features.Planning;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>The step "plan": adds to the files' stack what the running one has and files do not say, and asks the leader.</summary>
internal sealed class StackPlanner
{
    /// <summary>What the files said of a service's replicas when it was last deployed. Another number was set by hand.</summary>
    public const string ReplicasLabel = "swarmnet.stack.replicas";

    private readonly Invocation _invocation;
    private readonly StackRequest _request;
    private readonly UniqueNotes _notes;
    private readonly StackImagePins _images;
    private readonly KeptStops _stops;

    public StackPlanner(Invocation invocation, StackRequest request)
    {
        (_invocation, _request) = (invocation, request);
        _notes = new(invocation.Error);
        _images = new(invocation, request, _notes);
        _stops = new(invocation.Context);
    }

    private EngineClient Client => _invocation.Context.Client;

    /// <summary>Planning writes what the running stack has into the specifications, and a later plan must start from the files.</summary>
    public static StackSpec Copy(StackSpec files) => files with
    {
        Services = Copy(files.Services, EngineJson.Default.ServiceSpec),
        Networks = Copy(files.Networks, EngineJson.Default.NetworksCreateParameters),
    };

    public static string? Label(ServiceSpec? service, string name) =>
        service?.Labels?.TryGetValue(name, out var value) == true ? value : null;

    /// <summary>Only the leader knows which services change, and some choices depend on that. So its answer may revise the draft.</summary>
    public StackPlan Plan(StackSpec files)
    {
        var draft = Draft(files);
        var plan = Ask(draft);

        // A service that had finished runs again if its container changes.
        if (_stops.Release(plan, draft.Stack.Services))
        {
            draft = Draft(files);
            plan = Ask(draft);
        }

        plan = PinRestarted(draft, plan);

        // A service with "restart: true" in depends_on restarts with its dependency.
        if (_request.Project?.RestartDependants(plan) == true)
        {
            draft = Draft(files);
            plan = PinRestarted(draft, Ask(draft));
        }

        return plan;
    }

    /// <summary>The leader's answer for the files, without the revisions of <see cref="Plan"/>.</summary>
    public StackPlan Compare(StackSpec files) => Ask(Draft(files));

    private static List<T> Copy<T>(IEnumerable<T> specs, JsonTypeInfo<T> type) =>
        [.. specs.Select(spec => JsonSerializer.SerializeToNode(spec, type).Deserialize(type)!)];

    /// <summary>A service that still runs a bare tag is pinned once its tasks are replaced anyway. That changes the draft.</summary>
    private StackPlan PinRestarted(StackDraft draft, StackPlan plan) => _images.PinRestarted(plan) ? Ask(draft) : plan;

    private StackDraft Draft(StackSpec files)
    {
        var stack = Copy(files);
        var all = Client.GetAll<EngineService>("/services").ToDictionary(service => service.Name, service => service.Spec!);
        bool IsOwn(ServiceSpec spec) => spec.Labels.ValueOf(StackLabels.Namespace) == stack.Name;
        var protections = new KeptProtections(_notes.Write);
        var networks = stack.Networks.Count == 0 ? [] : Client.GetAll<NetworkResponse>("/networks");
        foreach (var network in stack.Networks)
        {
            var running = networks.Find(one => one.Name == network.Name && one.Scope == "swarm");
            protections.Apply(network, running is null ? null : running.Labels ?? new Dictionary<string, string>());
        }

        StagingNames.Apply(Client, stack, networks);
        var own = all.Where(service => IsOwn(service.Value)).ToDictionary();
        foreach (var service in stack.Services)
        {
            if (all.Remove(service.Name!) && !own.ContainsKey(service.Name!))
            {
                throw new CliException(
                    $"service {service.Name} exists and is not of the stack {stack.Name}: remove it, or choose another name");
            }

            _images.Pin(service, own.GetValueOrDefault(service.Name!));
            StackBuilds.KeepSource(service, own.GetValueOrDefault(service.Name!));
        }

        if (_request.Project is null && own.Values.Any(SpecParts.IsOfUp))
        {
            _notes.Write(
                $"warning: swarm up has deployed {stack.Name}, and this command neither sends its files nor keeps its data on one node");
        }

        var delivery = _request.Project?.Draft(stack, _notes.Write);
        foreach (var service in stack.Services)
        {
            var running = own.GetValueOrDefault(service.Name!);
            service.TaskTemplate!.ForceUpdate = running?.TaskTemplate?.ForceUpdate ?? 0;
            KeepScale(service, running);
            protections.Apply(service, running);
            _stops.Apply(stack.Name, service, _request.StartsStopped ? null : running, _request.ResetScale, _notes.Write);
        }

        _request.Project?.Amend(stack);
        List<string> orphans = [.. all.Where(service => IsOwn(service.Value) && !SpecParts.IsOneOff(service.Value))
            .Select(service => service.Key).Except(_request.Declared).Order(StringComparer.Ordinal)];
        return new(stack, Removals(stack, own, orphans), delivery);
    }

    private StackPlan Ask(StackDraft draft)
    {
        var stack = draft.Stack;
        var body = new PlanRequest
        {
            Networks = SpecParts.Elements(stack.Networks, EngineJson.Default.NetworksCreateParameters),
            Secrets = SpecParts.Elements(stack.Secrets, EngineJson.Default.SwarmSecretSpec),
            Configs = SpecParts.Elements(stack.Configs, EngineJson.Default.SwarmConfigSpec),
            Services = SpecParts.Elements(stack.Services, EngineJson.Default.ServiceSpec),
            RemoveServices = draft.Removals,
            AcceptMixedVolumesOf = MixedVolumeChoice.IsGiven(_invocation) ? stack.Name : null,
            RecreateNetworks = _request.Project is { RecreatesNetworks: true },
        };
        return StackPlan.Ask(_invocation.Context, stack.Name, body) with { Delivery = draft.Delivery };
    }

    /// <summary>The orphans if they are pruned, and the services of a project that hand a port over to another.</summary>
    private List<string> Removals(StackSpec stack, Dictionary<string, ServiceSpec> own, List<string> orphans)
    {
        if (orphans.Count > 0 && !_request.Prune && _request.PruneFlag is { } flag)
        {
            _notes.Write($"Keeping {string.Join(", ", orphans)}, which the files do not have ({flag} removes)");
        }

        var donors = _request.Project?.PortDonors(stack, own, keptOrphans: _request.Prune ? [] : orphans) ?? [];
        return _request.Prune ? [.. orphans, .. donors] : [.. donors];
    }

    /// <summary>Whoever changed the number last wins: the files when theirs is new, else the operator.</summary>
    private void KeepScale(ServiceSpec service, ServiceSpec? running)
    {
        if (service.Mode!.Replicated is not { } mode)
        {
            return;
        }

        var before = running is null ? "1" : Label(running, ReplicasLabel);
        var stated = mode.Replicas is { } replicas ? $"{replicas}" : before;
        if (stated is not null)
        {
            service.Labels![ReplicasLabel] = stated;
        }

        mode.Replicas ??= 1;
        if (!_request.ResetScale && stated == before && running?.Mode?.Replicated?.Replicas is { } current && current != mode.Replicas)
        {
            _notes.Write($"Keeping {service.Name} scaled to {current} (--reset-scale goes back to {mode.Replicas})");
            mode.Replicas = current;
        }
    }

    /// <summary>What the leader is asked about.</summary>
    private sealed record StackDraft(StackSpec Stack, List<string> Removals, IDelivery? Delivery);
}
