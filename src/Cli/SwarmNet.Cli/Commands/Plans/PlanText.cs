using System.Globalization;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose.Notation;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Planning;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Plans;

/// <summary>A plan, for people and for scripts.</summary>
internal static class PlanText
{
    private const int NamesShown = 10;
    private const string ProjectFiles = "the project's files";

    // ECMA-48 §8.3.117.
    private const string Red = "31";
    private const string Green = "32";
    private const string Yellow = "33";

    internal static bool HasChanges(LeaderPlan plan) => plan.Steps.Exists(step => !step.IsUnchanged);

    /// <summary>Each refusal as <c>service web: sentence</c>.</summary>
    internal static IEnumerable<string> Errors(LeaderPlan plan) =>
        plan.Steps.Where(step => step.IsRefused).Select(step => $"{step.Kind} {step.Name}: {step.Error}");

    /// <summary>Prints the plan as text (no format) or as <c>json</c>. The exit code: 0 without changes, 2 with, 1 when something would be refused.</summary>
    internal static int Report(CliContext context, LeaderPlan plan, string format, bool showsValues = false)
    {
        switch (format)
        {
            case "":
                Write(context, plan, showsValues);
                break;
            case "json":
                context.Out.WriteLine(JsonText.Indent((showsValues ? plan : PlanValues.Hide(plan)).Raw.Raw()));
                break;
            default:
                throw new CliException($"unknown format {GoText.Quote(format)}: a plan is shown as text, or with --format json");
        }

        return Errors(plan).Any() ? 1 : HasChanges(plan) ? 2 : 0;
    }

    /// <summary>Prints the steps that have something to tell, and a summary.</summary>
    internal static void Write(CliContext context, LeaderPlan plan, bool showsValues = false)
    {
        var steps = (showsValues ? plan : PlanValues.Hide(plan)).Steps;
        foreach (var step in steps.Where(step => !step.IsUnchanged || step.IsRefused || step.Warnings.Count > 0))
        {
            var (sign, colour, action) = step.Action switch
            {
                var word when step.IsRefused => ("!", Red, word == "none" ? "refused" : $"cannot {word}"),
                "create" => ("+", Green, "create"),
                "update" => ("~", Yellow, "update"),
                "recreate" => ("~", Yellow, "recreate"),
                "remove" => ("-", Red, "remove"),
                _ => ("=", "", "unchanged"),
            };
            Line(context, colour, $"{sign} {step.Kind} {step.Name}: {action}");
            step.Changes.ForEach(change => WriteChange(context, change));
            WriteEffects(context, step);
            context.Out.WriteLine();
        }

        context.Out.WriteLine(Summary(steps));
    }

    private static void WriteChange(CliContext context, FieldChange change)
    {
        var field = Field(change);
        if (field == ProjectFiles && ChangedMounts(change) is { Count: > 0 } mounts)
        {
            Line(context, Yellow, $"    ~ {field} for {Some(mounts)}");
            return;
        }

        // Its digests would tell the user nothing, and the protections themselves have lines of their own.
        if (field == $"Labels[{KnownLabels.StackProtections.Name}]")
        {
            Line(context, Yellow, "    ~ the record of which protections the files set");
            return;
        }

        var (from, to) = (Value(field, change.From ?? ""), Value(field, change.To ?? ""));
        var (colour, text) = change.From is null ? (Green, $"+ {field}: {to}")
            : change.To is null ? (Red, $"- {field}: {from}")
            : field == "Image" && from.Split('@') is [var tag, var old] && to.Split('@') is [var same, var digest] && tag == same
                ? (Yellow, $"~ {field}: {tag} moved from {GoText.ShortId(old)} to {GoText.ShortId(digest)}")
            : (Yellow, $"~ {field}: {from} -> {to}");
        Line(context, colour, "    " + text);
    }

    /// <summary>The paths in the container, and the volumes, that get other files. Their digests would tell the user nothing.</summary>
    private static List<string> ChangedMounts(FieldChange change)
    {
        var (before, after) = (SetsIn(change.From), SetsIn(change.To));
        return [.. before.Keys.Union(after.Keys).Where(key => before.GetValueOrDefault(key) != after.GetValueOrDefault(key))];

        Dictionary<string, FileSet> SetsIn(string? label) =>
            FileSetLabel.Parse("", new Dictionary<string, string> { [KnownLabels.ProjectFiles.Name] = label ?? "" }) ?? [];
    }

