using System.Text.RegularExpressions;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Features;
using SwarmNet.Features.Planning;

namespace SwarmNet.Cli.Commands.Plans;

/// <summary>Keeps the values that may be passwords out of a plan's output, which often ends up in the log of a pipeline. Pure.</summary>
internal static partial class PlanValues
{
    public const string Flag = "show-values";
    public const string Hidden = "(hidden)";

    public static void AddFlag(FlagSet flags) =>
        flags.Bool(Flag, "", "Show the values of variables, commands, labels and driver options in the plan");

    /// <summary>Whether either value of a changed field may hold a password.</summary>
    public static bool IsConfidential(FieldChange change) => ConfidentialField().IsMatch(change.Field)
        || ConfidentialValue().IsMatch(change.From ?? "") || ConfidentialValue().IsMatch(change.To ?? "");

    /// <summary>The plan with <see cref="Hidden"/> for those values. An absent value stays absent.</summary>
    public static LeaderPlan Hide(LeaderPlan plan)
    {
        if (!plan.Steps.SelectMany(step => step.Changes).Any(IsConfidential))
        {
            return plan;
        }

        var steps = plan.Steps.ConvertAll(step => step with { Changes = step.Changes.ConvertAll(Hide) });
        return new(Json.Parse(FeatureJson.Wire.ToBytes(new PlanAnswer { Steps = steps })));
    }

    private static FieldChange Hide(FieldChange change) => IsConfidential(change)
        ? change with { From = change.From is null ? null : Hidden, To = change.To is null ? null : Hidden }
        : change;

    // Variables, commands, the options of drivers, and all labels but our own. Two of ours hold a command or an address.
    [GeneratedRegex(
        @"\.Env\[|\.(Command|Args|Test)$|(Options|DriverOpts)\[|Labels\[(?!com\.docker\.stack\.|swarmnet\.(?!pre-stop|health-http))",
        RegexOptions.IgnoreCase)]
    private static partial Regex ConfidentialField();

    // A login or a credential's assignment, and the JSON of a mount or network with options, or with a label that is not ours.
    [GeneratedRegex(
        """://[^/\s]*@|^[^:/\s]+:[^/\s]+@(?!sha256:)|(password|secret|token)=|"(Options|DriverOpts)":\{"|"Labels":\{"""
            + """("(com\.docker\.stack|swarmnet)\.[^"]*":"([^"\\]|\\.)*",)*"(?!com\.docker\.stack\.|swarmnet\.)""",
        RegexOptions.IgnoreCase)]
    private static partial Regex ConfidentialValue();
}
