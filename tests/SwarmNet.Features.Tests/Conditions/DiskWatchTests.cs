using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Features.Conditions;
using SwarmNet.Manager.Dispatcher;

namespace SwarmNet.Features.Tests.Conditions;

public sealed class DiskWatchTests
{
    [TestCase(15, 10_000, false, ExpectedResult = true)]
    [TestCase(16, 10_000, false, ExpectedResult = false)]
    [TestCase(31, 10_000, true, ExpectedResult = true)]
    [TestCase(32, 10_000, true, ExpectedResult = false)]
    [TestCase(2, 20, false, ExpectedResult = false)]
    public bool A_full_disk_needs_more_room_to_recover(long freeMiB, long totalMiB, bool wasFull) =>
        DiskWatch.IsFull(new DiskSpace(totalMiB << 20, freeMiB << 20, freeMiB << 20, 0, 0), wasFull);

    [Test]
    public void Blocks_that_the_file_system_reserves_are_no_room() =>
        Assert.That(DiskWatch.IsFull(new DiskSpace(10L << 30, FreeBytes: 16 << 20, AvailableBytes: 0, 0, 0), wasFull: false), Is.True);

    [Test]
    public void Each_change_is_told_once()
    {
        var (time, isFailing, told) = (new ManualTime(), true, new List<string>());
        using var watch = new DiskWatch(Path.GetTempPath(), () => isFailing, told.Add).Start(time);
        time.Advance(TimeSpan.FromMinutes(1));
        isFailing = false;
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.That(told.Select(problem => problem.Contains("is full", StringComparison.Ordinal)), Is.EqualTo(new[] { true, false }));
    }

    [TestCase(29, true)]
    [TestCase(30, false)]
    public void A_log_is_blamed_if_it_takes_more_than_a_tenth_of_the_disk(long diskMiB, bool isBlamed)
    {
        var folder = Directory.CreateTempSubdirectory();
        try
        {
            File.WriteAllBytes(Path.Combine(folder.FullName, "00000001.json"), new byte[3 << 20]);
            var quiet = new ContainerRecord { Id = new('b', 64), Config = new() { Name = "quiet" }, State = ContainerState.Running };
            var chatty = quiet with { Id = new('a', 64), Config = new() { Name = "chatty" }, LogFolder = folder.FullName };
            Assert.That(
                LargeLog.RemedyFor([quiet, chatty], diskMiB << 20),
                isBlamed ? Does.Contain("container chatty takes 3 MiB").And.Contain("`swarm rm --force aaaaaaaaaaaa`") : Is.Null);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [TestCase("changes", "the files that container web has written take 3 MiB")]
    [TestCase("log", "the log of container web takes 3 MiB")]
    [TestCase("volume", "volume uploads takes 3 MiB")]
    [TestCase("layers", "images take 3 MiB")]
    [TestCase("other", null)]
    public void What_fills_a_disk_is_named(string filled, string? remedy)
    {
        var folder = Directory.CreateTempSubdirectory();
        try
        {
            File.WriteAllBytes(Path.Combine(In(filled), "file"), System.Security.Cryptography.RandomNumberGenerator.GetBytes(3 << 20));
            using (var sparse = File.Create(Path.Combine(In("volume"), "sparse")))
            {
                sparse.SetLength(1 << 30);
            }

            var web = new ContainerRecord
            {
                Id = new('a', 64),
                Config = new() { Name = "web" },
                State = ContainerState.Running,
                ChangesFolder = In("changes"),
                LogFolder = In("log"),
            };
            var uploads = new Engine.Volumes.VolumeRecord("uploads", In("volume"), default, new Dictionary<string, string>(), "");
            Assert.That(
                DiskUsers.RemedyFor(folder.FullName, 20 << 20, [web], [uploads]), remedy is null ? Is.Null : Does.StartWith(remedy));
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        string In(string name) => folder.CreateSubdirectory(name).FullName;
    }

    [TestCase(999, 1_000_000, false, ExpectedResult = true)]
    [TestCase(1000, 1_000_000, false, ExpectedResult = false)]
    [TestCase(1999, 1_000_000, true, ExpectedResult = true)]
    [TestCase(0, 0, true, ExpectedResult = false)]
    public bool A_disk_without_inodes_is_full(long free, long total, bool wasFull) => DiskWatch.LacksInodes(free, total, wasFull);
}
