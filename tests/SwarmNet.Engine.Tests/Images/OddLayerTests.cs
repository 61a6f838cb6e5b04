using System.Text;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using SwarmNet.Linux.Tests.Archives;
using SwarmNet.Manager.Peers;

namespace SwarmNet.Engine.Tests.Images;

/// <summary>Layers that ordinary tar libraries do not write, but that real images have.</summary>
[Category("Kernel")]
public sealed class OddLayerTests
{
    private const string Latin1Name = "caf\u00e9";

    private static readonly string s_path = PathEncoding.GetString(RawTar.Bytes(Latin1Name));

    private static readonly byte[] s_lower = new RawTar()
        .Folder("tmp/", "0001777").Folder("home/").Folder("home/app/", "0000700", uid: 1000).File("gone", "1")
        .Folder("opaque/").File("opaque/old", "1").File("opaque/sub/old", "1").Folder("usr/").Folder("usr/lib/").Link('2', "lib", "usr/lib")
        .File("lib/through-link", "1").ToArray();

    private static readonly byte[] s_upper = new RawTar()
        .File("tmp/x", "2").File(".wh.gone").Folder("opaque/").File("opaque/sub/new", "2").File("opaque/.wh..wh..opq")
        .Pax("SCHILY.xattr.security.capability=" + RawTar.SetuidCapability).File("capable", "2")
        .Pax("SCHILY.xattr.user.lines=a\nb\u00ff" + new string('x', 300)).File("attribute", "2")
        .Pax("SCHILY.xattr.user.refused=1").Link('2', "link", Latin1Name)
        .Folder(Latin1Name).File($"{Latin1Name}/{Latin1Name}", "2").Link('1', "second-name", $"{Latin1Name}/{Latin1Name}")
        .Entry('L', "long", new string('n', 150) + "\n\u00ff").File("short", "2").Entry('6', "pipe").Entry('\0', "v7/")
        .Pax("uid=3000000", "mtime=-5").File("owned", "2").Sparse("0.0", "sparse0").Sparse("0.1", "sparse1").Sparse("1.0", "sparse2")
        .ToArray();

    private TemporaryFolder _folder = null!;
    private ImageStore _store = null!;

    [SetUp]
    public void Open()
    {
        _folder = new TemporaryFolder();
        _store = new ImageStore(_folder["state"]);
    }

    [TearDown]
    public void Close()
    {
        _store.Dispose();
        _folder.Dispose();
    }

    [Test]
    [Category("Peers")]
    [CancelAfter(180_000)]
    public async Task A_container_has_the_same_files_as_in_Docker(CancellationToken cancellationToken)
    {
        Assume.That(StockEngine.Obstacle, Is.Null);
        await File.WriteAllBytesAsync(_folder["image.tar"], Image(s_lower, s_upper), cancellationToken);
        await using (var docker = await StockEngine.StartAsync(cancellationToken))
        {
            string[] commands = [$"load -i {_folder["image.tar"]}", "create --name odd odd x", $"export -o {_folder["tree.tar"]} odd"];
            foreach (var command in commands)
            {
                var (exitCode, output) = await docker.DockerAsync(cancellationToken, command.Split(' '));
                Assert.That(exitCode, Is.Zero, output);
            }
        }

        var theirs = Describe(await File.ReadAllBytesAsync(_folder["tree.tar"], cancellationToken));
        var ours = Describe(await ExportAsync(await LoadAsync(s_lower, s_upper)));

        // Docker's overlay2 driver loses the mode of a directory without an entry. Its vfs driver and containerd keep it.
        Assert.That(ours.Remove("tmp/", out var tmp) ? tmp : null, Does.StartWith("Directory 1777 "));
        theirs.Remove("tmp/");
        Assert.That(ours, Is.EquivalentTo(theirs));
        Assert.That(ours, Has.Count.GreaterThan(20));
    }

    [Test]
    public async Task The_archive_is_made_again_bit_by_bit()
    {
        byte[] layer = [.. s_upper, .. new RawTar().Sparse("gnu", "sparse3").File("empty").File("empty").ToArray()];
        using var again = _store.Layers.Open((await LoadAsync(layer)).Config.RootFs.DiffIds[0]);
        using var bytes = new MemoryStream();
        await again.CopyToAsync(bytes);
        Assert.That(bytes.ToArray(), Is.EqualTo(layer));
    }

