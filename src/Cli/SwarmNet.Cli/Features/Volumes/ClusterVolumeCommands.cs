using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Commands.Reach;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Cli.Features.Volumes;

/// <summary><c>volume release</c>, <c>volume ls --cluster</c>, and what a drain says of volumes.</summary>
internal sealed class ClusterVolumeCommands : CliFeature
{
    private static Command Release => new()
    {
        Use = "release VOLUME NODE",
        Short = "Give up a node's copy of a volume",
        Long = "Give up a node's copy of a volume. Tasks that wait for it start on other nodes, without its data.\n"
            + "The files stay on the node until you remove them with \"volume rm --node\".\n"
            + "VOLUME can also be the absolute path of a bind mount that keeps a task on the node.",
        Example = "{0} volume release data node2",
        Run = invocation =>
        {
            var (client, name, node) = (invocation.Context.Client, invocation.Args[0], invocation.Args[1]);
            ClusterList.Ask(() => name.StartsWith('/')
                ? client.Call(VolumeCalls.ReleasePath, new(node, name))
                : client.Call(VolumeCalls.Release, new(node, name)));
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
            ClusterList.Ask(() => invocation.Context.Client.Call(VolumeCalls.List)),
            ListFormat.Asked(invocation.Flags, "{{.Name}}"),
            "{{.Name}}\t{{.Size}}\t{{.Users}}\t{{.Status}}",
            ListFormat.Titles("Name=VOLUME NAME,Size,Users=USED BY,Status,Generation"),
            volume =>
            [
                new TemplateRow("*formatter.volumeContext")
                {
                    ["Name"] = volume.Name,
                    ["Size"] = volume.Size is >= 0 and var size ? Humanize.Size(size) : "N/A",
                    ["Users"] = string.Join(", ", volume.Users),
                    ["Status"] = volume.Status + (volume.CopiedAt is not { } copiedAt ? ""
                        : $" ({Humanize.Duration(invocation.Context.Time.GetUtcNow() - copiedAt)} old)"),
                    ["Generation"] = volume.Generation is > 0 and var generation ? $"{generation}" : "",
                },
            ]);
    }

    /// <summary>Prints which tasks a drain of the node separates from their data.</summary>
    public static void WarnOfDrain(CliContext context, string node)
    {
        try
        {
            context.Client.Call(VolumeCalls.DrainWarnings, node).ForEach(warning => context.Error.WriteLine($"warning: {warning}"));
        }
        catch (EngineException)
        {
            // A Docker Engine lacks the route. The update itself reports any other refusal.
        }
    }

    /// <summary>Waits for the volumes that follow their tasks off a drained node, and fails if one cannot.</summary>
    public static void AwaitMoves(CliContext context, string node)
    {
        var state = new DrainMoves();
        try
        {
            var isOver = Convergence.Wait(context, () =>
                (state = context.Client.Call(VolumeCalls.DrainMoves, node)).Failures.Count > 0 || !state.Moving);
            if (!isOver)
            {
                context.Error.WriteLine("Operation continuing in background.");
            }
        }
        catch (EngineException error) when (error.Status == 404)
        {
            // A Docker Engine lacks the route.
        }

        ThrowFailures(context, node, state);
    }

    /// <summary>Fails if all of these tasks stay on a drained node because no other node could take them.</summary>
    public static void ThrowIfRefused(CliContext context, string node, IEnumerable<string> taskIds)
    {
        try
        {
            var state = context.Client.Call(VolumeCalls.DrainMoves, node);
            if (!taskIds.Except(state.RefusedTasks).Any())
            {
                ThrowFailures(context, node, state);
            }
        }
        catch (EngineException error) when (error.Status == 404)
        {
            // A Docker Engine lacks the route.
        }
    }

    private static void ThrowFailures(CliContext context, string node, DrainMoves state)
    {
        if (state.Failures is { Count: > 0 } failures)
        {
            throw new CliException($"{node} is drained, but still has data that should have followed its tasks:\n"
                + string.Concat(failures.Select(failure => $"  {failure}\n")) + $"See `{context.ProgramName} why` for what to do.");
        }
    }

    protected override Command Amend(string path, Command command) =>
        path == "volume" ? command.With([Release, .. VolumeTransferCommands.All]) : command;
}
