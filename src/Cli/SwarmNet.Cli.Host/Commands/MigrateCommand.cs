using SwarmNet.Ca;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Migration;
using SwarmNet.Daemon;
using SwarmNet.Features.Migration;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands;

/// <summary>
/// <c>swarm migrate</c>. With a file, <c>--from</c> or <c>--dry-run</c> it only converts a manager's files, without a daemon.
/// </summary>
internal static class MigrateCommand
{
    public static Command Command => new()
    {
        Use = "migrate [OPTIONS] [FILE]",
        Short = "Migrate this host from Docker's swarm mode, or back",
        Long = "Migrate this host from Docker's swarm mode, or back. Begin with the leader. The host keeps its node ID, tasks,\n"
            + "volumes, images and settings. Run the command again to continue after an interruption. Needs root, systemd and rsync.\n\n"
            + "With FILE, only convert a Docker manager's state to a backup for \"swarm restore\".",
        Flags = Flags,
        Run = Run,
        Example = "{0} migrate --check\n{0} migrate\n{0} migrate --back --return-data",
    };

    private static void Flags(FlagSet flags)
    {
        flags.Bool("back", "", "Go back to Docker");
        flags.Bool("check", "", "Only check this host, and list what would happen");
        flags.AddText("config-file", "The daemon's configuration file", DaemonConfiguration.DefaultFile);
        flags.Bool("dry-run", "", "List what FILE would hold, and write nothing");
        flags.Bool("force", "f", "Leave out what cannot be migrated");
        flags.AddText("from", "Docker's swarm folder to convert to FILE", "/var/lib/docker/swarm");
        flags.Bool("return-data", "", "With --back, replace Docker's volumes with the newer ones");
    }

    private static int Run(Invocation invocation)
    {
        var flags = invocation.Flags;
        if (invocation.Args.Count > 0 || flags.ChangedAny("from", "dry-run"))
        {
            return flags.ChangedAny("back", "check", "config-file", "return-data")
                ? throw new CliException("--back, --check, --config-file and --return-data do not go with FILE, --from or --dry-run")
                : WriteBackup(invocation);
        }

        return flags.IsSet("back") && flags.ChangedAny("check", "force")
            ? throw new CliException("--back does not go with --check or --force")
            : !flags.IsSet("back") && flags.Changed("return-data") ? throw new CliException("--return-data needs --back")
            : HostMigration.Run(invocation);
    }

    private static int WriteBackup(Invocation invocation)
    {
        var folder = invocation.Flags.Text("from") is { Length: > 0 } from ? from : throw new CliException("--from needs a folder");
        var path = invocation.Flags.IsSet("dry-run") ? null : Destination(invocation, folder);
        var migration = Convert(invocation, folder);
        Print(invocation, migration);
        if (path is null)
        {
            return 0;
        }

        if (migration.LeftOut.Count > 0 && !invocation.Flags.IsSet("force"))
        {
            throw new CliException("nothing was written: replace the objects that cannot be migrated, "
                + "or use --force, and the takeover will stop their tasks");
        }

        invocation.Out.WriteLine();
        SwarmBackupCommands.Save(invocation, path, migration.Backup);
        if (File.Exists(Path.Combine(folder, "docker-state.json")) && DockerNode.AddressesIn(folder).DataPath is { Length: > 0 } dataPath)
        {
            invocation.Out.WriteLine(Printable.Of($"Restore it with --data-path-addr {dataPath}, as Docker had."));
        }

        return 0;
    }

    private static string Destination(Invocation invocation, string folder)
    {
        if (invocation.Args is not [{ Length: > 0 } path])
        {
            throw new CliException("name the file to write, or use --dry-run");
        }

        if (OutputFile.IsStandardOutput(invocation.Context, path))
        {
            throw new CliException("the report goes to standard output, so the backup cannot: name a file");
        }

        return Path.GetFullPath(path).StartsWith(Path.GetFullPath(folder).TrimEnd('/') + "/", StringComparison.Ordinal)
            ? throw new CliException($"{path} is in Docker's folder, which must stay unchanged: name a file elsewhere")
            : path;
    }

    private static DockerMigration Convert(Invocation invocation, string folder)
    {
        try
        {
            return DockerMigration.Of(DockerState.Read(folder, AskUnlockKey), TimeProvider.System.GetUtcNow());
        }
        catch (Exception e) when (e is MigrationException or CopyException)
        {
            throw new CliException(Printable.Of(e.Message));
        }

        UnlockKey AskUnlockKey() => UnlockKey.TryParse(SwarmCommands.ReadUnlockKey(invocation), out var key) ? key
            : throw new CliException("Docker's state is locked: give its unlock key (SWMKEY-1-...) on standard input");
    }

    private static void Print(Invocation invocation, DockerMigration migration)
    {
        var store = migration.Store;
        Line($"Swarm {store.Clusters[0].Id} with its CA and join tokens, at log entry {store.VersionIndex}:");
        List("Nodes", store.Nodes.Select(MigrationWarnings.NameOf));
        List("Networks", store.Networks.Select(network => network.Ipam is { Configs.Count: > 0 } ipam
            ? $"{network.Spec.Annotations.Name} ({string.Join(' ', ipam.Configs.Select(config => config.Subnet))})"
            : network.Spec.Annotations.Name));
        List("Services", store.Services.Select(service => service.Spec.Annotations.Name));
        List("Secrets", store.Secrets.Select(secret => secret.Spec.Annotations.Name));
        List("Configs", store.Configs.Select(config => config.Spec.Annotations.Name));
        var running = store.Tasks.Count(task => task.Status.State == Protocol.TaskState.Running);
        Line($"  Tasks:    {store.Tasks.Count} ({running} running)");
        Section("Cannot be migrated:", migration.LeftOut);
        Section("Warnings:", migration.Warnings);

        void Line(string text) => invocation.Out.WriteLine(Printable.Of(text));

        void List(string kind, IEnumerable<string> names) =>
            Line($"  {kind + ":",-9} {string.Join(", ", names.Order(StringComparer.Ordinal).DefaultIfEmpty("none"))}");

        void Section(string title, IReadOnlyList<string> lines)
        {
            if (lines.Count > 0)
            {
                invocation.Out.WriteLine($"\n{title}");
            }

            foreach (var line in lines)
            {
                Line($"  {line}");
            }
        }
    }
}
