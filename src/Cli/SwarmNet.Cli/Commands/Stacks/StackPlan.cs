using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>A stack's request with the swarm's answer what it would do; every deployment starts as one. And <c>stack plan</c>.</summary>
internal sealed record StackPlan(string Stack, JsonObject Request, Json Answer)
{
    private const string Format = "swarmnet.plan/1";

    public List<Json> Steps => Answer.Items("Steps");

    /// <summary>Plans the same deployment anew, after the stack has changed.</summary>
    public Func<StackPlan>? Again { get; init; }

    /// <summary>What the services of a project need beside their specifications.</summary>
    public Projects.ProjectDelivery? Delivery { get; init; }

    public static int Run(Invocation invocation)
    {
        var plan = Make(invocation, StackFiles.Read(invocation));
        var file = invocation.Flags.Text("output");
        var isPiped = file.Length > 0 && OutputFile.IsStandardOutput(invocation.Context, file) && !PlanText.Errors(plan.Answer).Any();
        var code = !isPiped ? PlanText.Report(invocation.Context, plan.Answer, invocation.Flags.Text("format"))
            : PlanText.HasChanges(plan.Answer) ? 2 : 0;
        if (code != 1 && file.Length > 0)
        {
            plan.Save(invocation.Context, file);
        }

        return code;
    }

    public static StackPlan Make(Invocation invocation, StackSpec stack)
    {
        var flags = invocation.Flags;
        var built = StackBuilds.Run(invocation, stack);
        var request = new StackRequest(invocation, flags.Text("resolve-image"), flags.IsSet("prune"), flags.IsSet("reset-scale"))
        {
            Built = built,
        };
        var plan = request.Plan(stack);
        if (!invocation.Context.IsDocker)
        {
            ComposeHints.Of(stack, PlanText.HasChanges(plan.Answer)).ToList().ForEach(invocation.Error.WriteLine);
        }

        return plan;
    }

    /// <summary>A saved plan, if the swarm would still do the same for it. Tasks come and go meanwhile, and do not count.</summary>
    public static StackPlan Load(CliContext context, string file)
    {
        using var input = file == "-" ? context.OpenInput() : File.OpenRead(file);
        var saved = Parse(BoundedInput.Bytes(input, file, maxBytes: 64 << 20));
        if (saved.Text("Format") != Format || saved.At("Request").ValueKind != JsonValueKind.Object)
        {
            throw new CliException($"{file} is not a plan: \"stack plan --output FILE\" writes one");
        }

        return new StackPlan(saved.Text("Stack"), saved.At("Request").ToNode(), saved).Confirmed(context);
    }

    /// <summary>The plan with the objects' current versions. Throws if the swarm would now do something else for it.</summary>
    public StackPlan Confirmed(CliContext context)
    {
        var plan = new StackPlan(Stack, Request, PlanCall.Send(context.Client, Request));
        var (then, now) = (Steps.SelectMany(Facts).ToList(), plan.Steps.SelectMany(Facts).ToList());
        List<string> differences = [.. then.Except(now).Select(fact => $"\n  planned: {fact}"), .. now.Except(then).Select(fact => $"\n  now:     {fact}")];
        return differences.Count == 0 ? plan : throw new CliException($"the swarm has changed since this plan was made; nothing was done, plan again:{string.Concat(differences)}");
    }

    /// <summary>The same for two plans that ask for the same and would do the same.</summary>
    public string Digest() => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', Steps.SelectMany(Facts).Prepend(Request.ToJsonString())))));

    /// <summary>What the request has for a step that removes nothing.</summary>
    public JsonObject Spec(Json step) => Request.First(list => list.Key.Equals(step.Text("Kind") + "s", StringComparison.OrdinalIgnoreCase)).Value!
        .AsArray().First(spec => (string?)spec!["Name"] == step.Text("Name"))!.AsObject();

    private static Json Parse(byte[] bytes)
    {
        try
        {
            return Json.Parse(bytes);
        }
        catch (JsonException)
        {
            return Json.Absent;
        }
    }

    private static IEnumerable<string> Facts(Json step)
    {
        var subject = $"{step.Text("Kind")} {step.Text("Name")}";
        return
        [
            $"{subject}: {(step.Text("Action") == "none" ? "leave" : step.Text("Action"))} {step.Text("ID")}".TrimEnd(),
            .. step.Items("Changes").Select(change => $"{subject}: {change.Text("Field")} from {GoText.Quote(change.Text("From"))} to {GoText.Quote(change.Text("To"))}"),
            .. step.Items("Moves").Select(service => $"{subject}: moves {service.Text()}"),
        ];
    }

    private void Save(CliContext context, string file)
    {
        var secrets = Steps.Where(step => step.Text("Kind") == "secret").ToLookup(step => step.Text("Action") == "none");
        foreach (var unchanged in secrets[true])
        {
            Spec(unchanged).Remove("Data");
        }

        var saved = Answer.ToNode().With("Format", Format).With("Stack", Stack).With("Request", (JsonNode)Request);
        OutputFile.Write(context, file, output => output.Write(Encoding.UTF8.GetBytes(JsonText.Indent(saved.ToJsonString()) + "\n")));
        if (secrets[false].Any())
        {
            var names = string.Join(", ", secrets[false].Select(step => step.Text("Name")));
            context.Error.WriteLine($"{file} holds the data of {names}: keep it as secret as they are");
        }
    }
}
