using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Specs;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary><c>stack deploy</c>: takes the steps of a plan of which the swarm refuses none, by the calls that any client has, and waits.</summary>
internal sealed class StackDeployment(Invocation invocation, StackPlan plan)
{
    private readonly EngineClient _client = invocation.Context.Client;
    private readonly Dictionary<(string Kind, string Name), string> _ids = [];
    private readonly List<string> _changed = [];

    public static int Run(Invocation invocation) => Run(invocation, invocation.Flags.Changed("plan") ? Saved(invocation) : StackPlan.Make(invocation));

    public static int Run(Invocation invocation, StackPlan plan)
    {
        var flags = invocation.Flags;
        if (PlanText.Errors(plan.Answer).ToList() is { Count: > 0 } errors)
        {
            throw new CliException($"{string.Join('\n', errors)}\nNothing was deployed.");
        }

        var deployment = new StackDeployment(invocation, plan);
        deployment.WarnOfOldManagers();
        plan.Steps.ForEach(deployment.Take);

        // Where detaching is the default, --timeout asks for the wait.
        if (flags.IsSet("detach") && (flags.Changed("detach") || !flags.Changed("timeout")))
        {
            return 0;
        }

        var (context, start) = (invocation.Context, invocation.Context.Time.GetTimestamp());
        TimeSpan? timeout = flags.Duration("timeout") is { Ticks: > 0 } limit ? limit : null;
        List<string> services = [.. deployment._ids.Where(made => made.Key.Kind == "service").Select(made => made.Value)];
        StackProgress.Wait(context, plan.Stack, services, deployment._changed, flags.IsSet("quiet"), timeout);
        var specs = plan.Request["Services"]!.AsArray().Select(spec => Json.Parse(spec!.ToJsonString()));
        ImageCopyProgress.Wait(context, specs, timeout - context.Time.GetElapsedTime(start));
        return 0;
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
        var waiting = plan.Steps.Find(step => step.Text("Kind") == "service" && step.Text("Action") == "update"
            && ((string?)plan.Spec(step)["Labels"]?[ServiceDependency.Label])?.Contains(":completed", StringComparison.Ordinal) == true);
        if (waiting is not null && !ManagerLevels.AllHave(_client, FeatureLevel.Deployments))
        {
            invocation.Error.WriteLine($"warning: the update of {waiting.Text("Name")} will not wait for its jobs: upgrade every manager");
        }
    }

    private void Take(Json step)
    {
        var (kind, name, id, action) = (step.Text("Kind"), step.Text("Name"), step.Text("ID"), step.Text("Action"));
        step.Items("Warnings").ForEach(warning => invocation.Error.WriteLine($"warning: {kind} {name}: {warning.Text()}"));
        try
        {
            if (action == "remove")
            {
                Say($"Removing {kind} {name}");
                _client.Delete($"/{kind}s/{id}");
                return;
            }

            var spec = plan.Spec(step);
            var container = spec["TaskTemplate"]?["ContainerSpec"];
            var credentials = container is not null && invocation.Flags.IsSet("with-registry-auth")
                ? RegistryAuth.Headers(invocation.Context.EngineChoice.Config, (string)container["Image"]!)
                : [];

            // Credentials expire, and no plan shows them. New ones restart no task, but an update would run a job again.
            if (action != "none" || (credentials.Length > 0 && (spec["Mode"]!["Replicated"] ?? spec["Mode"]!["Global"]) is not null))
            {
                Refer(container, "Secret");
                Refer(container, "Config");
                Say(action == "create" ? $"Creating {kind} {name}" : $"Updating {kind} {name} (id: {id})");
                var answer = _client.Post(action == "create" ? $"/{kind}s/create" : $"/{kind}s/{id}/update?version={step.Number("Version")}{Kept(step)}", spec, credentials);
                answer.Items("Moves").ForEach(service => Say($"Updating service {service.Text()}, which uses it too"));
                id = answer.Text("ID").OrNull() ?? id;
                _changed.AddRange(kind == "service" ? [id] : []);
            }
            else if (kind == "service")
            {
                Say($"Service {name} is up to date");
            }

            _ids[(kind, name)] = id;
        }
        catch (EngineException error)
        {
            throw new CliException($"failed to {(action == "none" ? "update" : action)} {kind} {name}: {CommandRunner.Describe(error)}\nDeploying again goes on from here.");
        }
    }

    /// <summary>The stack's services get a secret's new version together with their other changes, and so roll once.</summary>
    private string Kept(Json file) => file.Text("Kind") == "service" ? "" : string.Concat(
        plan.Steps.Where(step => step.Text("Kind") == "service" && step.Text("Action") == "update").Select(step => $"&keep={step.Text("ID")}"));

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
