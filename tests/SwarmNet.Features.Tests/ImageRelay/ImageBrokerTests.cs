using Grpc.Core;
using Grpc.Net.Client;
using SwarmNet.Features.ImageRelay;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;
using static SwarmNet.Protocol.ImageBroker;

namespace SwarmNet.Features.Tests.ImageRelay;

/// <summary>Who may get which image from whom, with nodes that say what they like.</summary>
[CancelAfter(60_000)]
public sealed class ImageBrokerTests
{
    private const string Pinned = "web:1@sha256:aa";

    private readonly List<GrpcChannel> _channels = [];
    private TestManager _manager = null!;
    private ImageBrokerClient _receiver = null!;

    private static CancellationToken Limit => TestContext.CurrentContext.CancellationToken;

    [SetUp]
    public async Task SetUp()
    {
        _manager = await TestManager.StartAsync(new ManualTime());
        _receiver = (await NodeAsync("receiver")).Client;
        await _manager.CreateAsync(new SwarmTask
        {
            Id = "t",
            NodeId = "receiver",
            DesiredState = TaskState.Running,
            Status = new TaskStatus { State = TaskState.Preparing },
            Spec = new TaskSpec { Container = new ContainerSpec { Image = Pinned } },
        });
    }

    [TearDown]
    public async Task TearDown()
    {
        _channels.ForEach(channel => channel.Dispose());
        _channels.Clear();
        await _manager.DisposeAsync();
    }

    [TestCase("worker", TaskState.Preparing, TaskState.Running)]
    [TestCase("receiver", TaskState.Pending, TaskState.Running)]
    [TestCase("receiver", TaskState.Failed, TaskState.Running)]
    [TestCase("receiver", TaskState.Running, TaskState.Shutdown)]
    public async Task A_node_gets_only_images_of_tasks_that_it_is_to_run(string node, TaskState state, TaskState desired)
    {
        await NodeAsync("worker");
        await _manager.UpdateAsync(new SwarmTask { Id = "t" }, task => (task.NodeId, task.Status.State, task.DesiredState) = (node, state, desired));
        await RefusedAsync(SourcesAsync(), StatusCode.PermissionDenied);
        await RefusedAsync(FetchAsync("worker"), StatusCode.PermissionDenied);
    }

    [Test]
    public Task A_node_gets_no_copy_that_it_was_not_ordered_to_fetch() =>
        RefusedAsync(
            _receiver.FindImageAsync(new() { OrderedImage = Pinned }, cancellationToken: Limit).ResponseAsync, StatusCode.PermissionDenied);

    [Test]
    public async Task A_tag_comes_from_managers_only()
    {
        await NodeAsync("worker");
        await NodeAsync("manager", NodeRole.Manager);
        await NodeAsync("other-machine", NodeRole.Manager);
        await _manager.UpdateAsync(TestManager.Node("other-machine"), node => node.Description = new() { Platform = new() { Architecture = "s390x" } });
        Assert.That(await SourcesAsync(), Is.EqualTo(new[] { "manager", "worker" }));

        await _manager.UpdateAsync(new SwarmTask { Id = "t" }, task => task.Spec.Container.Image = "web:1");
        Assert.That(await SourcesAsync(), Is.EqualTo(new[] { "manager" }));
        await RefusedAsync(FetchAsync("worker"), StatusCode.NotFound);

        await _manager.UpdateAsync(TestManager.Node("manager"), node => node.Role = NodeRole.Worker);
        Assert.That(await SourcesAsync(), Is.Empty, "demoted, with its old certificate");
    }

    [Test]
    public async Task Nobody_answers_for_another_node_and_its_end_is_told_at_once()
    {
        var (source, hostile) = (await NodeAsync("source"), await NodeAsync("hostile"));
        var fetch = FetchAsync("source");
        await source.Requests.ResponseStream.MoveNext(Limit);
        var request = source.Requests.ResponseStream.Current;
        Assert.That(request.Image, Is.EqualTo(Pinned));
        await RefusedAsync(hostile.Client.PublishImageAsync(new() { RequestId = request.Id, IsLast = true }).ResponseAsync, StatusCode.NotFound);

        source.Requests.Dispose();
        await RefusedAsync(fetch, StatusCode.Unavailable);
        Assert.That(await SourcesAsync(), Is.EqualTo(new[] { "hostile" }));
    }

    [Test]
    public async Task Offers_sources_and_transfers_have_bounds()
    {
        await _receiver.OfferImagesAsync(new() { Keys = { new ulong[ImageSharing.MaxOffers] } });
        await RefusedAsync(_receiver.OfferImagesAsync(new() { Keys = { new ulong[ImageSharing.MaxOffers + 1] } }).ResponseAsync, StatusCode.InvalidArgument);
        for (var i = 0; i <= ImageBrokerService.MaxSources; i++)
        {
            await NodeAsync($"n{i}");
        }

        Assert.That(await SourcesAsync(), Has.Length.EqualTo(ImageBrokerService.MaxSources));
        await RefusedAsync(await Task.WhenAny(Enumerable.Range(0, ImageSharing.MaxTransfersPerNode + 1).Select(_ => FetchAsync("n0"))), StatusCode.ResourceExhausted);
    }

    private static async Task RefusedAsync(Task call, StatusCode code) => Assert.That((await Assert.ThrowsAsync<RpcException>(() => call))!.StatusCode, Is.EqualTo(code));

    private async Task<string[]> SourcesAsync() => [.. (await _receiver.FindImageAsync(new() { TaskId = "t" })).Sources.Select(source => source.NodeId)];

    private async Task FetchAsync(string source)
    {
        using var call = _receiver.FetchImage(new() { TaskId = "t", NodeId = source });
        await call.ResponseStream.MoveNext(Limit);
    }

    private async Task<(ImageBrokerClient Client, AsyncServerStreamingCall<ImageRequest> Requests)> NodeAsync(string id, NodeRole role = NodeRole.Worker)
    {
        await _manager.CreateAsync(TestManager.Node(id, role));
        _channels.Add(_manager.Channel(_manager.Issue(role == NodeRole.Manager ? SwarmRoles.Manager : SwarmRoles.Worker, id)));
        var client = new ImageBrokerClient(_channels[^1]);
        var requests = client.ListenImageRequests(new());
        await requests.ResponseStream.MoveNext(Limit);
        await client.OfferImagesAsync(new() { Keys = { ImageSharing.KeyOf(Pinned), ImageSharing.KeyOf("web:1") } });
        return (client, requests);
    }
}
