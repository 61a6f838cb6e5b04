using SwarmNet.Linux;
using SwarmNet.Testing;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>Generated histories of a project, on the real planner and real folders. <see cref="HistoryOracle"/> has the promises.</summary>
public sealed class ProjectHistoryTests
{
    [Test]
    [Category("Kernel")] // The simulated node gives files to other users.
    public void No_history_loses_a_file_or_hides_a_change()
    {
        var log = Play(TestSeed.Count(60, "SWARMNET_HISTORIES"), usesRealGit: false);
        if (TestSeed.IsQuick)
        {
            return;
        }

        string[] wanted = ["unchanged", "upload", "rollback", "down", "Taking", "Leaving", "Removing", "Not", "warning:", "refused:", "make"];
        Assert.That(log, Is.SupersetOf(wanted).And.SupersetOf((string[])["only", "run", "stop", "restart", "cp", "aside", "renew"]));
    }

    [Test]
    public void Nor_does_one_with_git_itself() => Play(TestSeed.Count(4, "SWARMNET_GIT_HISTORIES"), usesRealGit: true);

    [TestCase(729369692, Description = "A read-only path and its target are renamed, and git has come to ignore one of its files.")]
    [TestCase(729371867, Description = "An update to another volume is undone, a task writes, and the project goes down.")]
    public void Nor_does_a_rare_one(int seed) => Play(1, usesRealGit: false, seed, usesVerbs: false);

    [TestCase(151192869, Description = "A service is renamed by a partial deployment, and a rollback removes a read-only file.")]
    [TestCase(151194973, Description = "The same, with two renamed services and a moved file.")]
    [TestCase(151193355, Description = "A one-off command is the first to keep a deleted file that a task has changed.")]
    [TestCase(151196007, Description = "A committed hot fix is sent by a one-off command, and an update is undone.")]
    [TestCase(151199672, Description = "A task's file is committed, and moved before any deployment has had it.")]
    [TestCase(952323331, Description = "A one-off command sends a hot fix, the next checkout lacks it, and an update is undone.")]
    [TestCase(952317456, Description = "A task changes what a one-off command has sent, and an update is undone.")]
    [TestCase(952316609, Description = "A restart notes its version in a volume that was taken along.")]
    [TestCase(952323839, Description = "A restart completes an interrupted merge.")]
    [TestCase(952319080, Description = "A file is deleted while the project is down, and then its path is renamed.")]
    [TestCase(952318265, Description = "A path's old data is left, and later taken along over its new volume.")]
    [TestCase(984727601, Description = "A partial deployment comes between a down and that of a renamed service with another target.")]
    [TestCase(984727133, Description = "A folder with data becomes an empty one.")]
    [TestCase(573208739, Description = "A job still has a path's old volume, while the service with the new one is down.")]
    [TestCase(573203514, Description = "The same, after the service has taken the data along.")]
    [TestCase(573207028, Description = "The same, with only that service down.")]
    [TestCase(659703382, Description = "A partial deployment renames a service that is down, its read-only path and the target.")]
    [TestCase(659706622, Description = "A partial deployment renames a service and its writable path, and a rollback returns.")]
    [TestCase(659705643, Description = "A read-only path gets its first name back, and its unmounted files are removed.")]
    [TestCase(1031220488, Description = "A file that the user has declined comes to lie in a database's folder.")]
    [Category("Kernel")]
    public void Nor_does_a_rare_one_with_verbs(int seed) => Play(1, usesRealGit: false, seed);

    [Test]
    [Category("Long")]
    public void Nor_do_ten_thousand() => Play(10_000, usesRealGit: false);

    /// <summary>Returns the first words of what has happened.</summary>
    private static HashSet<string> Play(int count, bool usesRealGit, int? firstSeed = null, bool usesVerbs = true)
    {
        var first = firstSeed ?? TestSeed.Next();
        HashSet<string> words = [];
        List<(string Summary, string Log)> failures = [];
        foreach (var seed in Enumerable.Range(first, count))
        {
            // A merge syncs its whole file system, which costs nothing in memory.
            var folder = Directory.CreateDirectory($"/dev/shm/swarmnet-history-{Guid.NewGuid():N}").FullName;
            using var history = new ProjectHistory(seed, folder, usesRealGit);
            try
            {
                history.Play(usesVerbs);
                words.UnionWith(history.Log.Select(line => line.Split(' ')[0]));
            }
            catch (Exception failure)
            {
                failures.Add(($"seed {seed}: {failure.Message}".Replace('\0', ' '), $"{string.Join('\n', history.Log)}\n{failure}".Replace('\0', ' ')));
                TestContext.Progress.WriteLine(failures[^1].Summary);
            }
            finally
            {
                FileTree.Remove(folder);
            }
        }

        var shortest = failures.OrderBy(failure => failure.Log.Length).ToList();
        Assert.That(failures, Has.Count.Zero, string.Join('\n', shortest.Take(4).Select(one => one.Log).Concat(shortest.Take(20).Select(one => one.Summary))));
        return words;
    }
}
