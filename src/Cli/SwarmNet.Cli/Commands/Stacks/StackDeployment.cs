using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Specs;
using SwarmNet.EngineApi;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>
/// <c>stack deploy</c>: waits for its turn, creates the networks, secrets and configs of a plan, hands all services to the leader in one
/// request, and waits for the outcome. Where the swarm cannot record a deployment, the services are sent one by one.
/// </summary>
internal sealed class StackDeployment(Invocation invocation, StackPlan plan, WaitRules? rules = null)
{
    /// <summary>How often a command tries again because another one has changed the stack at the last moment.</summary>
    public const int MaxAttempts = 10;

    private readonly EngineClient _client = invocation.Context.Client;
    private readonly Dictionary<(string Kind, string Name), string> _ids = [];
    private readonly List<string> _changed = [];
    private readonly List<string> _removed = [];

    // These services keep the versions of secrets and configs that they have.
    private readonly List<string> _unchanged = [];

    // Where detaching is the default, --timeout asks for the wait.
    private bool Waits => !invocation.Flags.IsSet("detach") || (!invocation.Flags.Changed("detach") && invocation.Flags.Changed("timeout"));

    public static int Run(Invocation invocation)
    {
        if (invocation.Flags.Changed("plan"))
        {
            return Run(invocation, Saved(invocation), TimeoutOf(invocation.Flags));
        }

        // The turn is taken before the builds, so that a slow build of an older version cannot replace a newer one.
        var stack = StackFiles.Read(invocation);
        var turn = StackTurn.TryTake(invocation, stack.Name);
        return Run(invocation, StackPlan.Make(invocation, stack), turn, TimeoutOf(invocation.Flags));
    }

    /// <summary>Deploys a plan that the user has reviewed.</summary>
    public static int Run(Invocation invocation, StackPlan plan, TimeSpan? timeout) => Run(
        invocation, plan with { Again = () => plan.Confirmed(invocation.Context) }, StackTurn.TryTake(invocation, plan.Stack), timeout);

    public static TimeSpan? TimeoutOf(FlagSet flags) => flags.Duration("timeout") is { Ticks: > 0 } limit ? limit : null;

    public static string Describe(string action, string kind, string name, string id) => action switch
    {
        "create" => $"Creating {kind} {name}",
        "remove" => $"Removing {kind} {name}",
        "none" => $"Service {name} is up to date",
        _ => $"Updating {kind} {name} (id: {id})",
    };

    public static int Run(Invocation invocation, StackPlan plan, StackTurn? turn, TimeSpan? timeout, WaitRules? rules = null)
    {
        var again = plan.Again!;
        for (var attempt = 1; attempt <= MaxAttempts; attempt++, plan = again())
        {
            RefuseErrors(plan);
            MixedVolumeChoice.Send(invocation, plan.Stack);
            var deployment = new StackDeployment(invocation, plan, rules);
            if (turn is null)
            {
                deployment.WarnOfOldManagers();
                deployment.SendOneByOne(plan.Steps, timeout);
                return 0;
            }

            if (deployment.TrySendWhole(turn, timeout))
            {
                return 0;
            }
        }

        throw new CliException($"other commands keep changing the stack {plan.Stack}, so no service was changed: deploy again");
    }

    /// <summary>Provides what a plan's one-off job needs, and returns its request. Nothing is recorded, and no service rolls.</summary>
    public static (JsonNode Spec, KeyValuePair<string, string>[] Credentials) PrepareOneOff(Invocation invocation, StackPlan plan)
    {
        RefuseErrors(plan);
        var job = plan.Steps.Single(step => step.Text("Kind") == "service" && step.Text("Action") != "remove");
        if (job.Text("Action") != "create")
        {
            throw new CliException($"the name {job.Text("Name")} is in use: choose another, or remove that service");
        }

        MixedVolumeChoice.Send(invocation, plan.Stack);
        var deployment = new StackDeployment(invocation, plan);
        deployment._unchanged.AddRange(StackLabel.List(deployment._client, "/services", plan.Stack).Select(service => service.Text("ID")));
        plan.Delivery?.Prepare();
        plan.Steps.FindAll(step => step.Text("Kind") != "service" || step.Text("Action") == "remove").ForEach(deployment.Take);
        return (deployment.SpecToSend(job, out var credentials)!, credentials);
    }

