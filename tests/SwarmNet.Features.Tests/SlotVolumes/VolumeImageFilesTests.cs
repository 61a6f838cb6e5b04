using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Tests;
using SwarmNet.Features.SlotVolumes;

namespace SwarmNet.Features.Tests.SlotVolumes;

/// <summary>A tree is written as <c>path=content</c> for each file.</summary>
public sealed class VolumeImageFilesTests
{
    private TemporaryFolder _folder = null!;

    private string Volume => _folder["volume"];

    [SetUp]
    public void SetUp() => _folder = new();

    [TearDown]
    public void TearDown() => _folder.Dispose();

    [TestCase("a=1 b=1 c/d=1", "own=t", "a=2 e/f=2", "a=2 e/f=2 own=t", TestName = "The_image_s_files_follow_it")]
    [TestCase("a=1 b=1", "a=t b=t", "a=2", "a=t b=t", TestName = "A_changed_file_stays")]
    [TestCase("a=1 b=1", "a=", "a=2 b=2", "b=2", TestName = "A_removed_file_stays_away")]
    [TestCase("c/d=1", "c/own=t", "a=2", "a=2 c/own=t", TestName = "A_folder_with_a_task_s_file_stays")]
    [TestCase("a=1 b/c=1", "own=t", "a/c=2 b=2", "a/c=2 b=2 own=t", TestName = "Files_and_folders_change_places")]
    [TestCase("", "a=t", "a=2 b=2", "a=t b=2", TestName = "A_first_seed_adds_only_what_is_missing")]
    [TestCase("db/PG_VERSION=1 db/a=1 db/b=1 x=1", "db/log=t", "db/PG_VERSION=2 db/a=2 db/c=2 x=2",
        "db/PG_VERSION=1 db/a=1 db/b=1 db/log=t x=2", TestName = "A_seeded_database_stays_whole")]
    [TestCase("ibdata1=1 a=1", "ibdata1=t", "ibdata1=2 a=2", "a=1 ibdata1=t", TestName = "So_does_one_that_is_the_whole_volume")]
    [TestCase("app.db=1", "app.db-wal=t", "app.db=2", "app.db-wal=t app.db=1", TestName = "A_database_stays_with_its_journal")]
    public void A_new_image_is_merged(string first, string written, string second, string expected)
    {
        Seed(first, written);
        Use(Image("second", second), files => files.Follow(NullLogger.Instance));
        Assert.That(Read(), Is.EqualTo(expected));
    }

    [Test]
    public void A_rollback_brings_the_earlier_files_back()
    {
        var first = Seed("a=1 b=1", "own=t");
        Use(Image("second", "a=2 c=2"), files => files.Follow(NullLogger.Instance));
        Use(first, files => files.Follow(NullLogger.Instance));
        Assert.That(Read(), Is.EqualTo("a=1 b=1 own=t"));
    }

    [Test]
    public void A_volume_that_no_image_fills_gets_no_file_of_ours()
    {
        Seed("", "own=t");
        Use(Image("second", ""), files => files.Follow(NullLogger.Instance));
        Assert.That(Directory.GetFileSystemEntries(Volume), Has.Length.EqualTo(1));
    }

    [Test]
    public void No_link_of_a_task_is_followed()
    {
        Seed("a/b=1", "");
        Write(_folder["host"], "b=1");
        Directory.Delete(Path.Combine(Volume, "a"), recursive: true);
        Directory.CreateSymbolicLink(Path.Combine(Volume, "a"), _folder["host"]);
        Use(Image("second", "a/b=2 a/c=2"), files => files.Follow(NullLogger.Instance));
        Assert.That(Read(_folder["host"]), Is.EqualTo("b=1"));
    }

    [Test]
    public void With_a_damaged_list_every_file_counts_as_a_task_s()
    {
        Seed("a=1 b=1", VolumeImageFiles.ListName + "=damaged");
        Use(Image("second", "a=2"), files => files.Follow(NullLogger.Instance));
        Assert.That(Read(), Is.EqualTo("a=1 b=1"));
    }

    /// <summary>A file without content is removed.</summary>
    private static void Write(string folder, string tree)
    {
        Directory.CreateDirectory(folder);
        foreach (var parts in tree.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(file => file.Split('=')))
        {
            var path = Path.Combine(folder, parts[0]);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.Delete(path);
            if (parts[1].Length > 0)
            {
                File.WriteAllText(path, parts[1]);
            }
        }
    }

    private ImageFolder Seed(string tree, string written)
    {
        var image = Image("first", tree);
        Write(Volume, tree);
        Write(Volume, written);
        Use(image, files => files.Remember(NullLogger.Instance));
        return image;
    }

    private ImageFolder Image(string id, string tree)
    {
        Write(_folder[id + "/data"], tree);
        return new(new LayerView([_folder[id]]), id, "/data");
    }

    private void Use(ImageFolder image, Action<VolumeImageFiles> use)
    {
        using var files = new VolumeImageFiles(Volume, "volume", image);
        use(files);
    }

    private string Read(string? folder = null) => string.Join(' ', Directory.GetFiles(folder ??= Volume, "*", SearchOption.AllDirectories)
        .Where(path => Path.GetFileName(path) != VolumeImageFiles.ListName)
        .Select(path => $"{Path.GetRelativePath(folder, path)}={File.ReadAllText(path)}").Order(StringComparer.Ordinal));
}
