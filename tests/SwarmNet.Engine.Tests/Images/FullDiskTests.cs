using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Engine.Tests.Registry;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Tests.Images;

/// <summary>A store on a disk of eight megabytes.</summary>
[Category("Kernel")]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class FullDiskTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly string _disk;
    private readonly ImageStore _store;
    private readonly byte[] _small = Tar(2);
    private readonly byte[] _large = Tar(7);

    public FullDiskTests()
    {
        Directory.CreateDirectory(_disk = _folder["disk"]);
        MountTable.Mount("tmpfs", _disk, "tmpfs", data: "size=8m");
        _store = new ImageStore(_disk);
    }

    public void Dispose()
    {
        _store.Dispose();
        MountTable.Unmount(_disk);
        _folder.Dispose();
    }

    [Test]
    public async Task A_pull_that_does_not_fit_leaves_nothing_and_works_when_there_is_room()
    {
        using var registry = new TestRegistry(_folder);
        await new TestImage().File("tiny", "1").Layer(_small).Layer(_large).PushAsync(registry, "app", "1");
        Fail(() => PullAsync(registry.Name("app:1")));
        MountTable.Mount("tmpfs", _disk, "tmpfs", MS_REMOUNT, "size=40m");
        Assert.That((await PullAsync(registry.Name("app:1"))).SizeBytes, Is.EqualTo((9 << 20) + 1));

        // A layer that is to be sent has to be packed first.
        MountTable.Mount("tmpfs", _disk, "tmpfs", MS_REMOUNT, "size=10m");
        using var other = new TemporaryFolder();
        using var target = new TestRegistry(other);
        await _store.TagAsync(registry.Name("app:1"), target.Name("app:1"), default);
        Assert.That(() => new ImagePusher(_store, () => new RegistryOptions()).PushAsync(Reference(target.Name("app:1")), null, _ => { }, default), Fails());
        Assert.That(Directory.GetFileSystemEntries(_disk + "/layers", ".incoming-*"), Is.Empty);
    }

    [Test]
    public async Task An_archive_that_does_not_fit_leaves_nothing()
    {
        using var elsewhere = new TemporaryFolder();
        using var source = new ImageStore(elsewhere.Path);
        await source.ImportAsync(new MemoryStream(_small), "app", "1", [], null, default);
        var archive = new MemoryStream();
        await source.Save(["app:1"]).WriteAsync(archive, default);

        // Step by step more room: each place where it can end has its turn.
        for (var size = 2; ; size++)
        {
            MountTable.Mount("tmpfs", _disk, "tmpfs", MS_REMOUNT, $"size={size * 512}k");
            archive.Position = 0;
            try
            {
                await _store.LoadAsync(archive, default);
                Assert.That(size, Is.GreaterThan(4));
                break;
            }
            catch (ImageException)
            {
                archive.Position = 0;
                Fail(() => _store.LoadAsync(archive, default));
            }
        }

        await _store.RemoveAsync("app:1", force: false, default);
        Fail(() => _store.ImportAsync(new MemoryStream(_large), "large", "1", [], null, default));
    }

    [Test]
    public async Task The_collector_frees_a_real_disk_down_to_the_low_mark_and_keeps_what_cannot_come_back()
    {
        Resize(32);
        using var registry = new TestRegistry(_folder);
        using var elsewhere = new TemporaryFolder();
        using var builder = new ImageStore(elsewhere.Path);
        using var archive = new MemoryStream();
        await builder.ImportAsync(new MemoryStream(Tar(2)), "built", "1", [], null, default);
        await builder.Save(["built:1"]).WriteAsync(archive, default);
        archive.Position = 0;
        await _store.LoadAsync(archive, default);
        await _store.ImportAsync(new MemoryStream(Tar(2)), "imported", "1", [], null, default);

        var (now, containers) = (DateTimeOffset.UnixEpoch, new List<ContainerRecord>());
        var collector = new ImageCollector(_store, () => containers, "service");
        foreach (var name in new[] { "first", "second", "third", "rollback", "current" })
        {
            await new TestImage().Layer(Tar(2)).PushAsync(registry, name, "1");
            var image = await PullAsync(registry.Name(name + ":1"));
            containers.Clear();
            containers.Add(new ContainerRecord
            {
                Id = name,
                Config = new ContainerConfig { Spec = new() },
                ImageId = image.Id,
                State = ContainerState.Running,
                Labels = new Dictionary<string, string> { ["service"] = "web" },
            });
            await CollectAsync(32);
        }

        // Seven images of 2 MiB each.
        Assert.That(await CollectAsync(17), Is.EqualTo("built current first imported rollback second third"), "at 83 %");
        Assert.That(await CollectAsync(16), Is.EqualTo("built current imported rollback second third"), "from 88 % to 76 %");
        Assert.That(await CollectAsync(13), Is.EqualTo("built current imported rollback third"), "from 93 % to 78 %");
        Assert.That(await CollectAsync(11), Is.EqualTo("built current imported rollback"), "from 92 % to 74 %");
        Assert.That(await CollectAsync(9), Is.EqualTo("built current imported rollback"), "at 90 %");

        void Resize(int megabytes) => MountTable.Mount("tmpfs", _disk, "tmpfs", MS_REMOUNT, $"size={megabytes}m");

        async Task<string> CollectAsync(int diskMegabytes)
        {
            Resize(diskMegabytes);
            await collector.CollectAsync(now += TimeSpan.FromHours(1), default);
            return string.Join(' ', _store.List().SelectMany(image => image.RepoTags).Select(tag => tag.Split('/')[^1][..^2]).Order());
        }
    }

    [Test]
    public async Task A_pull_that_lacks_room_has_unused_images_collected()
    {
        using var registry = new TestRegistry(_folder);
        await new TestImage().Layer(_small).PushAsync(registry, "old", "1");
        await new TestImage().Layer(_large).PushAsync(registry, "new", "1");
        await PullAsync(registry.Name("old:1"));
        var collector = new ImageCollector(_store, () => [], "service");
        await collector.CollectAsync(DateTimeOffset.UnixEpoch, default);
        _store.MakeRoom = collector.MakeRoomAsync;

        var image = await PullAsync(registry.Name("new:1"));
        Assert.That(_store.List().Single().Id, Is.EqualTo(image.Id));
    }

    [Test]
    public void Inodes_count_as_usage()
    {
        MountTable.Mount("tmpfs", _disk, "tmpfs", MS_REMOUNT, "nr_inodes=100");
        for (var free = DiskSpace.Of(_disk).FreeInodes; free > 10; free--)
        {
            File.Create($"{_disk}/{free}").Dispose();
        }

        Assert.That((DiskSpace.Of(_disk).UsedPercent, DiskSpace.Of(_disk).TotalBytes), Is.EqualTo((90.0, 8L << 20)));
    }

    private static NUnit.Framework.Constraints.IResolveConstraint Fails() =>
        Throws.TypeOf<ImageException>().With.Property("Error").EqualTo(ImageError.NoSpace).And.Message.StartsWith("no space left on the disk of ");

    private static ImageReference Reference(string name) => ImageReference.TryParse(name, out var reference, out var error) ? reference : throw new FormatException(error);

    private static byte[] Tar(int megabytes)
    {
        var content = new byte[megabytes << 20];
        Random.Shared.NextBytes(content);
        return new TarBuilder().File($"file{megabytes}", content).ToArray();
    }

    private Task<ImageRecord> PullAsync(string name) =>
        new ImagePuller(_store, () => new RegistryOptions()).PullAsync(Reference(name), null, null, null, default);

    private void Fail(Func<Task> work)
    {
        Assert.That(work, Fails());
        Assert.That(Directory.GetFileSystemEntries(_disk, "*", SearchOption.AllDirectories).Select(path => path[(_disk.Length + 1)..]).Order(), Is.SubsetOf(new[] { "images", "images/configs", "images/repositories.json", "layers" }));
        Assert.That(new DriveInfo(_disk) is { } disk && disk.TotalSize - disk.AvailableFreeSpace < 100_000, "no deleted file is still open");
    }
}
