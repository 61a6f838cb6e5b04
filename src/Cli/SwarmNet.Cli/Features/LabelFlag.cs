using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features;

/// <summary>
/// A flag <c>--NAME</c> that sets the label <c>swarmnet.NAME</c>. The manager checks its value; an empty one removes the label.
/// </summary>
/// <param name="Label">The label's definition.</param>
internal sealed record LabelFlag(LabelDefinition Label)
{
    public static IEnumerable<LabelFlag> OfService => Of(LabelTargets.Service | LabelTargets.Container);

    public static IEnumerable<LabelFlag> OfSwarm => Of(LabelTargets.Swarm);

    public static IEnumerable<LabelFlag> OfNetwork => Of(LabelTargets.Network);

    /// <summary>Without dashes.</summary>
    public string Name => Label.Flag!;

    /// <summary>It takes no value. Flags of services have always taken one.</summary>
    private bool IsSwitch => Label is BooleanLabel { Targets: LabelTargets.Swarm };

    private string Usage => Label.Help
        + (Label is WordLabel { Words: var words } ? $" (\"{string.Join("\", \"", words)}\")" : "")
        + (Label.Default is not { } text ? "" : Label.TypeName == "string" ? $" (default \"{text}\")" : $" (default {text})");

    public static void Declare(IEnumerable<LabelFlag> all, FlagSet flags)
    {
        foreach (var flag in all)
        {
            flags.Add(flag.Name, "", flag.IsSwitch ? FlagKind.Bool : FlagKind.Text, flag.IsSwitch ? "" : flag.Label.TypeName, flag.Usage);
        }
    }

    /// <summary>The labels with those of the flags in them that were given.</summary>
    public static IDictionary<string, string>? Apply(IEnumerable<LabelFlag> all, FlagSet flags, IDictionary<string, string>? labels, bool ofContainer = false)
    {
        foreach (var flag in all.Where(flag => (flag.Label.Targets == LabelTargets.Container) == ofContainer && flags.Changed(flag.Name)))
        {
            labels ??= new Dictionary<string, string>();
            labels.Remove(flag.Label.Name);
            if ((flag.IsSwitch ? flags.IsSet(flag.Name) ? "true" : "false" : flags.Text(flag.Name)) is { Length: > 0 } value)
            {
                labels[flag.Label.Name] = flag.Label.Portable(value);
            }
        }

        return labels;
    }

    /// <summary>
    /// The start of a query that names the protections whose flags were given, so that the manager does not warn of them.
    /// </summary>
    public static string Intended(IEnumerable<LabelFlag> all, FlagSet flags)
    {
        var names = string.Join(',', all.Where(flag => flag.Label.IsProtection && flags.Changed(flag.Name)).Select(flag => flag.Label));
        return names.Length > 0 ? $"intended={names}&" : "";
    }

    /// <summary>Warns about node labels (<c>key=value</c>), because the API's answers for nodes have no <c>Warnings</c>.</summary>
    public static void WarnOfNodeLabels(Invocation invocation, IEnumerable<string> labels)
    {
        var pairs = labels.Select(label => KeyValuePair.Create(KeyValue.Cut(label, out var value), value ?? ""));
        foreach (var warning in LabelRegistry.Warnings(LabelTargets.Node, pairs))
        {
            invocation.Error.WriteLine(warning);
        }
    }

    private static IEnumerable<LabelFlag> Of(LabelTargets targets) =>
        KnownLabels.All.Where(label => label.Flag is not null && (label.Targets & targets) != 0).Select(label => new LabelFlag(label));
}
