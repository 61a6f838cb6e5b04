using Google.Protobuf;
using SwarmNet.Engine.Tests;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.Tests.Projects;

public sealed class FileSetTests
{
    private TemporaryFolder _folder = null!;
    private Manager.Tests.ManualTime _time = null!;
    private FileSetStore _store = null!;

    [SetUp]
    public void SetUp()
    {
        (_folder, _time) = (new TemporaryFolder(), new Manager.Tests.ManualTime());
        _store = new FileSetStore(_folder["store"], _time);
        Directory.CreateDirectory(_folder["project/sub"]);
        File.WriteAllText(_folder["project/sub/run.sh"], new string('x', 100_000));
        File.SetUnixFileMode(_folder["project/sub/run.sh"], (UnixFileMode)0b111_101_000);
        File.WriteAllText(_folder["project/leer ä"], "");
        File.CreateSymbolicLink(_folder["project/link"], "/etc/shadow");
    }

    [TearDown]
    public void TearDown() => _folder.Dispose();

    [Test]
    public async Task A_set_arrives_with_its_modes_and_links([Values("project", "project/sub/run.sh")] string root)
    {
        var manifest = Trees.ManifestOf(_folder[root]);
        var (files, archive) = (FileSet.Of("shop", manifest), Trees.ArchiveOf(manifest, _folder[root]));
        await _store.AddAsync(files, archive);
        Assert.That(archive, Has.Length.EqualTo(files.SizeBytes));
        Assert.That(Trees.ManifestOf(_store.ContentOf(files)), Is.EqualTo(manifest));
        Assert.That(_store.Has(files with { Stack = "other" }), Is.False, "another stack that names the digest");
    }

    [Test]
    public void Times_do_not_change_the_digest_and_modes_do()
    {
        var before = FileManifests.DigestOf(Trees.ManifestOf(_folder["project"]));
        File.SetLastWriteTimeUtc(_folder["project/sub/run.sh"], DateTime.UnixEpoch);
        Assert.That(FileManifests.DigestOf(Trees.ManifestOf(_folder["project"])), Is.EqualTo(before));
        File.SetUnixFileMode(_folder["project/sub/run.sh"], UnixFileMode.UserRead);
        Assert.That(FileManifests.DigestOf(Trees.ManifestOf(_folder["project"])), Is.Not.EqualTo(before));
    }

    [Test]
    public void A_damaged_archive_leaves_nothing([Values("manifest", "content", "short", "long")] string damage)
    {
        var manifest = Trees.ManifestOf(_folder["project"]);
        var archive = Trees.ArchiveOf(manifest, _folder["project"]);
        archive[20] ^= (byte)(damage == "manifest" ? 1 : 0);
        archive[^1] ^= (byte)(damage == "content" ? 1 : 0);
        archive = damage == "short" ? archive[..^1] : damage == "long" ? [.. archive, 0] : archive;
        Assert.That(() => _store.AddAsync(FileSet.Of("shop", manifest), archive), Throws.TypeOf<InvalidDataException>());
        Assert.That(Directory.GetFileSystemEntries(_folder["store"]), Is.Empty);
    }

    [TestCase("../x", Kind.Folder)]
    [TestCase("/x", Kind.Folder)]
    [TestCase("sub/../../x", Kind.Folder)]
    [TestCase("link/x", Kind.Folder)]
    [TestCase("missing/x", Kind.Folder)]
    [TestCase("link", Kind.Folder)]
    [TestCase("device", Kind.Special)]
    [TestCase("no-digest", Kind.File)]
    public void An_entry_cannot_lead_out_of_its_set(string path, Kind kind)
    {
        var manifest = Trees.ManifestOf(_folder["project"]);
        manifest.Entries.Add(new FileEntry { Path = path, Kind = kind });
        Assert.That(() => FileManifests.Parse(manifest.ToByteArray()), Throws.TypeOf<InvalidDataException>());
    }

    [Test]
    public void A_set_is_no_link_and_has_limits()
    {
        Assert.That(FileManifests.Flaw(Trees.ManifestOf(_folder["project/link"])), Does.Contain("neither a file nor a folder"));
        var manifest = Trees.ManifestOf(_folder["project/sub/run.sh"]);
        manifest.Entries[0].SizeBytes = FileManifests.MaxContentBytes;
        Assert.That(FileManifests.Flaw(manifest), Is.Null);
        manifest.Entries[0].SizeBytes = long.MaxValue;
        Assert.That(FileManifests.Flaw(manifest), Does.Contain("1 GiB"));
        var many = Enumerable.Range(0, FileManifests.MaxEntries).Select(n => new FileEntry { Path = n == 0 ? "" : $"{n}", Kind = Kind.Folder });
        manifest = new FileManifest { Entries = { many } };
        Assert.That(FileManifests.Flaw(manifest), Is.Null);
        manifest.Entries.Add(new FileEntry { Path = "more", Kind = Kind.Folder });
        Assert.That(FileManifests.Flaw(manifest), Does.Contain("50000 files"));
    }

    [Test]
    public async Task A_set_is_collected_only_when_nothing_needs_it()
    {
        var manifest = Trees.ManifestOf(_folder["project"]);
        var files = FileSet.Of("shop", manifest);
        await _store.AddAsync(files, Trees.ArchiveOf(manifest, _folder["project"]));
        Assert.That(StaysWith([], []), Is.True, "it was just uploaded");
        _time.Now += FileSetStore.Grace;
        Assert.That(StaysWith(null, []), Is.True, "no leader has said what to keep");
        Assert.That(StaysWith([ImageSharing.KeyOfId(files.Id)], []), Is.True, "a rollback needs it");
        Assert.That(StaysWith([], [_store.ContentOf(files)]), Is.True, "a container has it");
        Assert.That(StaysWith([], []), Is.False);
        Assert.That(Directory.GetFileSystemEntries(_folder["store"]), Is.Empty);

        bool StaysWith(HashSet<ulong>? kept, HashSet<string> mounted)
        {
            _store.KeptKeys = kept;
            _store.Collect(mounted);
            return _store.Ids().Count == 1;
        }
    }

    [TestCase(".", "shop_.")]
    [TestCase("./data/db", "shop_.-data-db")]
    [TestCase("./data-db", "shop_.-data_-db")]
    [TestCase("../a_20/b ü.conf", "shop_..-a__20-b_20_c3_bc.conf")]
    public void A_volumes_name_spells_its_path(string path, string volume)
    {
        Assert.That(ProjectVolumeNames.OfPath("shop", path), Is.EqualTo(volume));
        Assert.That(ProjectVolumeNames.PathOf("shop", volume), Is.EqualTo(path));
    }

    [TestCase("shop_data")]
    [TestCase("shop2_.-data")]
    [TestCase("shop_.db-var-lib.1")]
    [TestCase("shop_.-data.replaced-20260101-120000-123")]
    [TestCase("shop_.-a/b")]
    public void Other_volumes_have_no_path(string volume) => Assert.That(ProjectVolumeNames.PathOf("shop", volume), Is.Null);
}
