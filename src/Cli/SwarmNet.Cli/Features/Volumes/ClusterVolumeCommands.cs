using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Reach;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Features.Volumes;

/// <summary><c>volume release</c>, <c>volume ls --cluster</c>, and the warnings of a drain.</summary>
internal sealed class ClusterVolumeCommands : CliFeature
{
    private static Command Release => new()
    {
        Use = "release VOLUME NODE",
        Short = "Give up a node's copy of a volume",
        Long = "Give up a node's copy of a volume. Tasks that wait for it start on other nodes, without its data.\n"
            + "The files stay on the node until the volume is removed there.",
        Example = "{0} volume release data node2",
        Run = invocation =>
        {
            var (volume, node) = (Query.Escape(invocation.Args[0]), Query.Escape(invocation.Args[1]));
            ClusterList.Ask(() => invocation.Context.Client.Post($"/swarmnet/nodes/{node}/volumes/{volume}/release"));
            invocation.Out.WriteLine(invocation.Args[0]);
            return 0;
        },
    };

    public static int List(Invocation invocation)
    {
        if (invocation.Flags.Changed("filter"))
        {
            throw new CliException("conflicting options: --filter cannot be used with --cluster");
        }

        return ClusterList.Write(
            invocation,
            ClusterList.Ask(() => invocation.Context.Client.Get("/swarmnet/cluster/volumes")),
            ListFormat.Asked(invocation.Flags, "{{.Name}}"),
            "{{.Name}}\t{{.Size}}\t{{.Users}}\t{{.Status}}",
            ListFormat.Titles("Name=VOLUME NAME,Size,Users=USED BY,Status"),
            volume =>
            [
                new TemplateRow("*formatter.volumeContext")
                {
                    ["Name"] = volume.Text("Name"),
                    ["Size"] = volume.At("Size").Exists && volume.Number("Size") >= 0 ? Humanize.Size(volume.Number("Size")) : "N/A",
                    ["Users"] = string.Join(", ", volume.Items("Users").Select(user => user.Text())),
                    ["Status"] = volume.Text("Status"),
                },
            ]);
    }

    /// <summary>Prints which tasks a drain of the node separates from their data.</summary>
    public static void WarnOfDrain(CliContext context, string node)
    {
        try
        {
            context.Client.Get($"/swarmnet/nodes/{Query.Escape(node)}/drain-warnings").Items()
                .ForEach(warning => context.Error.WriteLine($"warning: {warning.Text()}"));
        }
        catch (EngineException)
        {
            // Docker and earlier releases lack the route. The update itself reports any other refusal.
        }
    }

    protected override Command Amend(string path, Command command) =>
        path == "volume" ? command.With([Release, .. VolumeTransferCommands.All]) : command;
}