    private static void RefuseErrors(StackPlan plan)
    {
        if (PlanText.Errors(plan.Answer).ToList() is { Count: > 0 } errors)
        {
            throw new CliException($"{string.Join('\n', errors)}\nNothing was deployed.");
        }
    }

    private static StackPlan Saved(Invocation invocation)
    {
        var planning = new FlagSet();
        StackFlags.Request(planning);
        if (planning.All.FirstOrDefault(flag => invocation.Flags.Changed(flag.Name)) is { } other)
        {
            throw new CliException($"--{other.Name} cannot change a saved plan: give it to \"stack plan\"");
        }

        var plan = StackPlan.Load(invocation.Context, invocation.Flags.Text("plan"));
        return invocation.Args is [var name] && name != plan.Stack ? throw new CliException($"this is a plan for the stack {plan.Stack}, not for {name}") : plan;
    }

    /// <summary>The leader holds an update only if every manager could go on holding it.</summary>
    private void WarnOfOldManagers()
    {
        if (!invocation.Context.IsDocker)
        {
            invocation.Error.WriteLine("warning: this deployment is not recorded, and waits for no other: upgrade every manager");
        }

        var waiting = plan.Steps.Find(step => step.Text("Kind") == "service" && step.Text("Action") == "update"
            && ((string?)plan.Spec(step)["Labels"]?[ServiceDependency.Label])?.Contains(":completed", StringComparison.Ordinal) == true);
        if (waiting is not null && !ManagerLevels.AllHave(_client, FeatureLevel.Deployments))
        {
            invocation.Error.WriteLine($"warning: the update of {waiting.Text("Name")} will not wait for its jobs: upgrade every manager");
        }
    }

    /// <summary>False if the stack has changed since it was planned.</summary>
    private bool TrySendWhole(StackTurn turn, TimeSpan? timeout)
    {
        var services = plan.Steps.FindAll(step => step.Text("Kind") == "service");
        var changed = services.Where(step => step.Text("Action") != "none").Select(step => step.Text("Name")).Distinct().ToList();
        var awaitsRollout = Waits && rules is not { ReturnsEarly: true };
        if (turn.Await(changed, awaitsRollout, timeout))
        {
            return false;
        }

        plan.Delivery?.Prepare();
        plan.Steps.FindAll(step => step.Text("Kind") != "service").ForEach(Take);
        var isRemoval = services.ToLookup(step => step.Text("Action") == "remove");
        var request = new JsonObject { ["Services"] = new JsonArray([.. isRemoval[false].Select(Entry)]) }
            .With("RemoveServices", isRemoval[true].Select(step => step.Text("Name")).ToList());
        Json answer;
        try
        {
            answer = plan.Delivery?.Commit(request, Post) ?? Post(request);
        }
        catch (EngineException error) when (error.Code == ErrorCode.PlanOutdated)
        {
            return false;
        }
        catch (EngineException error) when (error.Status == 413 && plan.Delivery?.CopiesVolumes != true)
        {
            invocation.Error.WriteLine($"warning: sending the services one by one, without a record: {error.Message}");
            SendOneByOne(services, timeout - turn.Waited);
            return true;
        }
        catch (EngineException error)
        {
            throw new CliException($"failed to deploy the services: {CommandRunner.Describe(error)}\nDeploying again goes on from here.");
        }

        services.ForEach(Warn);
        var hasLines = rules is not null && invocation.Context.OutputIsTerminal && !invocation.Flags.IsSet("quiet");
        DeploymentWatch.Report(invocation, answer, onlyRemovals: hasLines);
        Wait(timeout - turn.Waited, left => DeploymentWatch.Wait(invocation, plan.Stack, answer, left, rules));
        return true;

        Json Post(JsonObject body) => turn.Post("deployments", body, awaitsRollout);
    }

    private JsonObject Entry(Json step)
    {
        var entry = new JsonObject { ["Name"] = step.Text("Name"), ["Version"] = step.Number("Version") };
        if (SpecToSend(step, out var credentials) is { } spec)
        {
            entry["Spec"] = spec;
            entry["RegistryAuth"] = credentials.FirstOrDefault().Value;
        }

        return entry;
    }

