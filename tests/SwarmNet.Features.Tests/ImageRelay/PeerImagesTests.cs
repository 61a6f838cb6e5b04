using System.Text;
using SwarmNet.Agent.Session;
using SwarmNet.Ca;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Engine.Tests;
using SwarmNet.Engine.Tests.Images;
using SwarmNet.Features.ImageRelay;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.ImageRelay;

/// <summary>Real stores and sessions around a manager's real endpoint.</summary>
[Category("Kernel")]
[CancelAfter(120_000)]
public sealed class PeerImagesTests
{
    [Test]
    public async Task When_a_node_fails_in_the_middle_of_a_layer_the_next_is_tried(CancellationToken cancellationToken)
    {
        var layer = new TarBuilder().File("big", new byte[3 * ImageSharing.ChunkBytes]).File("last", "1").ToArray();
        var diffId = ImageStore.Digest(layer);
        var config = Encoding.UTF8.GetBytes($$$"""{"rootfs":{"type":"layers","diff_ids":["{{{diffId}}}"]}}""");
        var manifest = Encoding.UTF8.GetBytes($$"""{"config":{"digest":"{{ImageStore.Digest(config)}}"},"layers":[{"digest":"{{diffId}}"}]}""");
        var name = new ImageReference("web", "1", ImageStore.Digest(manifest));
        var task = new SwarmTask
        {
            Id = "t",
            NodeId = "receiver",
            DesiredState = TaskState.Running,
            Status = new TaskStatus { State = TaskState.Assigned },
            Spec = new TaskSpec { Container = new ContainerSpec { Image = name.ToString() } },
        };
        using var folder = new TemporaryFolder();
        using ImageStore damaged = new(folder["damaged"]), sound = new(folder["sound"]), store = new(folder["receiver"]);
        var (images, host) = (PeersOf(store), new TestHost());
        await using var manager = await TestManager.StartAsync();
        await using var first = await StartAsync("damaged", NodeRole.Manager, PeersOf(damaged), new TestHost());
        await using var second = await StartAsync("sound", NodeRole.Worker, PeersOf(sound), new TestHost());
        await using var third = await StartAsync("receiver", NodeRole.Worker, images, host);
        await manager.CreateAsync(task);
        await Eventually.UntilAsync(() => host.Has("t"), cancellationToken);
        Assert.That(() => images.TakeAsync(task, cancellationToken), Throws.TypeOf<ImageException>().With.Message.EqualTo("no other node offers it"));

        await OfferAsync(damaged, sources: 1);
        File.Delete(Path.Combine(damaged.Layers.PathOf(diffId), "last"));
        Assert.That(() => images.TakeAsync(task, cancellationToken), Throws.TypeOf<ImageException>().With.Message.StartsWith("from node damaged: the files of layer"));
        Assert.That(Directory.GetFileSystemEntries(store.Layers.Folder), Is.Empty);

        // The manager is asked first. More tasks than a node may have transfers.
        await OfferAsync(sound, sources: 2);
        Assert.That(await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => images.TakeAsync(task, cancellationToken))), Is.All.EqualTo(ImageStore.Digest(config)));

        PeerImages PeersOf(ImageStore own) => new(new ImageExchange(own), new(folder["files"], TimeProvider.System));

        async Task<AgentSession> StartAsync(string id, NodeRole role, PeerImages peers, TestHost worker)
        {
            await manager.CreateAsync(TestManager.Node(id, role));
            var security = NodeSecurity.Create(folder[id], manager.Issue(role == NodeRole.Manager ? SwarmRoles.Manager : SwarmRoles.Worker, id));
            return AgentSession.Start(new AgentSessionOptions { StateDirectory = folder[id], Security = security, Host = worker, Features = [peers], Managers = [manager.Address] });
        }

        async Task OfferAsync(ImageStore source, int sources)
        {
            source.Layers.Add(new MemoryStream(layer), diffId, cancellationToken);
            await source.AddPulledAsync(config, name, [manifest], cancellationToken);
            using var channel = manager.Channel(manager.Issue(SwarmRoles.Worker, "receiver"));
            var broker = new ImageBroker.ImageBrokerClient(channel);
            await Eventually.UntilAsync(() => broker.FindImage(new() { TaskId = "t" }, cancellationToken: cancellationToken).Sources.Count == sources, cancellationToken);
        }
    }
}