    [Test]
    public async Task A_volume_is_filled_with_all_of_it()
    {
        var view = View(await LoadAsync(s_lower, s_upper));
        var volume = Directory.CreateDirectory(_folder["volume"]).FullName;
        ImageFolderCopy.Run(view, "/", volume);

        Assert.That(FileNodes.List($"{volume}/{s_path}"), Is.EqualTo(new[] { s_path }));
        Assert.That(FileNodes.TryReadLink(volume + "/link"), Is.EqualTo(s_path));
        Assert.That(FileNodes.TryGetAttribute(volume + "/capable", "security.capability"),
            Is.EqualTo(RawTar.Bytes(RawTar.SetuidCapability)));
        Assert.That(FileNodes.TryGetAttribute(volume + "/attribute", "user.lines"), Has.Length.EqualTo(304));
        Assert.That(await File.ReadAllBytesAsync(volume + "/sparse2"), Is.EqualTo(RawTar.SparseContent()));
        Assert.That(FileNodes.List(volume + "/opaque/sub"), Is.EqualTo(new[] { "new" }));
    }

    [Test]
    public async Task What_is_copied_into_a_container_is_committed_and_exported_unchanged()
    {
        var files = new RawTar().Pax("SCHILY.xattr.security.capability=" + RawTar.SetuidCapability).File(Latin1Name, "1")
            .Sparse("1.0", "sparse").ToArray();
        var image = await LoadAsync(new RawTar().Folder("usr/").ToArray());
        await using (var engine = Engine())
        {
            var container = await engine.CreateAsync(new() { Spec = new() { Image = image.Id, Args = { "x" } } }, default);
            using (var tree = await engine.OpenFilesAsync(container.Id, FileAccess.Write, default))
            {
                tree.Write("/", new MemoryStream(files), keepsKinds: false, isForUser: false, default);
            }

            image = await engine.CommitAsync(container.Id, new CommitRequest(), default);
            await engine.RemoveAsync(container.Id, force: true, default);
        }

        Assert.That(Describe(await ExportAsync(image)), Is.SupersetOf(Describe(files)));
    }

    [Test]
    public async Task A_directory_without_an_entry_keeps_what_the_layers_of_each_image_say()
    {
        var (middle, top) = (new RawTar().File("home/app/a").ToArray(), new RawTar().File("home/app/b").File("tmp/x").ToArray());
        var first = await LoadAsync(s_lower, middle, top);
        var second = await LoadAsync(new RawTar().Folder("tmp/", "0000711").ToArray(), top);
        _store.Dispose();
        _store = new ImageStore(_folder["state"]);

        Assert.That(new[] { Mode(first, "/tmp"), Mode(first, "/home/app"), Mode(second, "/tmp"), Mode(second, "/home/app") }, Is.EqualTo(
            new[] { "1777 0", "700 1000", "711 0", "755 0" }));
        await _store.PruneAsync(_ => true, default);
        Assert.That(Directory.GetFileSystemEntries(_store.Layers.Folder), Is.Empty);

        string Mode(ImageRecord image, string path)
        {
            var status = FileNodes.TryGetStatus(View(_store.Inspect(image.Id)).Locate(path)!)!.Value;
            return $"{Convert.ToString((ushort)(status.stx_mode & 0xFFF), 8)} {(uint)status.stx_uid}";
        }
    }

    [Test]
    public async Task A_whiteout_hides_only_lower_layers([Values] bool isFirst)
    {
        var whiteouts = new RawTar().File(".wh.gone").File(".wh.opaque").ToArray();
        var files = new RawTar().File("gone", "own").File("opaque/new", "own").ToArray();
        var view = View(await LoadAsync(s_lower, isFirst ? [.. whiteouts, .. files] : [.. files, .. whiteouts]));

        Assert.That(new[] { view.ReadText("/gone"), view.ReadText("/opaque/new"), view.ReadText("/opaque/old") }, Is.EqualTo(
            new[] { "own", "own", null }));
    }

    [Test]
    public async Task A_name_that_is_not_text_does_not_pass_for_a_link_to_the_outside()
    {
        var outside = Directory.CreateDirectory(_folder["outside"]).FullName;
        var files = new RawTar().Link('2', "\u00ef\u00bf\u00bd", outside).File("\u00ff/file", "1").ToArray();
        await _store.LoadAsync(new MemoryStream([.. files, .. Image(files)]), default);
        Assert.That(Directory.GetFileSystemEntries(outside), Is.Empty);
    }

