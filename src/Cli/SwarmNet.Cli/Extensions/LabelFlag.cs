using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Extensions;

/// <summary>A flag <c>--NAME</c> that is the label <c>swarmnet.NAME</c> of a service or of the swarm. The manager judges its value; an empty one removes the label.</summary>
/// <param name="Name">Without dashes.</param>
/// <param name="TypeName">What help shows behind it.</param>
/// <param name="Usage">Its help.</param>
internal sealed record LabelFlag(string Name, string TypeName, string Usage)
{
    private static readonly LabelFlag s_strategy = new("strategy", "string", "How nodes are chosen for tasks (\"spread\", \"binpack\", \"random\")");

    private static readonly LabelFlag s_certGrace = new("cert-grace", "duration", "How long a node's expired certificate is still renewed, 0 for not at all (default 30d)");

    private static readonly LabelFlag[] s_ofService =
    [
        s_strategy,
        new("move-order", "string", "Order of tasks when their node is drained (\"start-first\", \"stop-first\") (default: the update order)"),
        new("move-timeout", "duration", "How long the new task of a start-first move may take to run (default 5m)"),
    ];

    public static IEnumerable<LabelFlag> OfService => s_ofService.Concat(CliExtension.All.SelectMany(extension => extension.ServiceFlags));

    public static IEnumerable<LabelFlag> OfSwarm => CliExtension.All.SelectMany(extension => extension.SwarmFlags).Concat([s_strategy, s_certGrace]);

    /// <summary>It is a label of the service's containers instead, so that a change replaces the tasks.</summary>
    public bool IsOfContainer { get; init; }

    public static void Declare(IEnumerable<LabelFlag> all, FlagSet flags)
    {
        foreach (var flag in all)
        {
            flags.Add(flag.Name, "", FlagKind.Text, flag.TypeName, flag.Usage);
        }
    }

    /// <summary>The labels with those of the flags in them that were given.</summary>
    public static IDictionary<string, string>? Apply(IEnumerable<LabelFlag> all, FlagSet flags, IDictionary<string, string>? labels, bool ofContainer = false)
    {
        foreach (var name in all.Where(flag => flag.IsOfContainer == ofContainer).Select(flag => flag.Name).Where(flags.Changed))
        {
            labels ??= new Dictionary<string, string>();
            labels.Remove("swarmnet." + name);
            if (flags.Text(name) is { Length: > 0 } value)
            {
                labels["swarmnet." + name] = value;
            }
        }

        return labels;
    }
}
