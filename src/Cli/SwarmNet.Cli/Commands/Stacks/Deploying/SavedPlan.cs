using System.Text;
using System.Text.Json;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Features;
using SwarmNet.Features.Planning;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>The file that <c>stack plan --output</c> writes, and <c>stack deploy --plan</c> reads.</summary>
internal static class SavedPlan
{
    private const string Format = "swarmnet.plan/1";

    /// <summary>A saved plan, if the swarm would still do the same for it. Tasks come and go meanwhile, and do not count.</summary>
    public static StackPlan Load(CliContext context, string file)
    {
        using var input = file == "-" ? context.OpenInput() : File.OpenRead(file);
        var plan = Parse(BoundedInput.Bytes(input, file, maxBytes: 64 << 20));
        return plan?.Renewed(context) ?? throw new CliException($"{file} is not a plan: \"stack plan --output FILE\" writes one");
    }

    public static void Save(CliContext context, StackPlan plan, string file)
    {
        var secrets = plan.Steps.Where(step => step.Kind == "secret").ToLookup(step => step.IsUnchanged);
        var sent = plan.Request.Secrets.Select(secret => secret.Deserialize(EngineJson.Default.SwarmSecretSpec)!).ToList();
        sent.FindAll(secret => secrets[true].Any(step => step.Name == secret.Name)).ForEach(secret => secret.Data = null);
        var request = plan.Request with { Secrets = SpecParts.Elements(sent, EngineJson.Default.SwarmSecretSpec) };
        var saved = plan.Answer.Raw.ToNode().With("Format", Format).With("Stack", plan.Stack)
            .With("Request", FeatureJson.Wire.ToNode(request));
        OutputFile.Write(context, file, output => output.Write(Encoding.UTF8.GetBytes(JsonText.Indent(saved.ToJsonString()) + "\n")));
        if (secrets[false].Any())
        {
            var names = string.Join(", ", secrets[false].Select(step => step.Name));
            context.Error.WriteLine($"{file} holds the data of {names}: keep it as secret as they are");
        }
    }

    private static StackPlan? Parse(byte[] bytes)
    {
        try
        {
            var saved = Json.Parse(bytes);
            return saved.Text("Format") == Format && saved.At("Request") is { ValueKind: JsonValueKind.Object } request
                ? new(saved.Text("Stack"), FeatureJson.Wire.Read<PlanRequest>(request.ToNode()), new(saved))
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
