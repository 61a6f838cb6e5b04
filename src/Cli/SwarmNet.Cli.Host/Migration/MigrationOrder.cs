using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Migration;

/// <summary>Decides which steps run, and when the journal is written. It does no IO.</summary>
internal static class MigrationOrder
{
    /// <summary>Whether Docker's volumes may be out of date.</summary>
    public static bool HasTakenOver(MigrationStep step) => step >= MigrationStep.TakeOver;

    public static bool IsGoingBack(MigrationStep step) => step > MigrationStep.Migrated;

    /// <summary>The step with which a migration continues.</summary>
    public static MigrationStep Resume(MigrationStep recorded, bool dockerRuns) => recorded switch
    {
        MigrationStep.Migrated => recorded,
        > MigrationStep.Migrated => throw new CliException("This host is going back to Docker. Finish that with \"swarm migrate --back\"."),
        >= MigrationStep.TakeOver when dockerRuns => throw new CliException(
            "Docker was started again after its volumes had been handed over, so either side may have newer data. "
            + "Run \"swarm migrate --back\", and then migrate again."),

        // What was copied is out of date for as long as Docker runs.
        _ when dockerRuns => MigrationStep.CopySettings,
        < MigrationStep.StopDocker => throw new CliException("Docker is not running. Start it, and run the command again."),
        _ => recorded,
    };

    /// <summary>The journal with which the way back begins or continues.</summary>
    public static MigrationJournal TurnBack(MigrationJournal journal, Func<bool> returnsData) => IsGoingBack(journal.Step) ? journal
        : journal with
        {
            Step = MigrationStep.ReturnVolumes,
            Reached = journal.Step,
            ReturnsData = HasTakenOver(journal.Step) && returnsData(),
        };

    /// <summary>
    /// Runs the steps from <paramref name="first"/> to the end of their direction. A step is recorded after it has finished.
    /// </summary>
    public static void Run(
        MigrationJournal journal, MigrationStep first, Func<MigrationStep, MigrationJournal, MigrationJournal> perform,
        Action<MigrationJournal> save)
    {
        save(journal);
        for (var step = first; step is not (MigrationStep.Migrated or MigrationStep.WentBack); step++)
        {
            journal = perform(step, journal);

            // The record never goes back, because the way back must undo all that may have been done.
            save(journal = step < journal.Step ? journal : journal with { Step = step + 1 });
        }
    }
}
