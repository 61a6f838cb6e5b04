using Google.Protobuf;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Planning;
using SwarmNet.Features.PortScopes;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Files;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Plans;

/// <summary>Makes the calls of one request for a plan on a draft of the swarm, and notes what each came to.</summary>
internal sealed class Planner(SwarmDraft draft, ApiRequest request, NetworkRoutes networks, ServiceRoutes services)
{
    /// <summary>Most objects in one request.</summary>
    public const int MaxObjects = 2000;

    private readonly List<PlanStep> steps = [];
    private readonly HashSet<(string Kind, string Name)> named = [];
    private readonly OrderedDictionary<string, PlanStep> changedServices = [];

    // As they were before the draft's allocator wrote to them.
    private readonly Manager.Store.StoreView original = draft.View;

    public async Task<List<PlanStep>> PlanAsync(GoObject body)
    {
        var removals = body.Strings("RemoveServices");
        var (nets, specs) = (body.Objects("Networks", "NetworkCreateRequest"), body.Objects("Services", "ServiceSpec"));
        var (secrets, configs) = (body.Objects("Secrets", "SecretSpec"), body.Objects("Configs", "ConfigSpec"));
        if (removals.Count + nets.Count + secrets.Count + configs.Count + specs.Count is > MaxObjects and var count)
        {
            throw new ApiException(400, $"a plan takes at most {MaxObjects} objects, and this one has {count}: divide it");
        }

        foreach (var name in removals.Distinct())
        {
            await TryAsync("service", name, RemoveAsync);
        }

        // A service may be removed and made anew.
        named.Clear();
        foreach (var network in nets)
        {
            await TryAsync("network", network.String("Name"), step => NetworkAsync(step, network), name => new Network { Id = draft.NewId(), Spec = new() { Annotations = name } });
        }

        List<string> keep = [.. specs.Select(spec => FindService(spec.String("Name"))?.Id).OfType<string>()];
        foreach (var secret in secrets)
        {
            await TryAsync(
                "secret", secret.String("Name"), step => FileAsync(step, new(new Secret { Spec = SecretJson.ReadSecret(secret) }), keep),
                name => new Secret { Id = draft.NewId(), Spec = new() { Annotations = name } });
        }

        foreach (var config in configs)
        {
            await TryAsync(
                "config", config.String("Name"), step => FileAsync(step, new(new Config { Spec = SecretJson.ReadConfig(config) }), keep),
                name => new Config { Id = draft.NewId(), Spec = new() { Annotations = name } });
        }

        foreach (var spec in specs)
        {
            await TryAsync("service", spec.String("Name"), step => ServiceAsync(step, spec));
        }

        foreach (var (id, tasks) in await draft.ForecastAsync(changedServices.Keys, request.Aborted))
        {
            var step = changedServices[id];
            (step.Tasks, step.Changes) = (tasks, step.Changes.ConvertAll(change => change with { Restarts = Restarts(change.Field, tasks) }));
        }

        return steps;
    }

    private static bool Restarts(string field, TaskForecast tasks) => tasks.Replace.Count > 0 && field.Split('.', 3) switch
    {
        ["TaskTemplate", "Placement", ..] => tasks.IsMisplaced,
        ["TaskTemplate" or "EndpointSpec", ..] => true,
        _ => false,
    };

    /// <summary>Adds a step. What is refused gets a stand-in, so that its users are not refused for the same reason.</summary>
    private async Task TryAsync(string kind, string name, Func<PlanStep, Task> call, Func<Annotations, IMessage>? standIn = null)
    {
        var step = new PlanStep(kind, name);
        steps.Add(step);
        try
        {
            await (named.Add((kind, name)) ? call(step) : throw new ApiException(400, $"{kind} {name} is given more than once: give each name once"));
        }
        catch (Exception refusal) when (refusal is ControlException or ApiException or ConversionException or GoJsonException)
        {
            step.Error = draft.WithoutDraftIds(refusal.Message);
            if (standIn is not null)
            {
                await draft.AssumeAsync(standIn(new Annotations { Name = name }), request.Aborted);
            }
        }
    }

    private Service? FindService(string name) =>
        draft.View.Services.FindByName(name) is { } found && found.Spec.Annotations.Name == name ? original.Services.Get(found.Id) : null;

    private async Task RemoveAsync(PlanStep step)
    {
        step.Action = "remove";
        var service = FindService(step.Name) ?? throw new ApiException(404, $"service {step.Name} not found");
        (step.Id, step.Version) = (service.Id, service.Meta.Version.Index);
        await draft.Control.RemoveServiceAsync(service.Id, request.Aborted);
        changedServices[service.Id] = step;
    }

