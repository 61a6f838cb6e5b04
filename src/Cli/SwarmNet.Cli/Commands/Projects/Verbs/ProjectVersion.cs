using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>project version</c>. Installers compare it with releases of Compose, so it is not SwarmNet's own number.</summary>
internal static class ProjectVersion
{
    private const string Followed = "5.5.1";

    public static Command Command =>
        ProjectVerb.Make("version [OPTIONS]", "Show the version of Compose that these commands follow", Declare, Run);

    private static void Declare(FlagSet flags)
    {
        flags.AddText("format,f", "Format of the output (\"pretty\", \"json\")", "pretty", StackFlags.OneOf("pretty", "json"));
        flags.Bool("short", "", "Print only the number");
    }

    private static int Run(Invocation invocation)
    {
        invocation.Out.WriteLine(invocation.Flags.Text("format") switch
        {
            _ when invocation.Flags.IsSet("short") => Followed,
            "json" => $$"""{"version":"v{{Followed}}"}""",
            _ => $"Docker Compose version v{Followed}-swarmnet",
        });
        return 0;
    }
}
