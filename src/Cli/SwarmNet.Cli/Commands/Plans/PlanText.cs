using System.Globalization;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose.Notation;
using SwarmNet.Features.FileSets;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Plans;

/// <summary>The answer of <c>POST /swarm/plan</c>, for people and for scripts.</summary>
internal static class PlanText
{
    private const int NamesShown = 10;
    private const string ProjectFiles = "the project's files";

    // ECMA-48 §8.3.117.
    private const string Red = "31";
    private const string Green = "32";
    private const string Yellow = "33";

    internal static bool HasChanges(Json plan) => plan.Items("Steps").Exists(step => step.Text("Action") != "none");

    /// <summary>Each refusal as <c>service web: sentence</c>.</summary>
    internal static IEnumerable<string> Errors(Json plan) =>
        plan.Items("Steps").Where(IsRefused).Select(step => $"{step.Text("Kind")} {step.Text("Name")}: {step.Text("Error")}");

    /// <summary>Prints the plan as text (no format) or as <c>json</c>. The exit code: 0 without changes, 2 with, 1 when something would be refused.</summary>
    internal static int Report(CliContext context, Json plan, string format, bool showsValues = false)
    {
        switch (format)
        {
            case "":
                Write(context, plan, showsValues);
                break;
            case "json":
                context.Out.WriteLine(JsonText.Indent((showsValues ? plan : PlanValues.Hide(plan)).Raw()));
                break;
            default:
                throw new CliException($"unknown format {GoText.Quote(format)}: a plan is shown as text, or with --format json");
        }

        return Errors(plan).Any() ? 1 : HasChanges(plan) ? 2 : 0;
    }

    /// <summary>Prints the steps that have something to tell, and a summary.</summary>
    internal static void Write(CliContext context, Json plan, bool showsValues = false)
    {
        var steps = (showsValues ? plan : PlanValues.Hide(plan)).Items("Steps");
        foreach (var step in steps.Where(step => step.Text("Action") != "none" || IsRefused(step) || step.Items("Warnings").Count > 0))
        {
            var (sign, colour, action) = step.Text("Action") switch
            {
                var word when IsRefused(step) => ("!", Red, word == "none" ? "refused" : $"cannot {word}"),
                "create" => ("+", Green, "create"),
                "update" => ("~", Yellow, "update"),
                "recreate" => ("~", Yellow, "recreate"),
                "remove" => ("-", Red, "remove"),
                _ => ("=", "", "unchanged"),
            };
            Line(context, colour, $"{sign} {step.Text("Kind")} {step.Text("Name")}: {action}");
            step.Items("Changes").ForEach(change => WriteChange(context, change));
            WriteEffects(context, step);
            context.Out.WriteLine();
        }

        context.Out.WriteLine(Summary(steps));
    }

    private static bool IsRefused(Json step) => step.Text("Error").Length > 0;

    private static void WriteChange(CliContext context, Json change)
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