    private async Task NetworkAsync(PlanStep step, GoObject body)
    {
        if (original.Networks.FindByName(step.Name) is { } existing && existing.Spec.Annotations.Name == step.Name)
        {
            (step.Id, step.Version, step.Action) = (existing.Id, existing.Meta?.Version?.Index ?? 0, "none");
            step.Warnings.AddRange(SpecDifference.Of(existing, NetworkJson.Read(body)).Select(change =>
                $"{change.Field} stays {Shown(change.From)}, not {Shown(change.To)}: a network changes only by being removed and made anew"));
            return;
        }

        var spec = networks.ReadSwarmNetwork(body, () => draft.View)
            ?? throw new ApiException(403, $"network {step.Name} would be on one host only, where services cannot use it: give it the driver overlay, or the scope swarm");
        var network = await draft.Control.CreateNetworkAsync(spec, request.Aborted);
        await draft.SettleAsync(request.Aborted);
        if (draft.View.Networks.Get(network.Id)!.DriverState is null)
        {
            step.Warnings.Add("no subnet or VXLAN id is free for it, so its tasks would wait: give it others, or remove a network");
        }

        static string Shown(string? value) => value is null ? "unset" : $"\"{value}\"";
    }

    private async Task FileAsync(PlanStep step, StoredFile wanted, List<string> keep)
    {
        if (wanted.FindByName(original, step.Name) is not { } existing || existing.Annotations.Name != step.Name)
        {
            await draft.Control.CreateFileAsync(wanted, request.Aborted);
            return;
        }

        (step.Id, step.Version, step.Action) = (existing.Id, existing.Index, "update");
        var file = await draft.Control.UpdateFileAsync(existing.Id, existing.Index, wanted, keep, request.Aborted);
        step.Changes = SpecDifference.Of(existing, file, restarts: draft.View.Services.All.Any(service => service.JobStatus is null && file.IsNamedBy(service.Spec.Task)));
        step.Action = step.Changes.Count > 0 ? "update" : "none";
        step.Moves.AddRange(SecretRoutes.Moves(draft.View, file));
    }

    private async Task ServiceAsync(PlanStep step, GoObject body)
    {
        var existing = FindService(step.Name);
        if (existing is not null)
        {
            (step.Id, step.Version, step.Action) = (existing.Id, existing.Meta.Version.Index, "update");
        }

        var spec = ServiceRoutes.ReadSpec(request, body);
        step.Warnings.AddRange(ServiceWarnings.Of(spec));
        Resolve(spec);
        if (existing is null)
        {
            changedServices[(await draft.Control.CreateServiceAsync(spec, request.Aborted)).Id] = step;
        }
        else
        {
            await UpdateAsync(step, existing, spec);
        }

        if (draft.View.Services.FindByName(step.Name) is { } planned)
        {
            step.Warnings.AddRange(PortScopesFeature.WithoutAddress(draft.View, planned).Select(note => $"{note.Subject} is {note.Text}"));
        }

        await draft.SettleAsync(request.Aborted);
    }

    private async Task UpdateAsync(PlanStep step, Service existing, ServiceSpec spec)
    {
        step.Changes = SpecDifference.Of(draft.View, existing.Spec, spec);
        if (step.Changes.Count == 0)
        {
            step.Action = "none";
            if (existing.UpdateStatus is { State: UpdateStatus.Types.UpdateState.UpdatePaused or UpdateStatus.Types.UpdateState.UpdateRollbackPaused } paused)
            {
                step.Warnings.Add($"{paused.Message}: 'swarm service update {step.Name}' goes on with it");
            }

            return;
        }

        spec.Task.Container.PullOptions = existing.Spec.Task?.Container?.PullOptions;
        var updated = await draft.Control.UpdateServiceAsync(existing.Id, step.Version, spec, RollbackMode.None, request.Aborted);
        changedServices[existing.Id] = step;
        if (updated.JobStatus is { } job && !job.Equals(existing.JobStatus) && updated.Runs is not { Running: null } && ServiceTaskCounts.Of(draft.View, updated).Standby != "stopped")
        {
            step.Warnings.Add("the job runs again");
        }
    }

    /// <summary>Names become ids; all that is missing is told at once.</summary>
    private void Resolve(ServiceSpec spec)
    {
        var view = draft.View;
        List<string> missing = [];
        foreach (var network in spec.Task.Networks.Concat(spec.Networks))
        {
            try
            {
                network.Target = services.NetworkId(view, network.Target);
            }
            catch (ApiException refusal)
            {
                missing.Add(refusal.Status == 404 ? $"{refusal.Message}: make it with 'swarm network create --driver overlay {network.Target}'" : refusal.Message);
            }
        }

        foreach (var secret in spec.Task.Container.Secrets.Where(secret => secret.SecretId.Length == 0))
        {
            secret.SecretId = view.Secrets.FindByName(secret.SecretName)?.Id ?? Miss("secret", secret.SecretName);
        }

        foreach (var config in spec.Task.Container.Configs.Where(config => config.ConfigId.Length == 0))
        {
            config.ConfigId = view.Configs.FindByName(config.ConfigName)?.Id ?? Miss("config", config.ConfigName);
        }

        if (missing.Count > 0)
        {
            throw new ApiException(404, string.Join("; ", missing.Distinct()));
        }

        string Miss(string kind, string name)
        {
            missing.Add($"{kind} not found: {name}: make it with 'swarm {kind} create {name} FILE'");
            return "";
        }
    }
}
