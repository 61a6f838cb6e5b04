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
}
