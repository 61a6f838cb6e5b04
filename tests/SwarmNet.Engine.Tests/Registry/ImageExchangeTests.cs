using NUnit.Framework.Constraints;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Engine.Tests.Images;

namespace SwarmNet.Engine.Tests.Registry;

/// <summary>An image that one store has from a registry goes to others: index, manifest, configuration and two layers, which are parts 0 to 4.</summary>
[Category("Kernel")]
public sealed class ImageExchangeTests
{
    private TemporaryFolder _folder = null!;
    private ImageStore _source = null!;
    private ImageStore _store = null!;
    private ImageReference _pinned = null!;
    private ImageReference _pushed = null!;
    private string _state = null!;

    [OneTimeSetUp]
    public async Task PullAsync()
    {
        _folder = new TemporaryFolder();
        using var registry = new TestRegistry(_folder);
        var digest = await TestImage.PushIndexAsync(registry, "app", "1", new TestImage { Architecture = "s390x" }.File("a", "0"), new TestImage().File("a", "1").File("b", "2"));
        _pinned = new ImageReference(registry.Name("app"), "1", digest);
        using (var first = new ImageStore(_folder["source"]))
        {
            await new ImagePuller(first, () => new()).PullAsync(_pinned with { Digest = null }, null, null, null, default);
            _pushed = new ImageReference(registry.Name("own"), "1", null);
            await ImportAsync(first, _pushed);
            await new ImagePusher(first, () => new()).PushAsync(_pushed, null, _ => { }, default);
            _pushed = _pushed with { Digest = first.Inspect(_pushed.ToString()).RepoDigests.Single().Split('@')[1] };
        }

        _source = new ImageStore(_folder["source"]);
    }

    [OneTimeTearDown]
    public void Remove()
    {
        _source.Dispose();
        _folder.Dispose();
    }

    [SetUp]
    public void SetUp() => _store = new ImageStore(_state = _folder[Guid.NewGuid().ToString("N")]);

    [TearDown]
    public void TearDown() => _store.Dispose();

    [Test]
    public async Task An_image_comes_by_its_digest_moves_no_tag_and_can_be_passed_on([Values] bool wasPushed)
    {
        var name = wasPushed ? _pushed : _pinned;
        var own = await ImportAsync(_store, name);
        var image = await TakeAsync(name);
        Assert.That(image.Id, Is.EqualTo(_source.Inspect(name.ToString()).Id));
        Assert.That(_store.Inspect(name.FamiliarTag!).Id, Is.EqualTo(own.Id));
        Assert.That(new ImageExchange(_store).Names(), Does.Contain($"{name.Repository}@{name.Digest}"));

        await _store.RemoveAsync(image.Id, force: true, default);
        Assert.That(Directory.GetFileSystemEntries(Path.Combine(_state, "images/manifests")), Is.Empty);
    }

    [Test]
    public void A_changed_part_is_refused([Range(0, 4)] int changed)
    {
        Assert.That(() => TakeAsync(_pinned, (part, bytes) => part == changed ? [bytes, " "u8.ToArray()] : [bytes]), Fails("it sent sha256:"));
        AssertLeft(layers: changed == 4 ? 1 : 0);
    }

    [TestCase(0, 4)]
    [TestCase(3, 64)]
    public void A_part_without_end_is_cut_off(int endless, int mebibytes)
    {
        Assert.That(() => TakeAsync(_pinned, (part, bytes) => part == endless ? Enumerable.Repeat(new byte[1 << 20], 100) : [bytes]), Fails($"more than {mebibytes} MiB"));
        AssertLeft(layers: 0);
    }

    [Test]
    public async Task After_a_peer_broke_off_only_what_is_missing_is_asked_for()
    {
        Assert.That(() => TakeAsync(_pinned, (part, bytes) => part == 4 ? bytes.Chunk(512).Select((chunk, i) => i < 2 ? chunk : throw new IOException()) : [bytes]), Throws.TypeOf<IOException>());
        AssertLeft(layers: 1);
        Assert.That((await TakeAsync(_pinned, (part, bytes) => part < 4 ? [bytes] : [])).SizeBytes, Is.EqualTo(2));
    }

    [Test]
    public async Task A_tag_is_believed_of_a_trusted_peer_only_and_is_not_set()
    {
        var tag = _pinned with { Digest = null };
        Assert.That(() => TakeAsync(tag), Fails("has no digest"));
        Assert.That((await TakeAsync(tag, isTrusted: true)).Id, Is.EqualTo(_source.Inspect(tag.ToString()).Id));
        Assert.That(new ImageExchange(_store).Names(), Is.Empty);
    }

    [Test]
    public void Nothing_but_the_parts_of_the_named_image_is_given()
    {
        var other = _source.Inspect(_pushed.ToString());
        foreach (var part in new[] { other.Id, other.Config.RootFs.DiffIds[0], _pushed.Digest!, "sha256:../../repositories.json", "/etc/passwd" })
        {
            Assert.That(() => new ImageExchange(_source).Open(_pinned.ToString(), part), Fails("has no part"));
        }
    }

    private static Task<ImageRecord> ImportAsync(ImageStore store, ImageReference name) =>
        store.ImportAsync(new MemoryStream(new TarBuilder().File("own", Guid.NewGuid().ToString()).ToArray()), name.Repository, name.Tag, [], null, default);

    private static ContainsConstraint Fails(string text) => Throws.TypeOf<ImageException>().With.Message.Contains(text);

    private void AssertLeft(int layers)
    {
        Assert.That(_store.List(), Is.Empty);
        Assert.That(Directory.GetDirectories(_store.Layers.Folder), Has.Length.EqualTo(layers));
        Assert.That(Directory.GetFileSystemEntries(_store.Layers.Folder, ".incoming*"), Is.Empty);
    }

    private Task<ImageRecord> TakeAsync(ImageReference name, Func<int, byte[], IEnumerable<byte[]>>? change = null, bool isTrusted = false)
    {
        var asked = 0;
        return new ImageExchange(_store).TakeAsync(name, new ImagePeer(isTrusted, Read), default);

        IAsyncEnumerable<ReadOnlyMemory<byte>> Read(string part, CancellationToken _)
        {
            using var content = new ImageExchange(_source).Open(name.ToString(), part);
            using var bytes = new MemoryStream();
            content.CopyTo(bytes);
            return (change?.Invoke(asked++, bytes.ToArray()) ?? [bytes.ToArray()]).Select(chunk => (ReadOnlyMemory<byte>)chunk).ToAsyncEnumerable();
        }
    }
}
