using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using SwarmNet.Raft;

namespace SwarmNet.Perf.Raft;

/// <summary>One of our processes: a member of a cluster behind the services of <c>Protos</c>. Arguments: NUMBER CLIENT-ADDRESS FOLDER PEER-ADDRESS...</summary>
internal static class Member
{
    public static async Task RunAsync(string[] arguments)
    {
        long fsyncs = 0;
        await using RaftCluster<ulong> cluster = await RaftCluster.StartAsync(
            new RaftClusterOptions
            {
                Address = arguments[2 + int.Parse(arguments[0])],
                Members = arguments[3..],
                Directory = arguments[2],
                // As etcd's members beside it.
                Certificates = RaftCertificates.None,
                SnapshotEntries = 100_000,
                Files = new LinuxFileSystem(file =>
                {
                    RandomAccess.FlushToDisk(file);
                    Interlocked.Increment(ref fsyncs);
                }),
            },
            new KeyValues());

        // Without logs: it is measured.
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddGrpc();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(
            IPEndPoint.Parse(arguments[1]), static listen => listen.Protocols = HttpProtocols.Http2));
        await using WebApplication app = builder.Build();
        app.MapGrpcService(KV.BindService(new KVService(cluster)));
        app.MapGrpcService(Stats.BindService(new StatsService(cluster, () => Interlocked.Read(ref fsyncs))));
        await app.StartAsync();
        await cluster.Completion;
    }
}
