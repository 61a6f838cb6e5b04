using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using SwarmNet.Features.ImageRelay;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.ImageRelay;

[CancelAfter(60_000)]
public sealed class ImageTransferTests
{
    [Test]
    public async Task A_source_that_is_silent_or_trickles_is_given_up([Values] bool trickles, CancellationToken cancellationToken)
    {
        var (time, receiver) = (new ManualTime(), new Receiver(int.MaxValue));
        var transfer = new ImageTransfer(time);
        var relay = transfer.RelayAsync(receiver, cancellationToken);
        while (trickles && await transfer.WriteAsync(Chunk(), cancellationToken))
        {
            await receiver.Chunks.Reader.ReadAsync(cancellationToken);
            await Task.Yield();
            time.Advance(TimeSpan.FromSeconds(14));
        }

        time.Advance(ImageTransfer.Patience);
        Assert.That(() => relay, Throws.TypeOf<RpcException>().With.Message.Contains("silent or too slow"));
    }

    [Test]
    public async Task Transfers_that_share_a_slow_source_share_the_least_rate(CancellationToken cancellationToken)
    {
        var (time, receiver) = (new ManualTime(), new Receiver(int.MaxValue));
        var transfer = new ImageTransfer(time) { TransfersOfSource = () => 8 };
        var relay = transfer.RelayAsync(receiver, cancellationToken);
        for (var i = 0; i < 20; i++)
        {
            time.Advance(TimeSpan.FromSeconds(7));
            Assert.That(await transfer.WriteAsync(Chunk(), cancellationToken));
            await receiver.Chunks.Reader.ReadAsync(cancellationToken);
        }

        Assert.That(relay.IsCompleted, Is.False);
    }

    [Test]
    public async Task A_receiver_that_does_not_read_holds_the_source_up_and_is_given_up(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        var transfer = new ImageTransfer(time);
        var relay = transfer.RelayAsync(new Receiver(1), cancellationToken);
        for (var i = 0; i < 3; i++)
        {
            Assert.That(await transfer.WriteAsync(Chunk(), cancellationToken));
        }

        var waiting = transfer.WriteAsync(Chunk(), cancellationToken);
        Assert.That(waiting.IsCompleted, Is.False);
        Assert.That(await transfer.WriteAsync(Chunk(), cancellationToken), Is.False, "a second one cannot wait beside it");
        Assert.That(await waiting, Is.False);
        await time.WhileAsync(Task.WhenAny(relay), ImageTransfer.Patience, cancellationToken);
        Assert.That(relay.IsCanceled);
    }

    [Test]
    public async Task A_chunk_has_one_size([Values(-1, 1)] int off, CancellationToken cancellationToken) =>
        Assert.That(await new ImageTransfer(new ManualTime()).WriteAsync(Chunk(ImageSharing.ChunkBytes + off), cancellationToken), Is.False);

    private static PublishImageRequest Chunk(int bytes = ImageSharing.ChunkBytes) => new() { Data = ByteString.CopyFrom(new byte[bytes]) };

    private sealed class Receiver(int room) : IServerStreamWriter<ImageChunk>
    {
        public Channel<ImageChunk> Chunks { get; } = Channel.CreateBounded<ImageChunk>(room);

        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(ImageChunk message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(ImageChunk message, CancellationToken cancellationToken) => Chunks.Writer.WriteAsync(message, cancellationToken).AsTask();
    }
}
