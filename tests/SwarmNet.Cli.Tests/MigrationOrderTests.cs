using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Migration;
using SwarmNet.Features.Migration;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Tests;

/// <summary>
/// The real order, journal and volume copies, with two stand-ins for the daemons: the one that runs appends a row to a volume at every
/// moment. The command is killed before and after each step, and at the end no row may be missing.
/// </summary>
[Category("Kernel")]
internal sealed class MigrationOrderTests
{
    private static readonly SourceVolume[] s_volumes = [new("data", "local", [], []), new("other", "local", [], [])];

    private string _folder = null!;
    private string? _running;
    private int _rows;
    private int _untilKill;

    private string Docker => $"{_folder}/docker";

    private string Own => $"{_folder}/own";

    private StagedVolumes Staged => new(Own);

    [SetUp]
    public void SetUp()
    {
        (_folder, _rows) = ($"/dev/shm/order-{Guid.NewGuid():N}", 0);
        _running = Docker;
        Array.ForEach(s_volumes, volume => Directory.CreateDirectory(volume.DataIn(Docker)));
    }

    [TearDown]
    public void TearDown() => FileTree.Remove(_folder);

    [Test]
    public void A_killed_migration_continues([Range(1, 18)] int moment, [Values] bool isDockerRestarted)
    {
        Kill(moment, Migrate);
        if (isDockerRestarted && _running is null)
        {
            _running = Docker;
            if (Load()!.Step == MigrationStep.TakeOver)
            {
                Assert.That(Migrate, Throws.TypeOf<CliException>().With.Message.Contains("--back"));
                GoBack();
            }
        }

        Migrate();
        Migrate();
        AssertRows(Own);
    }

    [Test]
    public void A_killed_migration_goes_back_and_is_made_again([Range(1, 18)] int moment)
    {
        Kill(moment, Migrate);
        GoBack();
        AssertRows(Docker);
        Migrate();
        AssertRows(Own);
    }

    [Test]
    public void A_killed_way_back_continues([Range(1, 14)] int moment)
    {
        Migrate();
        Kill(moment, GoBack);
        Assert.That(Migrate, Throws.TypeOf<CliException>());
        GoBack();
        AssertRows(Docker);
    }

    [Test]
    public void Copies_that_were_taken_while_docker_ran_are_not_installed()
    {
        Staged.Copy(Docker, s_volumes, isLive: false);
        Staged.Copy(Docker, s_volumes, isLive: true);
        Assert.That(() => Staged.Install(default), Throws.TypeOf<MigrationException>());
    }

    [Test]
    public void A_damaged_journal_and_a_second_command_are_refused()
    {
        using var file = new JournalFile(_folder);
        Assert.That(() => new JournalFile(_folder), Throws.TypeOf<CliException>());
        File.WriteAllText($"{_folder}/journal.json", "{}");
        Assert.That(file.Load, Throws.TypeOf<CliException>());
    }

    private void AssertRows(string root)
    {
        Assert.That(_running, Is.EqualTo(root));
        Assert.That(s_volumes.Select(volume => new FileInfo($"{volume.DataIn(root)}/rows").Length), Is.All.EqualTo(_rows));
    }

    private void Kill(int moment, Action command)
    {
        _untilKill = moment;
        Assert.That(() => command(), Throws.TypeOf<OperationCanceledException>());
    }

    private MigrationJournal? Load()
    {
        using var file = new JournalFile(_folder);
        return file.Load();
    }

    private void Migrate()
    {
        var journal = Load() is { Step: not MigrationStep.WentBack } begun ? begun : new MigrationJournal
        {
            Step = MigrationStep.CopySettings,
            NodeId = "node",
            DockerRoot = Docker,
            DockerExecRoot = "",
            Units = [],
            Managers = null,
            WasManager = false,
            Volumes = [.. s_volumes],
            Tasks = [],
            Images = [],
        };
        Run(journal, MigrationOrder.Resume(journal.Step, _running == Docker));
    }

    private void GoBack()
    {
        var journal = MigrationOrder.TurnBack(Load()!, () => true);
        Run(journal, journal.Step);
    }

    private void Run(MigrationJournal journal, MigrationStep first)
    {
        using var file = new JournalFile(_folder);
        MigrationOrder.Run(
            journal,
            first,
            (step, before) =>
            {
                Moment();
                var after = Perform(step, before);
                Moment();
                return after;
            },
            file.Save);
    }

    private void Moment()
    {
        if (_running is { } root)
        {
            Array.ForEach(s_volumes, volume => File.AppendAllText($"{volume.DataIn(root)}/rows", "."));
            _rows++;
        }

        if (--_untilKill == 0)
        {
            throw new OperationCanceledException();
        }
    }

    private MigrationJournal Perform(MigrationStep step, MigrationJournal journal)
    {
        var returned = new ReturnedVolumes(Own, journal);
        switch (step)
        {
            case MigrationStep.CopyVolumes or MigrationStep.FinishVolumes:
                Staged.Copy(Docker, s_volumes, isLive: step == MigrationStep.CopyVolumes);
                break;
            case MigrationStep.StopDocker:
            case MigrationStep.StopTasks when _running == Own:
                _running = null;
                break;
            case MigrationStep.TakeOver:
                Staged.Install(DateTimeOffset.UnixEpoch.AddSeconds(_rows));
                _running = Own;
                break;
            case MigrationStep.AwaitTasks or MigrationStep.RestoreRoles:
                Staged.Discard();
                break;
            case MigrationStep.ReturnVolumes when journal.ReturnsData:
                returned.Copy(s_volumes, isLive: true);
                break;
            case MigrationStep.FinishReturn when journal.ReturnsData:
                return journal with { Returned = returned.Copy(s_volumes, isLive: false) };
            case MigrationStep.SwapVolumes:
                returned.Swap(DateTimeOffset.UnixEpoch);
                break;
            case MigrationStep.StartDocker:
                _running = Docker;
                break;
            default:
                break;
        }

        return journal;
    }
}
