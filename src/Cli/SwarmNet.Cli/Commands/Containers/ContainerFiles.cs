using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;

namespace SwarmNet.Cli.Commands;

/// <summary>What a container has written: <c>diff</c>, <c>commit</c>, <c>export</c>.</summary>
internal static class ContainerFiles
{
    public static Command Diff => new()
    {
        Use = "diff CONTAINER",
        Short = "Inspect changes to files or directories on a container's filesystem",
        AliasPaths = ["container diff", "diff"],
        Complete = ContainerCommands.AllContainerNames,
        Run = invocation =>
        {
            foreach (var change in invocation.Context.Client.GetAll<FileChange>($"/containers/{Query.Name(invocation.Args[0])}/changes"))
            {
                var kind = change.Kind switch { 0 => 'C', 1 => 'A', _ => 'D' };
                invocation.Out.WriteLine($"{kind} {change.Path}");
            }

            return 0;
        },
    };

    public static Command Commit => new()
    {
        Use = "commit [OPTIONS] CONTAINER [REPOSITORY[:TAG]]",
        Short = "Create a new image from a container's changes",
        Interspersed = false,
        Flags = ContainerFlags.Commit,
        AliasPaths = ["container commit", "commit"],
        Complete = ContainerCommands.AllContainerNames,
        Run = CommitContainer,
    };

    public static Command Export => new()
    {
        Use = "export [OPTIONS] CONTAINER",
        Short = "Export a container's filesystem as a tar archive",
        Flags = ContainerFlags.Export,
        AliasPaths = ["container export", "export"],
        Complete = ContainerCommands.AllContainerNames,
        Run = ExportContainer,
    };

    private static int CommitContainer(Invocation invocation)
    {
        var flags = invocation.Flags;
        var query = new Query { ["container"] = invocation.Args[0] };
        if (invocation.Args.Count > 1)
        {
            (query["repo"], query["tag"]) = ImageCommands.Split(invocation.Args[1]);
        }

        foreach (var (flag, name) in new[] { ("author", "author"), ("message", "comment") })
        {
            if (flags.Text(flag).Length > 0)
            {
                query[name] = flags.Text(flag);
            }
        }

        if (flags.Changed("pause") && flags.Changed("no-pause"))
        {
            throw new CliException("conflicting options: --no-pause and --pause cannot be used together");
        }

        if (!flags.IsSet("pause") || flags.IsSet("no-pause"))
        {
            query["pause"] = "0";
        }

        var changes = string.Concat(flags.List("change").Select(change => "&changes=" + Query.Escape(change)));
        invocation.Out.WriteLine(invocation.Context.Client.Post<CreateContainerResponse>($"/commit?{query}{changes}").ID);
        return 0;
    }

    private static int ExportContainer(Invocation invocation)
    {
        var file = invocation.Flags.Text("output");
        var isPiped = OutputFile.IsStandardOutput(invocation.Context, file);
        if (isPiped && invocation.Context.OutputIsTerminal)
        {
            throw new CliException("cowardly refusing to save to a terminal. Use the -o flag or redirect");
        }

        using var response = invocation.Context.Client.Send(HttpMethod.Get, $"/containers/{Query.Name(invocation.Args[0])}/export");
        var earlier = isPiped ? null : OutputFile.FindRegular(file);

        // An export is not private, unless the file that it replaces is. The umask still applies.
        const int ReadAndWriteForAll = 0b110_110_110;
        var mode = (UnixFileMode)((earlier?.Mode ?? ReadAndWriteForAll) & ReadAndWriteForAll);
        OutputFile.Write(invocation.Context, file, Write, mode);
        return 0;

        void Write(Stream output)
        {
            if (earlier is { } old && output is FileStream aside && OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess)
            {
                Linux.FileNodes.ChangeOwner(aside.Name, old.Uid, old.Gid);
            }

            ArchivePassage.Copy(response.Content.ReadAsStream(), output);
        }
    }
}
