using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace SwarmNet.Perf.Raft;

/// <summary>The services of <c>Protos</c> in front of a member, the same for ours and for DotNext's.</summary>
internal static class MemberFront
{
    /// <summary>Serves until <paramref name="completion"/> ends. A write has been acknowledged when <paramref name="write"/> ends.</summary>
    public static async Task RunAsync(
        string address, Func<PutRequest, CancellationToken, ValueTask<ulong>> write, Func<StatsResponse> stats, Task completion)
    {
        // Without logs: it is measured.
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddGrpc();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(
            IPEndPoint.Parse(address), static listen => listen.Protocols = HttpProtocols.Http2));
        await using WebApplication app = builder.Build();
        app.MapGrpcService(KV.BindService(new KVService(write)));
        app.MapGrpcService(Stats.BindService(new StatsService(stats)));
        await app.StartAsync();
        await completion;
    }

    private sealed class KVService(Func<PutRequest, CancellationToken, ValueTask<ulong>> write) : KV.KVBase
    {
        private static readonly PutResponse s_done = new();

        public override async Task<PutResponse> Put(PutRequest request, ServerCallContext context)
        {
            await write(request, context.CancellationToken);
            return s_done;
        }
    }

    private sealed class StatsService(Func<StatsResponse> stats) : Stats.StatsBase
    {
        public override Task<StatsResponse> Get(StatsRequest request, ServerCallContext context) => Task.FromResult(stats());
    }
}