        var (from, to) = (Value(field, change.Text("From")), Value(field, change.Text("To")));
        var (colour, text) = !change.At("From").Exists ? (Green, $"+ {field}: {to}")
            : !change.At("To").Exists ? (Red, $"- {field}: {from}")
            : field == "Image" && from.Split('@') is [var tag, var old] && to.Split('@') is [var same, var digest] && tag == same
                ? (Yellow, $"~ {field}: {tag} moved from {GoText.ShortId(old)} to {GoText.ShortId(digest)}")
            : (Yellow, $"~ {field}: {from} -> {to}");
        Line(context, colour, "    " + text);
    }

    /// <summary>The paths in the container, and the volumes, that get other files. Their digests would tell the user nothing.</summary>
    private static List<string> ChangedMounts(Json change)
    {
        var (before, after) = (SetsIn("From"), SetsIn("To"));
        return [.. before.Keys.Union(after.Keys).Where(key => before.GetValueOrDefault(key) != after.GetValueOrDefault(key))];

        Dictionary<string, FileSet> SetsIn(string side) =>
            FileSetLabel.Parse("", new Dictionary<string, string> { [KnownLabels.ProjectFiles.Name] = change.Text(side) }) ?? [];
    }

    private static void WriteEffects(CliContext context, Json step)
    {
        var tasks = step.At("Tasks");
        var causes = step.Items("Changes").Where(change => change.IsTrue("Restarts")).Select(Field).Distinct().ToList();
        var (replace, stop, moves) = (Texts(tasks.At("Replace")), Texts(tasks.At("Stop")), Texts(step.At("Moves")));
        Tell(tasks.Number("Start") > 0, "", $"starts {Tasks(tasks.Number("Start"))}");
        Tell(replace.Count > 0, "", $"restarts {Some(replace)} because of {(causes.Count > 0 ? Some(causes) : "an earlier update that has not finished")}");
        Tell(stop.Count > 0, "", $"stops {Some(stop)}");
        Tell(moves.Count > 0, "", $"also moves {Some(moves)} to the new version");
        Tell(tasks.Number("Unplaced") > 0, Red, $"{Tasks(tasks.Number("Unplaced"))} would wait: {tasks.Text("Reason")}");
        Texts(step.At("Warnings")).ForEach(warning => Tell(true, Yellow, $"warning: {warning}"));
        Tell(IsRefused(step), Red, $"error: {step.Text("Error")}");

        void Tell(bool isSo, string colour, string text)
        {
            if (isSo)
            {
                Line(context, colour, "    " + text);
            }
        }
    }

    private static string Summary(List<Json> steps)
    {
        if (Count("none") == steps.Count)
        {
            return "No changes.";
        }

        var objects = Join(
            Part(Count("create"), "to create"), Part(Count("update"), "to update"), Part(Count("recreate"), "to recreate"),
            Part(Count("remove"), "to remove"), Part(Count("none"), "unchanged"), Part(steps.Count(IsRefused), "refused"));
        var tasks = Join(
            Part(steps.Sum(step => (decimal)step.Number("Tasks", "Start")), "to start"), Part(steps.Sum(step => step.Items("Tasks", "Replace").Count), "to restart"),
            Part(steps.Sum(step => step.Items("Tasks", "Stop").Count), "to stop"), Part(steps.Sum(step => step.Number("Tasks", "Unplaced")), "left waiting"));
        return $"Plan: {objects}.{(tasks.Length > 0 ? $" Tasks: {tasks}." : "")}";

        int Count(string action) => steps.Count(step => !IsRefused(step) && step.Text("Action") == action);

        static string Part(decimal count, string words) => count > 0 ? $"{count} {words}" : "";

        static string Join(params string[] parts) => string.Join(", ", parts.Where(part => part.Length > 0));
    }

    private static string Field(Json change) => change.Text("Field").Split('.') switch
    {
        ["TaskTemplate", "ContainerSpec", "Labels[swarmnet", "project-files]"] => ProjectFiles,

        // The service has labels of its own.
        ["TaskTemplate", "ContainerSpec", .. var rest] when !rest[0].StartsWith("Labels", StringComparison.Ordinal) => string.Join('.', rest),
        ["TaskTemplate", .. var rest] => string.Join('.', rest),
        _ => change.Text("Field"),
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

    private static List<string> Texts(Json list) => list.Items().ConvertAll(item => item.Text());

    private static string Tasks(long count) => count == 1 ? "1 task" : $"{count} tasks";

    private static string Some(List<string> names) =>
        string.Join(", ", names.Take(NamesShown)) + (names.Count > NamesShown ? $" and {names.Count - NamesShown} more" : "");

    // Values are other people's: a control character in one must not hide a line of the plan.
    private static void Line(CliContext context, string colour, string text)
    {
        var plain = PrintableWriter.Escape(string.Concat(text.Select(c => char.IsControl(c) ? GoText.Quote($"{c}")[1..^1] : $"{c}")));
        var isColoured = colour.Length > 0 && context.OutputIsTerminal && string.IsNullOrEmpty(context.Environment("NO_COLOR"));
        context.RawOut.WriteLine(isColoured ? $"\e[{colour}m{plain}\e[0m" : plain);
    }
}
