using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.EngineApi;
using SwarmNet.Features.Backups;

namespace SwarmNet.Cli.Commands;

/// <summary><c>swarm backup</c> and <c>swarm restore</c>, which Docker does not have.</summary>
internal static class SwarmBackupCommands
{
    public static Command Backup => new()
    {
        Use = "backup FILE",
        Short = "Write a backup of the swarm to a file, or with - to standard output",
        Run = WriteBackup,
        Example = "{0} backup /backup/swarm-$(date +%F)",
    };

    public static Command Restore => new()
    {
        Use = "restore [OPTIONS] FILE",
        Short = "Restore a swarm from a backup, with this node as its only manager",
        Flags = SwarmFlags.Restore,
        Run = RestoreBackup,
        Example = "{0} restore --advertise-addr 10.0.0.7 /backup/swarm-2026-11-21",
    };

    private static int WriteBackup(Invocation invocation)
    {
        var path = invocation.Args[0] is { Length: > 0 } named ? named
            : throw new CliException("name the file to write, or - for standard output");
        var file = invocation.Context.Client.GetBytes(SwarmBackupCalls.Backup.PathOf(None.Value));
        if (BackupCodec.VersionOf(file) is > BackupCodec.FormatVersion and var version)
        {
            throw new CliException(
                $"the daemon sent a backup of format {version}, and this release can verify format {BackupCodec.FormatVersion}: "
                + "nothing was written, run the command with the daemon's release");
        }

        if (!BackupCodec.IsWhole(file))
        {
            throw new CliException("what the daemon sent is not a whole backup: nothing was written, try again");
        }

        Save(invocation, path, file);
        return 0;
    }

    /// <summary>Writes a backup for its owner alone, and says how to keep it.</summary>
    internal static void Save(Invocation invocation, string path, byte[] file)
    {
        var isPiped = OutputFile.IsStandardOutput(invocation.Context, path);
        if (isPiped && invocation.Context.OutputIsTerminal)
        {
            throw new CliException("refusing to write a backup to a terminal: redirect the output, or name a file");
        }

        try
        {
            OutputFile.Write(invocation.Context, path, output => output.Write(file));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException($"the backup could not be written to {path}: {e.Message}");
        }

        var notes = isPiped ? invocation.Error : invocation.Out;
        notes.WriteLine($"Swarm backed up to {(isPiped ? "standard output" : path)} ({file.Length} bytes).");
        notes.WriteLine(BackupCodec.IsSealed(file)
            ? "It is sealed with the swarm's unlock key of this moment: keep that key too."
            : "It holds the swarm's secrets and the key of its CA: keep it where nobody else can read it.");
    }

    private static int RestoreBackup(Invocation invocation)
    {
        var flags = invocation.Flags;
        using var file = Open(invocation.Context, invocation.Args[0]);
        Span<byte> start = stackalloc byte[16];
        var isSealed = BackupCodec.IsSealed(start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)]);
        file.Position = 0;
        if (isSealed && invocation.Args[0] == "-")
        {
            throw new CliException("this backup is sealed, and standard input is needed for its unlock key: restore it from a file");
        }

        KeyValuePair<string, string>[] headers =
            isSealed ? [new(SwarmBackupCalls.UnlockKeyHeader, SwarmCommands.ReadUnlockKey(invocation))] : [];
        var query = new SwarmRestoreQuery(
            flags.Text("listen-addr"), flags.Text("advertise-addr"), flags.Text("data-path-addr"), flags.IsSet("force"));
        var id = invocation.Context.Client.Call(SwarmBackupCalls.Restore, query, file, new(Headers: headers)).NodeID;

        invocation.Out.WriteLine($"Swarm restored: current node ({id}) is now its only manager.\n");
        invocation.Out.WriteLine("Nodes that know this address come back by themselves. On any other node, leave the old swarm with --force, and join:\n");
        SwarmCommands.PrintJoinCommand(invocation, id, worker: true, manager: true);
        invocation.Out.WriteLine("This backup has no volumes, images or mounted files. If hosts are lost, remove their nodes, and bring");
        invocation.Out.WriteLine("each project back with `swarm stack restore --replace FILE`.");
        return 0;
    }

    private static Stream Open(CliContext context, string path)
    {
        try
        {
            var input = path == "-" ? context.OpenInput() : File.OpenRead(path);
            if (input.CanSeek && path != "-")
            {
                return input;
            }

            using (input)
            {
                return new MemoryStream(BoundedInput.Bytes(input, "the backup", maxBytes: 1 << 30));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException($"the backup cannot be read: {e.Message}");
        }
    }
}