    private void SendOneByOne(List<Json> steps, TimeSpan? timeout)
    {
        steps.ForEach(Take);
        List<string> services = [.. _ids.Where(made => made.Key.Kind == "service").Select(made => made.Value)];
        var quiet = invocation.Flags.IsSet("quiet");
        Wait(timeout, left => StackProgress.Wait(invocation.Context, plan.Stack, services, _changed, quiet, left, rules: rules));
    }

    private void Wait(TimeSpan? timeout, Action<TimeSpan?> waitForServices)
    {
        if (!Waits)
        {
            return;
        }

        var (context, start) = (invocation.Context, invocation.Context.Time.GetTimestamp());
        waitForServices(timeout);
        if (rules is { ReturnsEarly: true })
        {
            return;
        }

        var specs = plan.Request["Services"]!.AsArray().Select(spec => Json.Parse(spec!.ToJsonString()));
        ImageCopyProgress.Wait(context, specs, timeout - context.Time.GetElapsedTime(start));
    }

    private void Warn(Json step) => step.Items("Warnings")
        .ForEach(warning => invocation.Error.WriteLine($"warning: {step.Text("Kind")} {step.Text("Name")}: {warning.Text()}"));

    private void Take(Json step)
    {
        var (kind, name, id, action) = (step.Text("Kind"), step.Text("Name"), step.Text("ID"), step.Text("Action"));
        Warn(step);
        try
        {
            if (action == "remove")
            {
                Say(Describe(action, kind, name, id));
                _client.Delete($"/{kind}s/{id}");
                _removed.Add(id);
                return;
            }

            if (SpecToSend(step, out var credentials) is { } spec)
            {
                Say(Describe(action == "create" ? action : "update", kind, name, id));
                var path = action == "create" ? $"/{kind}s/create" : $"/{kind}s/{id}/update?version={step.Number("Version")}{Kept(step)}";
                var answer = _client.Post(path, spec, credentials);
                answer.Items("Moves").ForEach(service => Say($"Updating service {service.Text()}, which uses it too"));
                id = answer.Text("ID").OrNull() ?? id;
                _changed.AddRange(kind == "service" ? [id] : []);
            }
            else if (kind == "service")
            {
                Say(Describe(action, kind, name, id));
            }

            _ids[(kind, name)] = id;
        }
        catch (EngineException error)
        {
            throw new CliException($"failed to {(action == "none" ? "update" : action)} {kind} {name}: {CommandRunner.Describe(error)}\nDeploying again goes on from here.");
        }
    }

    /// <summary>A step's specification with the IDs of its secrets and configs; null if there is nothing to send.</summary>
    private JsonNode? SpecToSend(Json step, out KeyValuePair<string, string>[] credentials)
    {
        var spec = plan.Spec(step).DeepClone();
        var container = spec["TaskTemplate"]?["ContainerSpec"];
        credentials = container is not null && invocation.Flags.IsSet("with-registry-auth")
            ? RegistryAuth.Headers(invocation.Context.EngineChoice.Config, (string)container["Image"]!)
            : [];

        // Credentials expire, and no plan shows them. New ones restart no task, but an update would run a job again.
        var renewsCredentials = credentials.Length > 0 && (spec["Mode"]!["Replicated"] ?? spec["Mode"]!["Global"]) is not null;
        if (step.Text("Action") == "none" && !renewsCredentials)
        {
            return null;
        }

        Refer(container, "Secret");
        Refer(container, "Config");
        return spec;
    }

    /// <summary>The stack's services get a secret's new version together with their other changes, and so roll once.</summary>
    private string Kept(Json file) => file.Text("Kind") == "service" ? "" : string.Concat(plan.Steps
        .Where(step => step.Text("Kind") == "service" && step.Text("Action") is "update" or "remove")
        .Select(step => step.Text("ID")).Union(_unchanged).Except(_removed).Select(id => $"&keep={id}"));

    /// <summary>Gives references their IDs; <paramref name="field"/> is <c>Secret</c> or <c>Config</c>.</summary>
    private void Refer(JsonNode? container, string field)
    {
        foreach (var reference in container?[field + "s"]?.AsArray() ?? [])
        {
            var (kind, name) = (field.ToLowerInvariant(), (string)reference![field + "Name"]!);
            reference[field + "ID"] = _ids.GetValueOrDefault((kind, name)) ?? _client.Get($"/{kind}s/{Query.Escape(name)}").Text("ID");
        }
    }

    private void Say(string line)
    {
        invocation.Out.WriteLine(line);
        invocation.Context.Flush();
    }
}
