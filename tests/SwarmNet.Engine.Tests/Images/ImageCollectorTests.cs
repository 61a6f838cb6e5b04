using System.Text;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Tests.Images;

[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class ImageCollectorTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<ContainerRecord> _containers = [];
    private ImageStore _store;
    private ImageCollector _collector;
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;
    private int _otherPercent;

    public ImageCollectorTests() => (_store, _collector) = Open();

    private IEnumerable<string> Names => _store.List().SelectMany(image => image.RepoTags).Select(tag => tag.Split(':')[0]);

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
    }

    [Test]
    public async Task Above_the_high_mark_the_least_recently_used_images_go_down_to_the_low_mark()
    {
        foreach (var name in new[] { "used-lately", "old", "older", "new" })
        {
            await PullAsync(name);
            await CollectAsync(0);
        }

        Run("used-lately", null);
        await CollectAsync(73);
        Assert.That(Names.Count(), Is.EqualTo(4), "at 85 %");

        _containers.Clear();
        await CollectAsync(74);
        Assert.That(Names, Is.EquivalentTo(new[] { "used-lately", "new" }));
    }

    [Test]
    public async Task What_cannot_be_pulled_again_or_is_needed_stays()
    {
        await _store.ImportAsync(new MemoryStream(), "imported", "1", [], null, default);
        await _store.AddDigestAsync(_store.Inspect("imported:1").Id, $"imported@{ImageStore.Digest([])}", [], default);
        foreach (var name in new[] { "retagged", "first", "second", "third" })
        {
            await PullAsync(name);
        }

        await _store.TagAsync("retagged:1", "mine:1", default);
        foreach (var name in new[] { "first", "second", "third" })
        {
            _containers.Clear();
            Run(name, "web");
            await CollectAsync(0);
        }

        _store.Dispose();
        (_store, _collector) = Open();
        await CollectAsync(0);
        await PullAsync("fresh");
        await CollectAsync(100);
        Assert.That(Names, Is.EquivalentTo(new[] { "imported", "retagged", "mine", "second", "third", "fresh" }));
    }

    [Test]
    public async Task The_image_of_a_service_without_containers_is_the_last_to_go()
    {
        await PullAsync("idle");
        Run("idle", "web");
        await CollectAsync(0);
        _containers.Clear();
        await PullAsync("unused");
        await CollectAsync(0);
        await CollectAsync(81);
        Assert.That(Names.Single(), Is.EqualTo("idle"), "at 84 %");
        await CollectAsync(90);
        Assert.That(Names, Is.Empty);
    }

    [Test]
    public async Task Ended_tasks_give_their_images_up_and_stopped_standalone_containers_do_not()
    {
        _store.IsInUse = id => _containers.Exists(container => container.ImageId == id);
        foreach (var name in new[] { "standalone", "first", "second", "third" })
        {
            await PullAsync(name);
            Run(name, name == "standalone" ? null : "web");
            _containers[^1] = _containers[^1] with
            {
                Config = new ContainerConfig { Spec = new(), Owner = name == "standalone" ? "" : name },
                State = ContainerState.Exited,
                Created = _now,
                FinishedAt = _now,
            };
            await CollectAsync(0);
        }

        await CollectAsync(100);
        Assert.That(string.Join(' ', Names.Order()), Is.EqualTo("second standalone third"));
    }

    [Test]
    public async Task The_image_of_a_service_that_was_scaled_to_0_outlasts_those_of_tasks_that_have_just_ended([Values] bool wasSeen)
    {
        await PullAsync("idle");
        Run("idle", "api");
        _collector.NoteCreated(_containers[0]);
        await (wasSeen ? CollectAsync(0) : Task.CompletedTask);
        _containers.Clear();
        foreach (var name in new[] { "first", "second", "third", "fourth" })
        {
            await PullAsync(name);
            Run(name, "web");
            _containers[^1] = _containers[^1] with { Config = new() { Spec = new(), Owner = name }, Created = _now };
            await CollectAsync(0);
        }

        foreach (var index in new[] { 0, 1, 2 })
        {
            _containers[index] = _containers[index] with { State = ContainerState.Exited, FinishedAt = _now };
        }

        _otherPercent = 73;
        for (var check = 0; check < 10; check++)
        {
            await _collector.CollectAsync(_now += TimeSpan.FromSeconds(30), default);
        }

        Assert.That(Names, Is.EquivalentTo(new[] { "idle", "third", "fourth" }));
    }

    [Test]
    public async Task A_copy_from_another_node_stays_until_the_leader_no_longer_names_it()
    {
        var config = """{"rootfs":{"diff_ids":[]}}"""u8.ToArray();
        var id = ImageStore.Digest(config);
        await _store.AddPulledAsync(config, new ImageReference("web", "1", id), [], default);
        await CollectAsync(100);
        await CollectAsync(100);
        _store.KeptKeys = new HashSet<ulong> { Protocol.ImageSharing.KeyOfId(id) };
        await CollectAsync(100);
        await _store.PruneAsync(_ => true, default);
        Assert.That(_store.Find($"web:1@{id}"), Is.Not.Null);

        _store.KeptKeys = new HashSet<ulong>();
        await CollectAsync(100);
        Assert.That(_store.List(), Is.Empty);
    }

    [Test]
    public async Task A_prune_spares_what_the_swarm_needs_without_a_manager_and_until_the_node_leaves()
    {
        var id = (await _store.ImportAsync(new MemoryStream(), null, null, [], null, default)).Id;
        _store.KeptKeys = new HashSet<ulong> { Protocol.ImageSharing.KeyOfId(id) };
        _store.KeptKeys = null;
        await _store.PruneAsync(_ => true, default);
        _store.Dispose();

        using var restarted = new ImageStore(Path.GetDirectoryName(_store.Folder)!);
        await restarted.PruneAsync(_ => true, default);
        Assert.That(restarted.Find(id), Is.Not.Null);

        restarted.ForgetKept();
        await restarted.PruneAsync(_ => true, default);
        Assert.That(restarted.List(), Is.Empty);
    }

    [TestCase("kept", "")]
    [TestCase("kept", "no number")]
    [TestCase("repositories.json", "")]
    public async Task A_prune_does_not_take_a_damaged_list_for_an_empty_one(string file, string damage)
    {
        await _store.ImportAsync(new MemoryStream(), "app", "1", [], null, default);
        var (state, path) = (Path.GetDirectoryName(_store.Folder)!, Path.Combine(_store.Folder, file));
        _store.Dispose();
        File.WriteAllText(path, damage);

        // The first start sets the file aside.
        Assert.That((await PruneAfterRestartAsync(), await PruneAfterRestartAsync()), Is.EqualTo((1, 1)));
        if (file == "kept")
        {
            using var store = new ImageStore(state);
            store.KeptKeys = new HashSet<ulong>();
        }
        else
        {
            File.Delete(path + ".damaged");
        }

        Assert.That(await PruneAfterRestartAsync(), Is.Zero);

        async Task<int> PruneAfterRestartAsync()
        {
            using var store = new ImageStore(state);
            await store.PruneAsync(_ => true, default);
            return store.List().Count;
        }
    }

    [Test]
    public async Task After_thirty_deployments_only_the_history_and_what_has_a_tag_or_no_source_stays([Values] bool isCopy)
    {
        var ids = new List<string>();
        var loaded = await _store.ImportAsync(new MemoryStream(), null, null, [], null, default);
        foreach (var day in Enumerable.Range(1, 30))
        {
            var config = Encoding.UTF8.GetBytes($$"""{"rootfs":{"diff_ids":[]},"created":"2020-01-{{day:00}}T00:00:00Z"}""");
            ids.Add(ImageStore.Digest(config));
            if (isCopy)
            {
                await _store.AddPulledAsync(config, new ImageReference("web", "1", ids[^1]), [], default);
                continue;
            }

            await _store.TagAsync(await _store.AddBuiltAsync(config, _ => Stream.Null, "", default), "web:1", default);
            await _store.MarkDeploymentBuildAsync("web:1", default);
        }

        await _store.TagAsync(ids[0], "mine:1", default);
        _store.Dispose();
        (_store, _collector) = Open();
        await _store.HoldAsync(ids[1], this, default);
        await CollectAsync(-100);
        await CollectAsync(-100);
        Assert.That(_store.List(), Has.Count.EqualTo(31), "before the leader has said what it needs");

        _store.KeptKeys = ids[^5..^1].Select(Protocol.ImageSharing.KeyOfId).ToHashSet();
        await CollectAsync(-100);
        Assert.That(_store.List().Select(image => image.Id), Is.EquivalentTo(ids[^5..].Concat(ids[..2]).Append(loaded.Id)));
    }

    // Each image takes 3 % of the disk.
    private (ImageStore, ImageCollector) Open()
    {
        var store = new ImageStore(_folder.Path);
        return (store,
            new ImageCollector(store, () => [.. _containers], "service")
            {
                UsedPercent = _ => _otherPercent + (3 * store.List().Count),
                RemoveContainer = (id, _) => Task.FromResult(_containers.RemoveAll(container => container.Id == id)),
            });
    }

    private Task CollectAsync(int otherPercent)
    {
        _otherPercent = otherPercent;
        return _collector.CollectAsync(_now += TimeSpan.FromHours(1), default);
    }

    private Task<ImageRecord?> PullAsync(string name)
    {
        var config = Encoding.UTF8.GetBytes($$"""{"rootfs":{"diff_ids":[]},"author":"{{name}}"}""");
        return _store.AddPulledAsync(config, new ImageReference(name, "1", null), [config], default);
    }

    private void Run(string image, string? service) => _containers.Add(new ContainerRecord
    {
        Id = image,
        Config = new ContainerConfig { Spec = new() },
        ImageId = _store.Inspect(image + ":1").Id,
        State = ContainerState.Running,
        Labels = service is null ? new Dictionary<string, string>() : new() { ["service"] = service },
    });
}