    private static void WriteEffects(CliContext context, PlanStep step)
    {
        var tasks = step.Tasks;
        var causes = step.Changes.Where(change => change.Restarts).Select(Field).Distinct().ToList();
        var (replace, stop, moves) = (tasks.Replace, tasks.Stop, step.Moves);
        Tell(tasks.Start > 0, "", $"starts {Tasks(tasks.Start)}");
        Tell(replace.Count > 0, "", $"restarts {Some(replace)} because of {(causes.Count > 0 ? Some(causes) : "an earlier update that has not finished")}");
        Tell(stop.Count > 0, "", $"stops {Some(stop)}");
        Tell(moves.Count > 0, "", $"also moves {Some(moves)} to the new version");
        Tell(tasks.Unplaced > 0, Red, $"{Tasks(tasks.Unplaced)} would wait: {tasks.Reason}");
        step.Warnings.ForEach(warning => Tell(true, Yellow, $"warning: {warning}"));
        Tell(step.IsRefused, Red, $"error: {step.Error}");

        void Tell(bool isSo, string colour, string text)
        {
            if (isSo)
            {
                Line(context, colour, "    " + text);
            }
        }
    }

    private static string Summary(List<PlanStep> steps)
    {
        if (Count("none") == steps.Count)
        {
            return "No changes.";
        }

        var objects = Join(
            Part(Count("create"), "to create"), Part(Count("update"), "to update"), Part(Count("recreate"), "to recreate"),
            Part(Count("remove"), "to remove"), Part(Count("none"), "unchanged"), Part(steps.Count(step => step.IsRefused), "refused"));
        var tasks = Join(
            Part(steps.Sum(step => (decimal)step.Tasks.Start), "to start"), Part(steps.Sum(step => step.Tasks.Replace.Count), "to restart"),
            Part(steps.Sum(step => step.Tasks.Stop.Count), "to stop"), Part(steps.Sum(step => step.Tasks.Unplaced), "left waiting"));
        return $"Plan: {objects}.{(tasks.Length > 0 ? $" Tasks: {tasks}." : "")}";

        int Count(string action) => steps.Count(step => !step.IsRefused && step.Action == action);

        static string Part(decimal count, string words) => count > 0 ? $"{count} {words}" : "";

        static string Join(params string[] parts) => string.Join(", ", parts.Where(part => part.Length > 0));
    }

    private static string Field(FieldChange change) => change.Field.Split('.') switch
    {
        ["TaskTemplate", "ContainerSpec", "Labels[swarmnet", "project-files]"] => ProjectFiles,

        // The service has labels of its own.
        ["TaskTemplate", "ContainerSpec", .. var rest] when !rest[0].StartsWith("Labels", StringComparison.Ordinal) => string.Join('.', rest),
        ["TaskTemplate", .. var rest] => string.Join('.', rest),
        _ => change.Field,
    };

    private static string Value(string field, string text) => !long.TryParse(text, CultureInfo.InvariantCulture, out var number)
        ? (text.Length > 0 ? text : "\"\"")
        : field[(field.LastIndexOf('.') + 1)..] switch
        {
            "Delay" or "Monitor" or "Window" or "Interval" or "Timeout" or "StartPeriod" or "StartInterval" or "StopGracePeriod" => GoDuration.Format(number),
            "MemoryBytes" or "SizeBytes" => Humanize.BinarySize(number),
            "NanoCPUs" => $"{GoText.Float(number / 1e9)} CPUs",
            "Mode" => "0" + Convert.ToString(number, 8),
            _ => text,
        };

    private static string Tasks(decimal count) => count == 1 ? "1 task" : $"{count} tasks";

    private static string Some(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(NamesShown)) + (names.Count > NamesShown ? $" and {names.Count - NamesShown} more" : "");

    // Values are other people's: a control character in one must not hide a line of the plan.
    private static void Line(CliContext context, string colour, string text)
    {
        var plain = PrintableWriter.Escape(string.Concat(text.Select(c => char.IsControl(c) ? GoText.Quote($"{c}")[1..^1] : $"{c}")));
        var isColoured = colour.Length > 0 && context.OutputIsTerminal && string.IsNullOrEmpty(context.Environment("NO_COLOR"));
        context.RawOut.WriteLine(isColoured ? $"\e[{colour}m{plain}\e[0m" : plain);
    }
}
