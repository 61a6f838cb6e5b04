using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Flags;

/// <summary>Flags of the stack commands: names and help texts of Docker's CLI.</summary>
internal static class StackFlags
{
    public static void Ls(FlagSet flags) => flags.AddText("format", FlagTexts.ListFormat);

    public static void Ps(FlagSet flags)
    {
        flags.AddFilter();
        flags.AddText("format", FlagTexts.ListFormat);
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
        Rollout(flags);
        flags.AddText("plan", "Apply a plan saved by \"stack plan --output\", unless the swarm has changed since");
    }

    /// <summary>Those that decide how a plan is applied.</summary>
    public static void Rollout(FlagSet flags)
    {
        Stacks.MixedVolumeChoice.AddFlag(flags);
        flags.Bool("detach", "d", "Exit immediately instead of waiting for the stack services to converge");
        flags.Bool("overtake", "", "Do not wait for an earlier deployment, even if that stops its running migration");
        flags.Bool("quiet", "q", "Suppress progress output");
        flags.AddDuration("timeout", "Fail if the services have not converged by then (ns|us|ms|s|m|h)");
        flags.Bool("with-registry-auth", "", "Send registry authentication details to Swarm agents");
    }

    public static void Plan(FlagSet flags)
    {
        Request(flags);
        Stacks.MixedVolumeChoice.AddFlag(flags);
        flags.AddText("format", "Print the plan as \"json\"", check: OneOf("json"));
        Plans.PlanValues.AddFlag(flags);
        flags.AddText("output,o", "Save the plan for \"stack deploy --plan\"");
    }

    /// <summary>Those that decide what a plan is.</summary>
    public static void Request(FlagSet flags)
    {
        Files(flags);
        StackBuilds.AddFlags(flags);
        flags.AddText("images", "Replace every service's image with this one, sleeping, to try the files");
        flags.Bool("prune", "", "Prune services that are no longer referenced");
        flags.Bool("reset-scale", "", "Set services that were scaled or stopped by hand back to the files' replicas");
        flags.Add(
            "resolve-image", "", FlagKind.Text, "string",
            "Query the registry to resolve image digest and supported platforms (\"always\", \"changed\", \"never\") (default \"always\")", "always", OneOf("always", "changed", "never"));
    }

    private static void Files(FlagSet flags)
    {
        flags.AddStrings("compose-file,c", "Path to a Compose file, or \"-\" to read from stdin");
        flags.AddStrings("file,f", "Path to a Compose file or a bundle (.dab)");
        flags.Add(new Flag("bundle-file", "", FlagKind.Strings, "strings", "Path to a bundle (.dab)") { Hidden = true });
        flags.AddList("env-file", "Read variables from this file instead of .env");
        flags.AddStrings("profile", "Include the services of this profile");
        flags.Bool("strict", "", "Treat warnings about the files as errors");
    }

    public static Action<string> OneOf(params string[] words) =>
        text => _ = words.Contains(text) ? text : throw new FormatException($"expected {string.Join(" or ", words)}");
}
