using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.Migration;
using SwarmNet.Features.Volumes.Copying;

namespace SwarmNet.Cli.Migration;

/// <summary><c>swarm migrate</c> without a file: this host changes from Docker to SwarmNet, or back.</summary>
internal sealed class HostMigration(Invocation invocation, MigratingHost host, JournalFile file)
{
    private FlagSet Flags => invocation.Flags;

    public static int Run(Invocation invocation)
    {
        if (!Environment.IsPrivilegedProcess)
        {
            throw new CliException("A migration reads Docker's files and stops it. Run the command as root.");
        }

        using var host = new MigratingHost(invocation, Path.GetFullPath(invocation.Flags.Text("config-file")));
        using var file = new JournalFile(host.Folder);
        var migration = new HostMigration(invocation, host, file);
        try
        {
            return invocation.Flags.IsSet("back") ? migration.GoBack() : migration.Migrate();
        }
        catch (Exception e) when (e is MigrationException or CopyException)
        {
            throw new CliException(Protocol.Printable.Of(e.Message));
        }
    }

    private int Migrate()
    {
        var journal = file.Load() is { Step: not MigrationStep.WentBack } begun ? begun : null;
        var first = MigrationOrder.Resume(journal?.Step ?? MigrationStep.CopySettings, DockerService.Answers);
        if (first == MigrationStep.Migrated)
        {
            host.Say("This host has been migrated. Nothing was changed.");
            return 0;
        }

        var findings = first == MigrationStep.CopySettings ? new Findings() : null;
        if (findings is not null)
        {
            journal = new HostCheck(host, findings, isEarly: Flags.IsSet("check")).Run(journal);
            findings.Print(invocation.Out);
            invocation.Out.Flush();
            if (!findings.Allow(Flags.IsSet("force")))
            {
                throw new CliException("The check has failed. Docker keeps running.");
            }
        }

        if (Flags.IsSet("check"))
        {
            host.Say(first == MigrationStep.CopySettings ? "The check has passed. Nothing was changed."
                : "Docker has been stopped for a migration that is not finished. Run \"swarm migrate\".");
            return first == MigrationStep.CopySettings ? 0 : 1;
        }

        var steps = new ForwardSteps(host, Flags.IsSet("force"), findings);
        Perform(journal!, first, steps.Perform, "Run \"swarm migrate\" to continue, or \"swarm migrate --back\".");
        host.Say("This host has been migrated.");
        return 0;
    }

    private int GoBack()
    {
        if (file.Load() is not { Step: not MigrationStep.WentBack } journal)
        {
            host.Say("This host has no migration to undo. Nothing was changed.");
            return 0;
        }

        new GracefulStop(new DockerNode(journal.DockerRoot), host.Say).ResumeShims();
        var steps = new BackSteps(host);
        if (!MigrationOrder.IsGoingBack(journal.Step))
        {
            steps.Check(journal);
        }

        if (!MigrationOrder.HasTakenOver(journal.Step))
        {
            // The copies may have filled the disk, and the journal has to be written.
            host.Staged.Discard();
        }

        journal = MigrationOrder.TurnBack(journal, AskForData);
        if (Flags.Changed("return-data") && MigrationOrder.HasTakenOver(journal.Reached)
            && Flags.IsSet("return-data") != journal.ReturnsData)
        {
            journal = journal.Step <= MigrationStep.FinishReturn ? journal with { ReturnsData = !journal.ReturnsData }
                : throw new CliException("It is too late to change --return-data. Run the command without it.");
        }

        Perform(journal, journal.Step, steps.Perform, "Run \"swarm migrate --back\" to continue.");
        host.Say("This host runs Docker again. SwarmNet's volumes and images are still there.");
        return 0;
    }

    private bool AskForData()
    {
        if (Flags.Changed("return-data"))
        {
            return Flags.IsSet("return-data");
        }

        const string Stale = "Docker's volumes are as they were when it stopped.";
        if (!invocation.Context.InputIsTerminal)
        {
            throw new CliException($"{Stale} Give --return-data to replace them with the newer ones, or --return-data=false.");
        }

        invocation.Out.Write($"{Stale} Replace them with the newer ones? [y/n] ");
        invocation.Out.Flush();
        return BoundedInput.Line(invocation.Context).Trim().ToUpperInvariant() switch
        {
            "Y" or "YES" => true,
            "N" or "NO" => false,
            _ => throw new CliException("Answer y or n. Nothing was changed."),
        };
    }

    private void Perform(
        MigrationJournal journal, MigrationStep first, Func<MigrationStep, MigrationJournal, MigrationJournal> perform, string remedy)
    {
        try
        {
            MigrationOrder.Run(journal, first, perform, file.Save);
        }
        catch (Exception e)
            when (e is CliException or MigrationException or CopyException or EngineException or EngineUnreachableException or IOException)
        {
            throw new CliException($"{Protocol.Printable.Of(e.Message)}\n{remedy}");
        }
    }
}
