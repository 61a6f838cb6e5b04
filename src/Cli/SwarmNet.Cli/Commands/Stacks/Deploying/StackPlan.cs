using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Features;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Planning;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>What a <see cref="Deployment"/> will do. Its steps pass this on.</summary>
/// <param name="Stack">The stack's name.</param>
/// <param name="Request">What the leader was asked, with the specifications.</param>
/// <param name="Answer">What it would do.</param>
internal sealed record StackPlan(string Stack, PlanRequest Request, LeaderPlan Answer)
{
    public List<PlanStep> Steps => Answer.Steps;

    public List<PlanStep> ServiceSteps => Steps.FindAll(step => step.IsService);

    public List<PlanStep> RecreatedNetworks => Steps.FindAll(step => step.IsRecreation);

    public List<ServiceSpec> ServiceSpecs => Request.Services.ConvertAll(spec => new Json(spec).Read<ServiceSpec>());

    /// <summary>Null for a stack that is no project.</summary>
    public IDelivery? Delivery { get; init; }

    /// <summary>Starts the services that <c>up --no-recreate</c> keeps, before it deploys the others.</summary>
    public Action? StartKept { get; init; }

    /// <summary>Set for a rollback. It has no steps, because the leader has the specifications.</summary>
    public RollbackRequest? Rollback { get; private init; }

    public static StackPlan OfRollback(string stack, RollbackRequest request) => new(stack, new(), new(Json.Absent)) { Rollback = request };

    /// <summary>Asks the leader what it would do for a request.</summary>
    public static StackPlan Ask(CliContext context, string stack, PlanRequest request) =>
        new(stack, request, LeaderPlan.Ask(context.Client, request));

    public void RefuseErrors()
    {
        if (PlanText.Errors(Answer).ToList() is { Count: > 0 } errors)
        {
            throw new CliException($"{string.Join('\n', errors)}\nNothing was deployed.");
        }
    }

    /// <summary>The plan with the objects' current versions. Throws if the swarm would now do something else for it.</summary>
    public StackPlan Renewed(CliContext context)
    {
        var plan = Ask(context, Stack, Request);
        var (then, now) = (Steps.SelectMany(Facts).ToList(), plan.Steps.SelectMany(Facts).ToList());
        var differences = string.Concat(then.Except(now).Select(fact => $"\n  planned: {fact.Shown}"))
            + string.Concat(now.Except(then).Select(fact => $"\n  now:     {fact.Shown}"));
        return differences.Length == 0 ? plan
            : throw new CliException($"the swarm has changed since this plan was made; nothing was done, plan again:{differences}");
    }

    /// <summary>The same for two plans that ask for the same and would do the same.</summary>
    public string Digest() => Convert.ToHexStringLower(SHA256.HashData(
        [.. FeatureJson.Wire.ToBytes(Request), .. Steps.SelectMany(Facts).SelectMany(fact => Encoding.UTF8.GetBytes($"\n{fact.Text}"))]));

    /// <summary>What the request has for a step that removes nothing.</summary>
    public JsonElement Spec(PlanStep step) => (step.Kind switch
    {
        "network" => Request.Networks,
        "secret" => Request.Secrets,
        "config" => Request.Configs,
        _ => Request.Services,
    }).First(spec => new Json(spec).Text("Name") == step.Name);

    private static IEnumerable<Fact> Facts(PlanStep step)
    {
        var subject = $"{step.Kind} {step.Name}";
        return
        [
            new($"{subject}: {(step.IsUnchanged ? "leave" : step.Action)} {step.Id}".TrimEnd()),
            .. step.Changes.Select(change => new Fact(
                $"{subject}: {change.Field} from {GoText.Quote(change.From ?? "")} to {GoText.Quote(change.To ?? "")}",
                PlanValues.IsConfidential(change) ? $"{subject}: {change.Field} {PlanValues.Hidden}" : null)),
            .. step.Moves.Select(service => new Fact($"{subject}: moves {service}")),
        ];
    }

    /// <summary>One thing that a plan does. <paramref name="Discreet"/> says it without values, if they may be passwords.</summary>
    private sealed record Fact(string Text, string? Discreet = null)
    {
        public string Shown => Discreet ?? Text;
    }
}
