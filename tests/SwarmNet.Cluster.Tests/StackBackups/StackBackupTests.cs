namespace SwarmNet.Cluster.Tests.StackBackups;

/// <summary>Users drive these commands by pipelines and signals, so each journey is a shell script in this folder.</summary>
[Category("Kernel")]
[Parallelizable(ParallelScope.All)]
public sealed class StackBackupTests
{
    private static readonly Lazy<Task<string>> s_postgres = new(MakePostgresAsync);

    internal static Task<string> PostgresImage => s_postgres.Value;

    [Test]
    [Category("Slow")]
    public Task A_project_is_restored_over_itself_and_as_a_staging_copy() => RunAsync(LabHarness.UpAsync(2, "archive", "own"), "journey");

    [Test]
    [Category("Long")]
    public Task Faults_leave_the_project_as_it_was() => RunAsync(LabHarness.UpAsync(3, "archive-bad", "own"), "faults");

    [Test]
    [Category("Long")]
    public Task Projects_follow_a_restored_swarm_to_a_new_host() => RunAsync(LabHarness.UpAsync(3, "archive-new", "own"), "new-hosts");

    [Test]
    [Category("Long")]
    public Task A_stack_on_two_nodes_leaves_shared_objects_alone() => RunAsync(LabHarness.UpAsync(2, "archive-two", "own"), "neighbours");

    [Test]
    [Category("Long")]
    public Task Unused_volumes_finished_services_and_vanished_clients_lose_nothing() =>
        RunAsync(LabHarness.UpAsync(3, "archive-all", "own"), "whole-project");

    [Test]
    [Category("Long")]
    public Task The_leader_finishes_a_restore_or_says_why_not() => RunAsync(LabHarness.UpAsync(3, "archive-end", "own"), "unfinished");

    [Test]
    [Category("Long")]
    public Task Later_services_do_not_pass_for_restored() => RunAsync(LabHarness.UpAsync(1, "archive-late", "own"), "later-services");

    [Test]
    [Category("Long")]
    public Task Owners_keep_their_names_and_addresses() => RunAsync(LabHarness.UpAsync(1, "archive-own", "own"), "owners");

    [Test]
    [Category("Long")]
    public Task Failed_services_stop_no_later_command() => RunAsync(LabHarness.UpAsync(1, "archive-fail", "own"), "failed-services");

    [Test]
    [Category("Long")]
    public Task Changed_mounts_lose_no_data_in_silence() => RunAsync(LabHarness.UpAsync(1, "archive-mnt", "own"), "changed-mounts");

    [Test]
    [Category("Long")]
    public Task Changed_files_fail_cp_and_export() => RunAsync(LabHarness.UpAsync(2, "archive-cp", "own"), "shrinking");

    [Test]
    [Category("Long")]
    public Task The_stored_archive_is_restored() => RunAsync(
        LabHarness.UpAsync(1, "archive-old", "own"), "stored-archive", PathOf("tests/SwarmNet.Cli.Tests/Golden/stack-backup-1.tar"));

    [Test]
    [Category("Long")]
    public async Task PostgreSQL_under_load_comes_back_through_restic()
    {
        var restic = Path.GetDirectoryName(await ComposeProgram.InstallAsync("restic", "restic"))!;
        var image = await PostgresImage;
        await RunAsync(LabHarness.UpAsync(2, "archive-pg", "own"), "postgres", image, restic, PathOf("docs/reference/backup.md"));
    }

    [Test]
    [Category("Long")]
    public async Task PostgreSQL_gets_a_new_password_without_an_outage()
    {
        var image = await PostgresImage;
        await RunAsync(LabHarness.UpAsync(1, "password", "own"), "password", image, PathOf("docs/guides/database.md"));
    }

    private static async Task<string> MakePostgresAsync()
    {
        var image = PathOf("artifacts/availability/db.tar");
        if (!File.Exists(image))
        {
            string[] packages = ["postgresql-15", "postgresql-client-15", "dash", "coreutils", "tzdata"];
            (await CommandResult.RunAsync(PathOf("scripts/debian-rootfs.sh"), [image, .. packages], 300)).Ok();
        }

        return image;
    }

    private static string PathOf(string file) => Path.Combine(LabHarness.Repository, file);

    private static async Task RunAsync(Task<LabHarness> starting, string script, params string[] more)
    {
        await using var lab = await starting;
        string[] arguments = [LabHarness.Binary, lab.Name, await LabHarness.ImageAsync(), .. more];
        (await CommandResult.RunAsync(PathOf($"tests/SwarmNet.Cluster.Tests/StackBackups/{script}.sh"), arguments, 900)).Ok();
    }
}
