using System.Formats.Tar;
using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Tests.Images;

/// <summary>Archives of images: what one store writes another takes.</summary>
[Category("Kernel")]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class SavedImagesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly ImageStore _store;

    public SavedImagesTests() => _store = new ImageStore(_folder["state"]);

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
    }

    [Test]
    public async Task A_load_restores_parents_and_names_the_image_that_loses_a_tag()
    {
        var parent = await ImportAsync("base", new TarBuilder().File("a", "a").ToArray());
        var child = await CommitAsync(parent);
        var archive = await SaveAsync("base", "child");
        await _store.RemoveAsync(child.Id, force: true, default);
        await _store.TagAsync("base:1", "child:1", default);

        var loaded = await _store.LoadAsync(new MemoryStream(archive), default);

        Assert.That(loaded.Select(one => one.Replaced), Is.EqualTo(new[] { null, parent.Id }));
        Assert.That((_store.Inspect(child.Id).Parent, _store.Inspect(parent.Id).Parent), Is.EqualTo((parent.Id, "")));
    }

    [Test]
    public async Task A_built_image_is_created_with_its_parent_and_never_becomes_its_own_ancestor()
    {
        var parent = await ImportAsync("base", new TarBuilder().File("a", "a").ToArray());
        var child = await CommitAsync(parent);
        await using var layer = _store.Layers.Pack(child.Config.RootFs.DiffIds[^1], default);
        layer.Position = 0;
        await _store.RemoveAsync(child.Id, force: true, default);
        List<string> events = [];
        _store.Happened += happened => events.Add(happened.Action);

        await _store.AddBuiltAsync(child.ConfigJson.ToArray(), _ => layer, parent.Id, default);
        await _store.AddBuiltAsync(parent.ConfigJson.ToArray(), _ => Stream.Null, child.Id, default);

        Assert.That((_store.Inspect(child.Id).Parent, _store.Inspect(parent.Id).Parent), Is.EqualTo((parent.Id, "")));
        Assert.That(string.Join(' ', events), Is.EqualTo("create create"));
    }

    [Test]
    public async Task What_is_saved_is_loaded_with_its_names_by_both_layouts()
    {
        var first = await ImportAsync("app", new TarBuilder().Folder("d/").File("d/a", "a").ToArray());
        var second = await ImportAsync("other", new TarBuilder().File("b", "b").ToArray());
        await _store.TagAsync("app:1", "app:2", default);
        await _store.TagAsync("app:1", "reg.example/else:1", default);
        var archive = await SaveAsync("app", "app:1", second.Id, second.Id[7..20]);
        await _store.RemoveAsync(first.Id, force: true, default);
        await _store.RemoveAsync(second.Id, force: true, default);

        Assert.That(
            (await _store.LoadAsync(new MemoryStream(archive), default)).Select(loaded => (loaded.Id, loaded.Reference)),
            Is.EquivalentTo(new[] { (first.Id, "app:1"), (first.Id, "app:2"), (second.Id, null) }));

        using var other = new TemporaryFolder();
        using var store = new ImageStore(other.Path);
        var loaded = await store.LoadAsync(new MemoryStream(Without(archive, "manifest.json")), default);
        Assert.That(loaded.Select(one => (one.Id, one.Reference)), Is.EquivalentTo(new[] { (first.Id, "app:1"), (first.Id, "app:2"), (second.Id, null) }));
        Assert.That(store.Inspect("app:1").ConfigJson.ToArray(), Is.EqualTo(first.ConfigJson.ToArray()));
    }

    [Test]
    public async Task What_cannot_be_saved_is_said_before_anything_is_written()
    {
        Assert.That(() => _store.Save(["nope:1"]), Throws.TypeOf<ImageException>().With.Message.EqualTo("No such image: nope:1"));
        await ImportAsync("twice", new TarBuilder().File("a", "1").File("a", "2").ToArray());
        Assert.That(() => _store.Save(["twice"]), Throws.TypeOf<ImageException>().With.Message.Contains("cannot be made again"));
    }

    [Test]
    public async Task A_layer_that_was_changed_cuts_the_archive_off()
    {
        var image = await ImportAsync("app", new TarBuilder().File("a", "ab").ToArray());
        var file = _store.Layers.PathOf(image.Config.RootFs.DiffIds[0]) + "/a";
        foreach (var change in new Action[] { () => File.WriteAllText(file, "xy"), () => File.WriteAllText(file, "x"), () => File.Delete(file) })
        {
            change();
            Assert.That(() => SaveAsync("app"), Throws.TypeOf<ImageException>().With.Message.Contains("are not what they were"));
        }
    }

    /// <summary>Go reads times before it looks at escapes.</summary>
    [Test]
    public async Task An_imported_image_has_a_configuration_that_other_engines_can_read()
    {
        var image = await ImportAsync("app", new TarBuilder().File("a", "a").ToArray());
        Assert.That(System.Text.Encoding.UTF8.GetString(image.ConfigJson.Span), Does.Not.Contain("\\u002B").And.Contain("+00:00\""));
    }

    private static byte[] Without(byte[] archive, string name)
    {
        var rest = new MemoryStream();
        using var reader = new TarReader(new MemoryStream(archive));
        using (var writer = new TarWriter(rest, leaveOpen: true))
        {
            while (reader.GetNextEntry(copyData: true) is { } entry)
            {
                if (entry.Name != name)
                {
                    writer.WriteEntry(entry);
                }
            }
        }

        return rest.ToArray();
    }

    private Task<ImageRecord> ImportAsync(string name, byte[] tar) => _store.ImportAsync(new MemoryStream(tar), name, "1", [], null, default);

    private Task<ImageRecord> CommitAsync(ImageRecord parent) => _store.CommitAsync(
        parent, layer => layer.Write(new TarBuilder().File("b", "b").ToArray()), config => config,
        new() { Repository = "child", Tag = "1" }, "touch b", default);

    private async Task<byte[]> SaveAsync(params string[] names)
    {
        var archive = new MemoryStream();
        await _store.Save(names).WriteAsync(archive, default);
        return archive.ToArray();
    }
}
