using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Manager.Raft;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.ImageRelay;

[TestFixture]
[CancelAfter(120_000)]
public sealed class FollowerRelayTests
{
    [Test]
    public async Task An_image_goes_from_worker_to_worker_through_a_follower(CancellationToken cancellationToken)
    {
        const string Image = "web@sha256:aa";
        await using var managers = await TestManagers.StartAsync(2);
        var address = managers.Followers.Single().LocalEndPoint!.ToString();
        var (from, to) = (await managers.EnterAsync(NodeRole.Worker, address), await managers.EnterAsync(NodeRole.Worker, address));
        var task = new SwarmTask
        {
            Id = "t",
            NodeId = to.Identity.NodeId,
            DesiredState = TaskState.Running,
            Status = new TaskStatus { State = TaskState.Preparing },
            Spec = new TaskSpec { Container = new ContainerSpec { Image = Image } },
        };
        await managers.Leader.Store.UpdateAsync(transaction => transaction.Create(task), cancellationToken);
        using var sending = SwarmTls.Channel(address, SwarmRoles.Manager, from.Root, from);
        using var receiving = SwarmTls.Channel(address, SwarmRoles.Manager, to.Root, to);
        var (source, options) = (new ImageBroker.ImageBrokerClient(sending), new CallOptions(cancellationToken: cancellationToken));
        using var requests = source.ListenImageRequests(new(), options);
        await requests.ResponseStream.MoveNext(cancellationToken);
        await source.OfferImagesAsync(new() { Keys = { ImageSharing.KeyOf(Image) } }, options);

        using var fetch = new ImageBroker.ImageBrokerClient(receiving).FetchImage(new() { TaskId = task.Id, NodeId = from.Identity.NodeId }, options);
        await requests.ResponseStream.MoveNext(cancellationToken);
        for (byte i = 0; i < 8; i++)
        {
            var data = Google.Protobuf.ByteString.CopyFrom([.. Enumerable.Repeat(i, ImageSharing.ChunkBytes)]);
            await source.PublishImageAsync(new() { RequestId = requests.ResponseStream.Current.Id, Data = data, IsLast = i == 7 }, options);
            Assert.That(await fetch.ResponseStream.MoveNext(cancellationToken) && fetch.ResponseStream.Current.Data == data, $"chunk {i} arrives before the next is sent");
        }

        Assert.That(await fetch.ResponseStream.MoveNext(cancellationToken), Is.False);
    }
}
