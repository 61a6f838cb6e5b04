using System.Text.RegularExpressions;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands.Plans;

/// <summary>Keeps the values that may be passwords out of a plan's output, which often ends up in the log of a pipeline. Pure.</summary>
internal static partial class PlanValues
{
    public const string Flag = "show-values";
    public const string Hidden = "(hidden)";

    private const string Credential = "(pass|pwd|secret|token|auth|key|credential)";

    public static void AddFlag(FlagSet flags) =>
        flags.Bool(Flag, "", "Show the values of variables, commands and driver options in the plan");

    /// <summary>Whether either value of a changed field may hold a password.</summary>
    public static bool IsConfidential(string field, string from, string to) =>
        ConfidentialField().IsMatch(field) || ConfidentialValue().IsMatch(from) || ConfidentialValue().IsMatch(to);

    /// <summary>The answer of <c>POST /swarm/plan</c> with <see cref="Hidden"/> for those values. An absent value stays absent.</summary>
    public static Json Hide(Json plan)
    {
        var copy = plan.ToNode();
        var changes = (copy["Steps"]?.AsArray() ?? []).SelectMany(step => step!["Changes"]?.AsArray() ?? []).Select(change => change!)
            .Where(change => IsConfidential((string?)change["Field"] ?? "", (string?)change["From"] ?? "", (string?)change["To"] ?? ""))
            .ToList();
        foreach (var change in changes)
        {
            foreach (var side in ((string[])["From", "To"]).Where(side => change[side] is not null))
            {
                change[side] = Hidden;
            }
        }

        return changes.Count == 0 ? plan : Json.Parse(copy.ToJsonString());
    }

    // Variables, commands, the options of drivers, and labels whose names speak of a credential.
    [GeneratedRegex(
        @"\.Env\[|\.(Command|Args|Test)$|(Options|DriverOpts)\[|Labels\[(swarmnet\.(pre-stop|health-http)|.*" + Credential + ")",
        RegexOptions.IgnoreCase)]
    private static partial Regex ConfidentialField();

    // A login or a credential's assignment, and the JSON of a mount or network with options, or with a label named like a credential.
    [GeneratedRegex(
        """://[^/\s]*@|^[^:/\s]+:[^/\s]+@(?!sha256:)|(password|secret|token)=|"(Options|DriverOpts)":\{"|"Labels":\{[^}]*""" + Credential,
        RegexOptions.IgnoreCase)]
    private static partial Regex ConfidentialValue();
}
