using SwarmNet.Engine.Images;
using SwarmNet.Engine.Tests;
using SwarmNet.Features.SlotVolumes;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.SlotVolumes;

/// <summary>
/// An image has <c>/data/seed</c>, and a program in <c>/src</c>. Changes are written as <c>path=content</c>, <c>folder/</c>,
/// <c>link>target</c> or <c>-removed</c>.
/// </summary>
public sealed class VolumeInspectorTests
{
    private const string Image =
        "data/seed=1 src/index.php=release src/lib/a.php=code src/current>lib var/pg/PG_VERSION=15 var/pg/base/1=x";

    private TemporaryFolder _folder = null!;

    [SetUp]
    public void SetUp()
    {
        _folder = new();
        Write(_folder["image"], Image);
        Write(_folder["volume"], "seed=1");
        File.SetLastWriteTimeUtc(_folder["image/data/seed"], DateTime.UnixEpoch);
        File.SetLastWriteTimeUtc(_folder["volume/seed"], DateTime.UnixEpoch);
    }

    [TearDown]
    public void TearDown() => _folder.Dispose();

    [TestCase("", VolumeContents.Unchanged, false)]
    [TestCase("app.pid=7 run/pid=7 cache/ .swarmnet-image=x", VolumeContents.Unchanged, false)]
    [TestCase("seed=1", VolumeContents.Unchanged, false)]
    [TestCase("seed=2", VolumeContents.Data, false)]
    [TestCase("-seed", VolumeContents.Data, false)]
    [TestCase("app.lock=", VolumeContents.Data, false)]
    [TestCase("queue/1=message", VolumeContents.Data, false)]
    [TestCase("index.php=release lib/a.php=code current>lib", VolumeContents.Copies, false)]
    [TestCase("www/index.php=release app.pid=7", VolumeContents.Copies, false)]
    [TestCase("index.php=release lib/a.php=co", VolumeContents.Copies, false)]
    [TestCase("index.php=releasf", VolumeContents.Data, false)]
    [TestCase("index.php=release+", VolumeContents.Data, false)]
    [TestCase("other.php=release", VolumeContents.Data, false)]
    [TestCase("index.php=release current>elsewhere", VolumeContents.Data, true)]
    [TestCase("index.php=release uploads/cat.jpg=meow", VolumeContents.Data, true)]
    [TestCase("index.php=patched lib/a.php=code", VolumeContents.Data, true)]
    [TestCase("PG_VERSION=15 base/1=x", VolumeContents.Database, false)]
    [TestCase("main/PG_VERSION=15 main/base/1=x", VolumeContents.Database, false)]
    [TestCase("appendonlydir/1.aof=set", VolumeContents.Database, false)]
    [TestCase("index.php=release dump.rdb=REDIS", VolumeContents.Database, true)]
    public void What_a_task_has_written_is_told_apart(string changes, VolumeContents contents, bool hasCopies)
    {
        Write(_folder["volume"], changes);
        Assert.That(Inspect(findsCopies: true), Is.EqualTo(new Inspection(contents, hasCopies)));
    }

    [Test]
    public void A_copy_is_a_change_where_the_user_has_declared_the_volume()
    {
        Write(_folder["volume"], "index.php=release");
        Assert.That(Inspect(findsCopies: false), Is.EqualTo(new Inspection(VolumeContents.Data)));
    }

    [Test]
    public void SQLite_is_recognized_by_its_header()
    {
        File.WriteAllText(_folder["volume/anything"], "SQLite format 3\0".PadRight(4096));
        Assert.That(Inspect(findsCopies: true).Contents, Is.EqualTo(VolumeContents.Database));
    }

    [Test]
    public void A_large_file_is_no_pid_file()
    {
        File.WriteAllBytes(_folder["volume/controller.pid"], new byte[5000]);
        Assert.That(Inspect(findsCopies: true).Contents, Is.EqualTo(VolumeContents.Data));
    }

    [Test]
    public async Task A_volume_is_looked_at_again_only_after_a_change()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var looked = new SemaphoreSlim(0);
        var watch = FolderWatch.LookUntilAsync(_folder["volume"], HasData, TimeProvider.System, timeout.Token);
        await looked.WaitAsync(timeout.Token);
        _ = File.ReadAllText(_folder["volume/seed"]);
        Write(_folder["volume"], "app.pid=7");
        Assert.That(await looked.WaitAsync(TimeSpan.FromSeconds(1)), Is.False);

        Write(_folder["volume"], "a/b/");
        await looked.WaitAsync(timeout.Token);
        Write(_folder["volume"], "a/b/row=1");
        await watch;

        bool HasData()
        {
            var hasData = Inspect(findsCopies: true).Contents == VolumeContents.Data;
            looked.Release();
            return hasData;
        }
    }

    [Test]
    public void A_folder_that_cannot_be_watched_is_an_error() => Assert.That(
        () => FolderWatch.LookUntilAsync(_folder["absent"], () => false, TimeProvider.System, CancellationToken.None),
        Throws.InstanceOf<IOException>());

    private static void Write(string folder, string changes)
    {
        foreach (var change in changes.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = change.TrimStart('-').Split('=', '>');
            var path = Path.Combine(folder, parts[0]);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            if (change[0] == '-')
            {
                File.Delete(path);
            }
            else if (change.Contains('>'))
            {
                File.CreateSymbolicLink(path, parts[1]);
            }
            else if (parts.Length > 1)
            {
                File.WriteAllText(path, parts[1]);
            }
        }
    }

    private Inspection Inspect(bool findsCopies)
    {
        var image = new ImageFolder(new LayerView([_folder["image"]]), "id", "/data");
        return new VolumeInspector(_folder["volume"], image) { FindsCopies = findsCopies }.Inspect();
    }
}
