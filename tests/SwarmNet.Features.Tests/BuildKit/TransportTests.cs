using System.IO.Pipelines;
using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using SwarmNet.Features.BuildKit.Transport;
using SwarmNet.Features.BuildKit.Wire;

namespace SwarmNet.Features.Tests.BuildKit;

/// <summary>.NET's real HTTP/2 client and server, joined in memory as the relay joins them to a client and to BuildKit.</summary>
internal sealed class TransportTests
{
    [TestCase(1, 5)]
    [TestCase(3, 0)]
    [TestCase(2, 126)]
    [TestCase(2, 127)]
    [TestCase(2, 255)]
    [TestCase(2, 40_000)]
    [TestCase(5000, 60)]
    public async Task A_repeated_header_arrives_as_its_values_through_a_relay(int count, int length)
    {
        var sent = Enumerable.Range(0, count).Select(n => $"{n},a".PadRight(length, 'x')[..length]).ToArray();
        string?[] received = [];
        await using var server = new Link(http =>
        {
            received = http.Request.Headers["followpaths"].ToArray();
            return AnswerAsync(http);
        });
        await using var relay = new Link(server.Peer.ForwardAsync);

        await relay.Client.ListWorkersAsync(new(), new Metadata { { "followpaths", Http2Peer.Join(sent) } });

        Assert.That(received, Is.EqualTo(sent));
    }

    [Test]
    public void The_split_does_not_depend_on_where_the_writes_end()
    {
        byte[] block = [0x83, 0, 1, (byte)'a', 3, (byte)'b', 0x1f, (byte)'c'];
        byte[] data = [0, 0, 2, 0, 1, 0, 0, 0, 1, 0x1f, 0x1f];
        byte[] written = [.. new byte[24], 0, 0, 5, 1, 0, 0, 0, 0, 1, .. block[..5], 0, 0, 3, 9, 4, 0, 0, 0, 1, .. block[5..], .. data];
        byte[] expected = [.. new byte[24], 0, 0, 11, 1, 4, 0, 0, 0, 1, 0x83, 0, 1, 97, 1, 98, 0, 1, 97, 1, 99, .. data];
        for (var size = 1; size <= written.Length; size++)
        {
            var splitter = new HeaderSplitter();
            Assert.That(written.Chunk(size).SelectMany(chunk => splitter.Push(chunk).ToArray()).ToList(), Is.EqualTo(expected), $"{size}");
        }
    }

    [Test]
    public async Task A_failure_keeps_its_code_and_its_text_through_a_relay()
    {
        const string Text = "100 % wrong: \"ü\"\nsecond line";
        await using var server = new Link(_ => throw new RpcException(new(StatusCode.NotFound, Text)));
        await using var relay = new Link(server.Peer.ForwardAsync);

        var error = await Assert.ThrowsAsync<RpcException>(async () => await relay.Client.ListWorkersAsync(new()));

        Assert.That((error!.StatusCode, error.Status.Detail), Is.EqualTo((StatusCode.NotFound, Text)));
    }

    [Test]
    public async Task A_connection_that_ends_cancels_its_calls()
    {
        var (started, cancelled) = (new TaskCompletionSource(), false);
        var server = new Link(async http =>
        {
            started.SetResult();
            await Task.Delay(Timeout.Infinite, http.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancelled = true;
        });
        using var call = server.Client.ListWorkersAsync(new());
        await started.Task;

        await server.DisposeAsync();

        Assert.That(cancelled);
        await Assert.ThrowsAsync<RpcException>(async () => await call);
    }

    [TestCase(0, GrpcMessages.MaxBytes + 1)]
    [TestCase(0, -1)]
    [TestCase(1, 0)]
    public async Task A_message_that_is_too_large_or_compressed_is_refused(byte flag, int length)
    {
        using var body = new MemoryStream([flag, .. BitConverter.GetBytes(IPAddress.HostToNetworkOrder(length))]);

        await Assert.ThrowsAsync<RpcException>(() => GrpcMessages.ReadAsync(body, NoFields.Parser, default));
    }

    private static async Task AnswerAsync(HttpContext http)
    {
        await GrpcMessages.WriteAsync(http, await GrpcMessages.ReadRequestAsync(http, NoFields.Parser));
        GrpcMessages.End(http, StatusCode.OK);
    }

    private sealed class Link : IAsyncDisposable
    {
        private readonly Task _serving;

        public Link(RequestDelegate handler)
        {
            var (up, down) = (new Pipe(), new Pipe());
            Peer = new(DelegateStream.Join(down.Reader.AsStream(), up.Writer.AsStream(), () => up.Writer.Complete()));
            _serving = Http2Server.ServeAsync(DelegateStream.Join(up.Reader.AsStream(), down.Writer.AsStream()), handler, default);
        }

        public Http2Peer Peer { get; }

        public Control.ControlClient Client => new(Peer.Channel);

        public async ValueTask DisposeAsync()
        {
            Peer.Dispose();
            await _serving.WaitAsync(TimeSpan.FromMinutes(1));
        }
    }
}
