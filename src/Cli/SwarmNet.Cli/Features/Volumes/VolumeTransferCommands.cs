using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Commands.Reach;
using SwarmNet.Cli.Formatting;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Cli.Features.Volumes;

/// <summary><c>volume move</c>, <c>volume failover</c>, <c>volume export</c> and <c>volume import</c>.</summary>
internal static class VolumeTransferCommands
{
    private const string NodeHelp = "Node of the volume (default: the one with its current copy)";

    public static Command[] All =>
    [
        new()
        {
            Use = "move [OPTIONS] VOLUME NODE",
            Short = "Move a volume to another node, with the tasks that use it",
            Long = "Move a volume to another node, with the tasks that use it and their other volumes.\n"
                + "With --from, an old or released copy becomes the current one again, even if both nodes are the same.",
            Example = "{0} volume move data node2",
            Flags = flags =>
            {
                flags.Bool("detach", "d", "Exit immediately instead of waiting for the move");
                flags.AddText("from", NodeHelp);
            },
            Run = Move,
        },
        new()
        {
            Use = "failover VOLUME",
            Short = "Go on from the standby copy of a volume whose node is down",
            Long = "Go on from the standby copy of a volume whose node is down, with the volumes that belong with it.\n"
                + "What was written after that copy is lost to the swarm, and stays on the old node.",
            Example = "{0} volume failover data",
            Run = FailOver,
        },
        .. VolumeLossCommands.All,
        new()
        {
            Use = "export [OPTIONS] VOLUME",
            Short = "Write a volume's files to standard output as a tar archive",
            Example = "{0} volume export data >data.tar",
            Flags = flags =>
            {
                flags.Bool("live", "", "Export a volume that is in use, although the copy may be inconsistent");
                flags.AddText("node", NodeHelp);
            },
            Run = Export,
        },
        new()
        {
            Use = "import [OPTIONS] VOLUME",
            Short = "Create or replace a volume from a tar archive on standard input",
            Example = "{0} volume import --node node2 data <data.tar",
            Flags = flags => flags.AddText("node", NodeHelp),
            Run = Import,
        },
    ];

    /// <summary>Makes the tar archive of <paramref name="write"/> a node's volume, unless <paramref name="confirm"/> then throws.</summary>
    public static void Import(Invocation invocation, string volume, string node, Action<Stream> write, Action confirm)
    {
        var client = invocation.Context.Client;

        // Without an ID the manager only checks, so that a refusal comes before the upload.
        client.Call(VolumeCalls.Import, new(volume, node));
        using var archive = new ArchiveContent(write);
        var id = client.Upload(TransferCalls.Stage, new(volume), archive, new(node)).ID;
        confirm();
        Install(invocation, volume, node, id);
    }

    /// <summary>Makes a copy that the node has staged the volume's current one.</summary>
    public static void Install(Invocation invocation, string volume, string node, string id)
    {
        if (invocation.Context.Client.Call(VolumeCalls.Import, new(volume, node, id)).Replaced is { Length: > 0 } old)
        {
            invocation.Error.WriteLine($"The earlier data is now in the volume {old}.");
        }
    }

    private static int Move(Invocation invocation)
    {
        var (client, name) = (invocation.Context.Client, invocation.Args[0]);
        var begun = ClusterList.Ask(() => client.Call(VolumeCalls.Move, new(name, invocation.Args[1], invocation.Flags.Text("from"))));
        var shown = 0L;
        var isOver = invocation.Flags.IsSet("detach") || Convergence.Wait(invocation.Context, () =>
        {
            var state = client.Call(VolumeCalls.ShowMove, new(name, begun.ID, invocation.Args[1]));
            if (state.Error is { Length: > 0 } error)
            {
                throw new CliException($"volume {name} was not moved: {error}");
            }

            if (state.Bytes > shown)
            {
                invocation.Error.WriteLine($"{name}: {Humanize.Size(shown = state.Bytes.Value)} copied");
            }

            return state.Done == true;
        });
        invocation.Out.WriteLine(isOver ? name : "Operation continuing in background.");
        return 0;
    }

    private static int FailOver(Invocation invocation)
    {
        var client = invocation.Context.Client;
        var begun = ClusterList.Ask(() => client.Call(VolumeCalls.FailOver, invocation.Args[0]));
        var names = begun.Volumes;
        invocation.Error.WriteLine($"The standby copy on {begun.Node} takes over. That loses {begun.Loses}. "
            + $"{begun.LostNode} keeps its data, and will not use it again.");
        var isOver = Convergence.Wait(invocation.Context, () => names.TrueForAll(name =>
        {
            var state = client.Call(VolumeCalls.ShowMove, new(name, null, begun.NodeID));
            return state.Error is { Length: > 0 } error
                ? throw new CliException($"volume {name} has not failed over: {error}")
                : state.Done == true;
        }));
        invocation.Out.WriteLine(isOver ? string.Join('\n', names) : "Operation continuing in background.");
        return 0;
    }

    private static int Export(Invocation invocation)
    {
        if (invocation.Context.OutputIsTerminal)
        {
            throw new CliException("refusing to write an archive to a terminal: redirect the output");
        }

        var target = new ExportTarget(invocation.Args[0], Live: invocation.Flags.IsSet("live"));
        using var source = invocation.Context.Client.Call(TransferCalls.Export, target, new CallOptions(NodeOf(invocation)));
        using var output = invocation.Context.OpenOutput(false);
        try
        {
            var archive = new ArchiveOutput(output);
            Copy(invocation, source, archive.Write);
            archive.Complete();
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            throw new CliException($"the archive is incomplete: {e.Message}");
        }

        OutputFile.Sync(output);
        return 0;
    }

    private static int Import(Invocation invocation)
    {
        using var input = invocation.Context.OpenInput();
        Import(invocation, invocation.Args[0], NodeOf(invocation), target => Copy(invocation, input, target.Write), static () => { });
        invocation.Out.WriteLine(invocation.Args[0]);
        return 0;
    }

    private static string NodeOf(Invocation invocation) => invocation.Flags.Text("node") is { Length: > 0 } node ? node
        : ClusterList.Ask(() => invocation.Context.Client.Call(VolumeCalls.Locate, invocation.Args[0])).NodeID;

    private static void Copy(Invocation invocation, Stream source, Action<ReadOnlySpan<byte>> write)
    {
        var (buffer, total, time) = (new byte[256 << 10], 0L, invocation.Context.Time);
        for (var shownAt = time.GetTimestamp(); source.Read(buffer) is > 0 and var count;)
        {
            write(buffer.AsSpan(0, count));
            total += count;
            if (time.GetElapsedTime(shownAt) > TimeSpan.FromSeconds(2))
            {
                shownAt = time.GetTimestamp();
                invocation.Error.WriteLine($"{invocation.Args[0]}: {Humanize.Size(total)} copied");
                invocation.Error.Flush();
            }
        }
    }
}
