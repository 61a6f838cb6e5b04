using System.Text.RegularExpressions;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Protocol;

/// <summary>A service that another one waits for before its first start.</summary>
/// <param name="Service">Its whole name.</param>
/// <param name="Condition">What is waited for.</param>
/// <param name="IsOptional">It is not waited for when it does not exist or has failed for good.</param>
public sealed partial record ServiceDependency(string Service, DependencyCondition Condition, bool IsOptional)
{
    /// <summary>The service label: <c>SERVICE[:started|healthy|completed[:optional]]</c>, with commas between several.</summary>
    public const string Label = "swarmnet.depends-on";

    /// <summary>So many entries the label may have.</summary>
    public const int MaxCount = 256;

    /// <summary>Reads the value of <see cref="Label"/>; an empty one names none.</summary>
    /// <exception cref="FormatException">An entry is malformed, or there are too many.</exception>
    public static IReadOnlyList<ServiceDependency> Parse(string text)
    {
        var entries = text.Length == 0 ? [] : text.Split(',', MaxCount + 1, StringSplitOptions.TrimEntries);
        return entries.Length <= MaxCount ? Array.ConvertAll(entries, ParseEntry) : throw new FormatException($"the label {Label} may name {MaxCount} services at most");
    }

    /// <summary>The dependency that a pending task's error tells of, as <see cref="Reason"/> wrote it, and never optional; null for other errors.</summary>
    public static ServiceDependency? FromReason(string error) => Waiting().Match(error) is { Success: true, Groups: var parts }
        ? new(parts[1].Value, Enum.GetValues<DependencyCondition>().First(condition => Verb(condition) == parts[2].Value), IsOptional: false)
        : null;

    /// <summary>The error of a task that waits for this, such as <c>waiting for service db to be healthy</c>.</summary>
    public string Reason() => $"waiting for service {Service} to {Verb(Condition)}";

    private static string Verb(DependencyCondition condition) => condition switch
    {
        DependencyCondition.Healthy => "be healthy",
        DependencyCondition.Completed => "complete",
        _ => "start",
    };

    private static ServiceDependency ParseEntry(string entry) => Entry().Match(entry) is { Success: true, Groups: var parts }
        ? new(parts[1].Value, parts[2].Success ? Enum.Parse<DependencyCondition>(parts[2].Value, ignoreCase: true) : DependencyCondition.Started, parts[3].Success)
        : throw new FormatException($"the label {Label} has the entry {TemplateText.Quote(entry)}, where SERVICE[:started|healthy|completed[:optional]] is expected");

    [GeneratedRegex(@"\A([a-zA-Z0-9](?:[-_a-zA-Z0-9]{0,61}[a-zA-Z0-9])?)(?::(started|healthy|completed)(:optional)?)?\z")]
    private static partial Regex Entry();

    [GeneratedRegex(@"\Awaiting for service (\S+) to (start|be healthy|complete)")]
    private static partial Regex Waiting();
}
