using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>The file that <c>stack plan --output</c> writes, and <c>stack deploy --plan</c> reads.</summary>
internal static class SavedPlan
{
    private const string Format = "swarmnet.plan/1";

    /// <summary>A saved plan, if the swarm would still do the same for it. Tasks come and go meanwhile, and do not count.</summary>
    public static StackPlan Load(CliContext context, string file)
    {
        using var input = file == "-" ? context.OpenInput() : File.OpenRead(file);
        var saved = Parse(BoundedInput.Bytes(input, file, maxBytes: 64 << 20));
        if (saved.Text("Format") != Format || saved.At("Request").ValueKind != JsonValueKind.Object)
        {
            throw new CliException($"{file} is not a plan: \"stack plan --output FILE\" writes one");
        }

        return new StackPlan(saved.Text("Stack"), saved.At("Request").ToNode(), saved).Renewed(context);
    }

    public static void Save(CliContext context, StackPlan plan, string file)
    {
        var secrets = plan.Steps.Where(step => step.Kind == "secret").ToLookup(step => step.IsUnchanged);
        foreach (var unchanged in secrets[true])
        {
            plan.Spec(unchanged).Remove("Data");
        }

        var saved = plan.Answer.ToNode().With("Format", Format).With("Stack", plan.Stack).With("Request", (JsonNode)plan.Request);
        OutputFile.Write(context, file, output => output.Write(Encoding.UTF8.GetBytes(JsonText.Indent(saved.ToJsonString()) + "\n")));
        if (secrets[false].Any())
        {
            var names = string.Join(", ", secrets[false].Select(step => step.Name));
            context.Error.WriteLine($"{file} holds the data of {names}: keep it as secret as they are");
        }
    }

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
}
