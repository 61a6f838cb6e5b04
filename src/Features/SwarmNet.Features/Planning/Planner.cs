using Google.Protobuf;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Identities;
using SwarmNet.Features.Policy;
using SwarmNet.Features.PortScopes;
using SwarmNet.Features.Protections;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Files;

namespace SwarmNet.Features.Planning;

/// <summary>Makes the calls of one request for a plan on a draft of the swarm, and notes what each came to.</summary>
internal sealed class Planner<TBody>(SwarmDraft draft, IPlanFormat<TBody> format, CancellationToken cancellationToken)
{
    private readonly List<PlanStep> steps = [];
    private readonly HashSet<(string Kind, string Name)> named = [];
    private readonly OrderedDictionary<string, PlanStep> changedServices = [];
    private readonly Dictionary<string, RecreatedUser> recreated = [];

    // As they were before the draft's allocator wrote to them.
    private readonly StoreView original = draft.View;

    /// <summary>Whether the client has a stack's network created again if its options change.</summary>
    public bool RecreatesNetworks { get; init; }

    /// <summary>Whether the client stores each secret's value, also one that has been replaced.</summary>
    public bool RestoresSecrets { get; init; }

    public async Task<List<PlanStep>> PlanAsync(
        IEnumerable<string> removals,
        IEnumerable<TBody> networks,
        IEnumerable<TBody> secrets,
        IEnumerable<TBody> configs,
        IReadOnlyCollection<TBody> services)
    {
        foreach (var name in removals.Distinct())
        {
            await TryAsync("service", name, RemoveAsync);
        }

        // A service may be removed and made anew.
        named.Clear();
        HashSet<string> replaced = [.. removals, .. services.Select(format.NameOf)];
        foreach (var network in networks)
        {
            await TryAsync(
                "network", format.NameOf(network), step => NetworkAsync(step, network, replaced),
                name => new Network { Id = draft.NewId(), Spec = new() { Annotations = name } });
        }

        List<string> keep = [.. services.Select(spec => FindService(format.NameOf(spec))?.Id).OfType<string>()];
        foreach (var secret in secrets)
        {
            await TryAsync(
                "secret", format.NameOf(secret), step => FileAsync(step, new(new Secret { Spec = format.ReadSecret(secret) }), keep),
                name => new Secret { Id = draft.NewId(), Spec = new() { Annotations = name } });
        }

        foreach (var config in configs)
        {
            await TryAsync(
                "config", format.NameOf(config), step => FileAsync(step, new(new Config { Spec = format.ReadConfig(config) }), keep),
                name => new Config { Id = draft.NewId(), Spec = new() { Annotations = name } });
        }

        foreach (var spec in services)
        {
            await TryAsync("service", format.NameOf(spec), step => ServiceAsync(step, spec));
        }

        WarnOfClashes();
        foreach (var (id, forecast) in await draft.ForecastAsync(changedServices.Keys, cancellationToken))
        {
            var step = changedServices[id];
            var tasks = recreated.GetValueOrDefault(step.Name)?.Corrected(forecast) ?? forecast;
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
        catch (Exception refusal) when (refusal is ControlException or ApiException || format.IsBadBody(refusal))
        {
            step.Error = draft.WithoutDraftIds(refusal.Message);
            if (standIn is not null)
            {
                await draft.AssumeAsync(standIn(new Annotations { Name = name }), cancellationToken);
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
        await draft.Control.RemoveServiceAsync(service.Id, cancellationToken);
        changedServices[service.Id] = step;
        WarnOfLifts(step, service, null);
        step.Warnings.AddRange(Volumes.SlotChanges.WarnOfRemoval(original, service));
    }

    /// <summary>Needs the draft with all services. Each name is reported once.</summary>
    private void WarnOfClashes()
    {
        HashSet<string> told = [];
        foreach (var step in steps.Where(step => step.Kind == "service"))
        {
            if (draft.View.Services.FindByName(step.Name) is { } planned)
            {
                step.Warnings.AddRange(AmbiguousNames.Warnings(draft.View, planned.Spec).Where(told.Add));
                step.Warnings.AddRange(IdentityWarnings.Of(draft.View, planned.Spec, original));
                step.Warnings.AddRange(ProxyRoutes.Clashes(draft.View.Services.All.Select(one => one.Spec), planned.Spec));
                step.Warnings.AddRange(
                    draft.View.Features.OfType<ExplainingFeature>().SelectMany(one => one.WarnOfPlan(draft.View, planned)));
            }
        }
    }

    private void WarnOfLifts(PlanStep step, IMessage before, IMessage? after) =>
        step.Warnings.AddRange(Lifts.Of(draft.View, before, after).Select(lift => lift.Text));

    private async Task NetworkAsync(PlanStep step, TBody body, HashSet<string> replaced)
    {
        if (original.Networks.FindByName(step.Name) is { } existing && existing.Spec.Annotations.Name == step.Name)
        {
            (step.Id, step.Version, step.Action) = (existing.Id, existing.Meta?.Version?.Index ?? 0, "none");
            var wanted = format.ReadNetwork(body);
            var request = wanted.Annotations.Labels.Clone();
            LabelRules.Check(LabelTargets.Network, request, existing.Spec.Annotations.Labels);
            step.Warnings.AddRange(LabelRegistry.Warnings(LabelTargets.Network, request));
            foreach (var label in NetworkLabels.Changeable)
            {
                var (from, to) = (label.TextIn(existing.Spec.Annotations.Labels), NetworkLabels.After(label, existing, request));
                step.Changes.AddRange(from == to ? [] : [new FieldChange($"Labels.{label}", from, to)]);
                wanted.Annotations.Labels.Remove(label.Name);
            }

            var differences = SpecDifference.Of(existing, format.DriverOf(existing), wanted).ToList();
            var isOwn = NetworkRecreation.StackOf(wanted) is { } stack && stack == NetworkRecreation.StackOf(existing.Spec);
            if (RecreatesNetworks && isOwn && differences.Count > 0 && format.ReadSuccessor(body) is { } successor)
            {
                step.Changes.AddRange(differences);
                await RecreateAsync(step, existing, successor, replaced);
                return;
            }

            RefuseUnappliedConfinement(differences, isOwn);
            step.Warnings.AddRange(differences.Select(change =>
                $"{change.Field} stays {Shown(change.From)}, not {Shown(change.To)}: a network changes only by being removed and made anew"));
            if (step.Changes.Count > 0)
            {
                step.Action = "update";
                WarnOfLifts(
                    step, existing, await NetworkLabels.UpdateAsync(draft.Control, existing.Id, version: null, request, cancellationToken));
            }

            return;
        }

        var spec = format.ReadNewNetwork(body, draft.View)
            ?? throw new ApiException(403, $"network {step.Name} would be on one host only, where services cannot use it: give it the driver overlay, or the scope swarm");
        var network = await draft.Control.CreateNetworkAsync(spec, cancellationToken);
        step.Warnings.AddRange(LabelRegistry.Warnings(LabelTargets.Network, spec.Annotations.Labels));
        await draft.SettleAsync(cancellationToken);
        if (draft.View.Networks.Get(network.Id)!.DriverState is null)
        {
            step.Warnings.Add("no subnet or VXLAN id is free for it, so its tasks would wait: give it others, or remove a network");
        }

        static string Shown(string? value) => value is null ? "unset" : $"\"{value}\"";
    }

    private static void RefuseUnappliedConfinement(List<FieldChange> differences, bool isOwn)
    {
        var missing =
            differences.Find(change => change is { Field: "Internal", To: "true" } or { Field: "Options[encrypted]", From: null });
        if (missing is not null)
        {
            var remedy = isOwn ? "deploy with 'swarm up', which does that, or remove the stack first"
                : "this stack did not create it, so change it where it comes from, or give this one another name";
            throw new ApiException(400, $"it is not {(missing.Field == "Internal" ? "internal" : "encrypted")}, "
                + $"and can become so only by being created again: {remedy}");
        }
    }

    /// <summary>Its services leave the draft with their tasks, and their own steps create them again.</summary>
    private async Task RecreateAsync(PlanStep step, Network existing, NetworkSpec successor, HashSet<string> replaced)
    {
        step.Action = "recreate";
        NetworkRecreation.CheckUsers(original, existing, replaced.Contains);
        foreach (var user in NetworkRecreation.Users(original, existing).OrderBy(one => one.Spec.Annotations.Name, StringComparer.Ordinal))
        {
            var name = user.Spec.Annotations.Name;
            step.Users.Add(name);
            await draft.StopAsync(draft.View.TasksOfService(user.Id), cancellationToken);
            if (draft.View.Services.Get(user.Id) is not null)
            {
                await draft.Control.RemoveServiceAsync(user.Id, cancellationToken);
                recreated[name] = new(user, original);
            }

            recreated.GetValueOrDefault(name)?.Networks.Add(existing);
        }

        await draft.Control.RemoveNetworkAsync(existing.Id, cancellationToken);
        await draft.SettleAsync(cancellationToken);
        var network = await draft.Control.CreateNetworkAsync(NetworkRecreation.WithoutRemovedLabels(successor), cancellationToken);
        await draft.SettleAsync(cancellationToken);
        WarnOfLifts(step, existing, network);
    }

    private async Task FileAsync(PlanStep step, StoredFile wanted, List<string> keep)
    {
        if (wanted.FindByName(original, step.Name) is not { } existing || existing.Annotations.Name != step.Name)
        {
            await draft.Control.CreateFileAsync(wanted, cancellationToken);
            return;
        }

        (step.Id, step.Version, step.Action) = (existing.Id, existing.Index, "update");
        var isOutdated = OutdatedSecrets.IsOutdated(original, existing, wanted);
        if (isOutdated && RestoresSecrets)
        {
            step.Warnings.Add("it returns to a value that a rotation or a deployment has replaced: "
                + $"if that value may have leaked, replace it again afterwards (`swarm secret update {step.Name} FILE`)");
        }
        else if (isOutdated)
        {
            const string Cause = "its file has a value that a rotation or a deployment has replaced";
            var remedy = $"put the current value into the file, or return to the file's value (`swarm secret update {step.Name} FILE`)";
            if (OutdatedSecrets.IsInDoubt(original, existing))
            {
                throw new ApiException(400, $"{Cause}, and the swarm's newest value has failed or was rolled back: {remedy}");
            }

            wanted = existing;
            step.Warnings.Add($"{Cause}, so the swarm's value stays: {remedy}");
        }

        var file = await draft.Control.UpdateFileAsync(existing.Id, existing.Index, wanted, keep, cancellationToken);
        step.Changes = SpecDifference.Of(existing, file, restarts: draft.View.Services.All.Any(service => service.JobStatus is null && file.IsNamedBy(service.Spec.Task)));
        step.Action = step.Changes.Count > 0 ? "update" : "none";
        step.Moves.AddRange(file.MovingNames(draft.View));
    }

    private async Task ServiceAsync(PlanStep step, TBody body)
    {
        var user = recreated.GetValueOrDefault(step.Name);
        var existing = user is null ? FindService(step.Name) : original.Services.FindByName(step.Name);
        if (existing is not null)
        {
            (step.Id, step.Version, step.Action) = (existing.Id, existing.Meta.Version.Index, "update");
        }

        var spec = format.ReadService(body, step.Warnings);
        Resolve(spec);
        if (existing is null)
        {
            changedServices[(await draft.Control.CreateServiceAsync(spec, cancellationToken)).Id] = step;
        }
        else if (user is not null)
        {
            step.Changes = [.. SpecDifference.Of(draft.View, user.NamedSpec(), spec, format.WriteService), .. user.Changes()];
            var created = await draft.Control.CreateServiceAsync(spec, cancellationToken);
            changedServices[created.Id] = step;
            WarnOfLifts(step, existing, created);
        }
        else
        {
            await UpdateAsync(step, existing, spec);
        }

        if (draft.View.Services.FindByName(step.Name) is { } planned)
        {
            step.Warnings.AddRange(PolicyReasons.Unlimited(draft.View, planned.Spec) is { } unlimited ? [unlimited] : []);
            step.Warnings.AddRange(PortScopesFeature.WithoutAddress(draft.View, planned).Select(note => $"{note.Subject} is {note.Text}"));
            step.Warnings.AddRange(Volumes.VolumeWarnings.Of(draft.View, planned.Spec));
        }

        await draft.SettleAsync(cancellationToken);
    }

    private async Task UpdateAsync(PlanStep step, Service existing, ServiceSpec spec)
    {
        step.Changes = SpecDifference.Of(draft.View, existing.Spec, spec, format.WriteService);

        // Otherwise a deployment whose migration has failed could never be repeated.
        if (step.Changes.Count == 0 && !Dependencies.AwaitedJobs.HasFailed(original, existing, draft.Now))
        {
            step.Action = "none";
            if (existing.UpdateStatus is { State: UpdateStatus.Types.UpdateState.UpdatePaused or UpdateStatus.Types.UpdateState.UpdateRollbackPaused } paused)
            {
                var again =
                    paused.State == UpdateStatus.Types.UpdateState.UpdatePaused ? ", as a deployment does once its new tasks run" : "";
                step.Warnings.Add($"{paused.Message}: 'swarm service update {step.Name}' goes on with it{again}");
            }

            return;
        }

        spec.Task.Container.PullOptions = existing.Spec.Task?.Container?.PullOptions;
        var updated = await draft.Control.UpdateServiceAsync(existing.Id, step.Version, spec, RollbackMode.None, cancellationToken);
        changedServices[existing.Id] = step;
        WarnOfLifts(step, existing, updated);
        step.Warnings.AddRange(Volumes.VolumeWarnings.OfDropped(draft.View, existing.Spec, updated.Spec));
        step.Warnings.AddRange(Volumes.SlotChanges.WarnOfUpdate(draft.View, existing, updated));
        if (updated.JobStatus is { } job && !job.Equals(existing.JobStatus) && updated.Runs is not { Running: null } && ServiceTaskCounts.Of(draft.View, updated).Standby != "stopped")
        {
            step.Warnings.Add("the job runs again");
            step.JobRunsAgain = true;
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
                network.Target = format.NetworkId(view, network.Target);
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
