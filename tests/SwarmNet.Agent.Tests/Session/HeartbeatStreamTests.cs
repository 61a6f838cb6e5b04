using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

/// <summary>Against scripted managers, whose period is the number of heartbeats that the answering call has carried.</summary>
[CancelAfter(30_000)]
public sealed class HeartbeatStreamTests
{
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(20);

    [TestCase(true, new long[] { 1, 2, 3 })]
    [TestCase(false, new long[] { 1, 1, 1 })]
    public async Task Heartbeats_share_a_stream_if_the_manager_knows_it(bool isKnown, long[] periods, CancellationToken cancellationToken)
    {
        await using var manager = await StartAsync(isKnown);
        using var channel = GrpcChannel.ForAddress(manager.Urls.Single());
        using var stream = new HeartbeatStream(channel, cancellationToken);
        foreach (var period in periods)
        {
            Assert.That((await stream.BeatAsync(new(), s_long)).Period.Seconds, Is.EqualTo(period));
        }
    }

    [TestCase("silent", StatusCode.DeadlineExceeded)]
    [TestCase("refused", StatusCode.PermissionDenied)]
    [TestCase("ended", StatusCode.Unavailable)]
    public async Task A_heartbeat_without_an_answer_fails(string fate, StatusCode code, CancellationToken cancellationToken)
    {
        await using var manager = await StartAsync(knowsStream: true);
        using var channel = GrpcChannel.ForAddress(manager.Urls.Single());
        using var stream = new HeartbeatStream(channel, cancellationToken);
        await stream.BeatAsync(new(), s_long);
        var timeout = fate == "silent" ? TimeSpan.FromMilliseconds(50) : s_long;
        var failure = await Assert.ThrowsAsync<RpcException>(() => stream.BeatAsync(new() { SessionId = fate }, timeout));
        Assert.That(failure!.StatusCode, Is.EqualTo(code));
    }

    private static async Task<WebApplication> StartAsync(bool knowsStream)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddGrpc();
        builder.WebHost.ConfigureKestrel(
            kestrel => kestrel.Listen(System.Net.IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2));
        var app = builder.Build();
        app.MapGrpcService(Dispatcher.BindService(new SingleBeats()));
        if (knowsStream)
        {
            app.MapGrpcService(Heartbeats.BindService(new StreamedBeats()));
        }

        await app.StartAsync();
        return app;
    }

    private sealed class SingleBeats : Dispatcher.DispatcherBase
    {
        public override Task<HeartbeatResponse> Heartbeat(HeartbeatRequest request, ServerCallContext context) =>
            Task.FromResult(new HeartbeatResponse { Period = new() { Seconds = 1 } });
    }

    private sealed class StreamedBeats : Heartbeats.HeartbeatsBase
    {
        public override async Task StreamHeartbeats(
            IAsyncStreamReader<HeartbeatRequest> requestStream,
            IServerStreamWriter<HeartbeatResponse> responseStream,
            ServerCallContext context)
        {
            for (var count = 1; await requestStream.MoveNext() && requestStream.Current.SessionId != "ended"; count++)
            {
                await (requestStream.Current.SessionId switch
                {
                    "silent" => Task.CompletedTask,
                    "refused" => throw new RpcException(new Status(StatusCode.PermissionDenied, "removed")),
                    _ => responseStream.WriteAsync(new() { Period = new() { Seconds = count } }),
                });
            }
        }
    }
}
