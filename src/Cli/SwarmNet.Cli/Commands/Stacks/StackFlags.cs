using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Flags;

/// <summary>Flags of the stack commands: names and help texts of Docker's CLI.</summary>
internal static class StackFlags
{
    public static void Ls(FlagSet flags) => flags.Add("format", "", FlagKind.Text, "string", FlagTexts.ListFormat);

    public static void Ps(FlagSet flags)
    {
        flags.Add("filter", "f", FlagKind.List, "filter", "Filter output based on conditions provided", check: FlagChecks.Filter);
        flags.Add("format", "", FlagKind.Text, "string", FlagTexts.ListFormat);
        flags.Bool("no-resolve", "", "Do not map IDs to Names");
        flags.Bool("no-trunc", "", "Do not truncate output");
        flags.Bool("quiet", "q", "Only display task IDs");
    }

    public static void Rm(FlagSet flags) => flags.Bool("detach", "d", "Do not wait for stack removal");

    public static void Config(FlagSet flags)
    {
        Files(flags);
        flags.Add("format", "", FlagKind.Text, "string", "Format of the output (\"yaml\", \"json\") (default \"yaml\")", "yaml", OneOf("yaml", "json"));
        flags.Bool("skip-interpolation", "", "Skip interpolation and output only merged config");
    }

    public static void Deploy(FlagSet flags)
    {
        Request(flags);
        flags.Bool("detach", "d", "Exit immediately instead of waiting for the stack services to converge");
        flags.Add("plan", "", FlagKind.Text, "string", "Apply a plan saved by \"stack plan --output\", unless the swarm has changed since");
        flags.Bool("quiet", "q", "Suppress progress output");
        flags.Add("timeout", "", FlagKind.Duration, "duration", "Fail if the services have not converged by then (ns|us|ms|s|m|h)");
        flags.Bool("with-registry-auth", "", "Send registry authentication details to Swarm agents");
    }

    public static void Plan(FlagSet flags)
    {
        Request(flags);
        flags.Add("format", "", FlagKind.Text, "string", "Print the plan as \"json\"", check: OneOf("json"));
        flags.Add("output", "o", FlagKind.Text, "string", "Save the plan for \"stack deploy --plan\"");
    }

    /// <summary>Those that decide what a plan is.</summary>
    public static void Request(FlagSet flags)
    {
        Files(flags);
        flags.Add("images", "", FlagKind.Text, "string", "Replace every service's image with this one, sleeping, to try the files");
        flags.Bool("prune", "", "Prune services that are no longer referenced");
        flags.Bool("reset-scale", "", "Set services that were scaled or stopped by hand back to the files' replicas");
        flags.Add(
            "resolve-image", "", FlagKind.Text, "string",
            "Query the registry to resolve image digest and supported platforms (\"always\", \"changed\", \"never\") (default \"always\")", "always", OneOf("always", "changed", "never"));
    }

    private static void Files(FlagSet flags)
    {
        flags.Add("compose-file", "c", FlagKind.Strings, "strings", "Path to a Compose file, or \"-\" to read from stdin");
        flags.Add("file", "f", FlagKind.Strings, "strings", "Path to a Compose file or a bundle (.dab)");
        flags.Add(new Flag("bundle-file", "", FlagKind.Strings, "strings", "Path to a bundle (.dab)") { Hidden = true });
        flags.Add("env-file", "", FlagKind.List, "list", "Read variables from this file instead of .env");
        flags.Add("profile", "", FlagKind.Strings, "strings", "Include the services of this profile");
        flags.Bool("strict", "", "Treat warnings about the files as errors");
    }

    private static Action<string> OneOf(params string[] words) =>
        text => _ = words.Contains(text) ? text : throw new FormatException($"expected {string.Join(" or ", words)}");
}