    [Test]
    public async Task An_image_may_have_no_layers()
    {
        var tar = new RawTar().File("c", """{"rootfs":{"type":"layers","diff_ids":null}}""")
            .File("manifest.json", """[{"Config":"c","RepoTags":null,"Layers":null}]""");
        var loaded = await _store.LoadAsync(new MemoryStream(tar.ToArray()), default);
        Assert.That(Describe(await ExportAsync(_store.Inspect(loaded[0].Id))), Is.Empty);
    }

    [Test]
    public void A_gzip_stream_may_have_several_members_but_must_be_complete()
    {
        var member = TarBuilder.Gzip(s_lower);
        Assert.That(Decompress([.. member, .. member]), Is.EqualTo(s_lower.Concat(s_lower)));
        for (var length = 3; length < member.Length; length++)
        {
            Assert.That(() => Decompress(member[..length]), Throws.TypeOf<InvalidDataException>(), $"{length} of {member.Length} bytes");
        }

        static byte[] Decompress(byte[] gzip)
        {
            using var plain = Decompression.Open(new MemoryStream(gzip));
            using var bytes = new MemoryStream();
            plain.CopyTo(bytes, 4096);
            return bytes.ToArray();
        }
    }

    private static byte[] Image(params byte[][] layers)
    {
        var tar = new RawTar();
        foreach (var (index, layer) in layers.Index())
        {
            tar.File($"{index}.tar", Encoding.Latin1.GetString(layer));
        }

        var digests = string.Join(',', layers.Select(layer => $"\"{ImageStore.Digest(layer)}\""));
        var files = string.Join(',', layers.Select((_, index) => $"\"{index}.tar\""));
        return tar.File("config.json", $$"""{"os":"linux","config":{},"rootfs":{"type":"layers","diff_ids":[{{digests}}]} }""")
            .File("manifest.json", $$"""[{"Config":"config.json","RepoTags":["odd:latest"],"Layers":[{{files}}]}]""").ToArray();
    }

    /// <summary>Each entry by name, without what engines add to a container. Docker exports no other attribute than capabilities.</summary>
    private static Dictionary<string, string> Describe(byte[] tar)
    {
        var entries = new Dictionary<string, string>();
        var reader = new ArchiveReader(new MemoryStream(tar));
        while (reader.Next() is { } entry)
        {
            using var content = new MemoryStream();
            reader.CopyTo(content);
            var capability = entry.Attributes.FirstOrDefault(one => one.Key == "security.capability").Value ?? [];
            var time = entry.Type == ArchiveEntryType.Directory ? 0 : entry.Modified.ToUnixTimeSeconds();
            if (entry.Name.Split('/')[0] is not (".dockerenv" or "dev" or "etc" or "proc" or "sys"))
            {
                entries[entry.Name] = $"{entry.Type} {Convert.ToString(entry.Mode, 8)} {entry.Uid}:{entry.Gid} {time} {entry.LinkName} "
                    + $"{Convert.ToHexString(capability)} {ImageStore.Digest(content.ToArray())[..15]}";
            }
        }

        return entries;
    }

    private async Task<ImageRecord> LoadAsync(params byte[][] layers) =>
        _store.Inspect((await _store.LoadAsync(new MemoryStream(Image(layers)), default))[0].Id);

    private LayerView View(ImageRecord image) => new([.. image.MountedLayers.Select(_store.Layers.PathOf)]);

    private ContainerEngine Engine() => new(
        new ContainerEngineOptions
        {
            // Relative paths must keep their meaning, although mounts are made from another working directory.
            StateFolder = Path.GetRelativePath(".", _folder["state"]),
            RunFolder = Path.GetRelativePath(".", _folder["run"]),
            CgroupParent = $"swarmnet-layers-{Environment.ProcessId}",
            Shim = [TestShim.Program],
        },
        _store);

    private async Task<byte[]> ExportAsync(ImageRecord image)
    {
        await using var engine = Engine();
        var container = await engine.CreateAsync(new() { Spec = new() { Image = image.Id, Args = { "x" } } }, default);
        using var tar = new MemoryStream();
        using (var files = await engine.OpenFilesAsync(container.Id, FileAccess.Read, default))
        {
            files.Export(tar, default);
        }

        await engine.RemoveAsync(container.Id, force: true, default);
        return tar.ToArray();
    }
}
