using System.Net;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Features.Bench.Reports;
using SwarmNet.Features.Diagnostics.Doctor;

namespace SwarmNet.Features.Bench;

/// <summary>Not Docker's: a benchmark of the data plane, which the leader conducts, and each node's part in it.</summary>
internal sealed class BenchRoutes(ISwarmNode node, Func<ClusterAccess> cluster, AskNode ask, TimeProvider time)
{
    private int isRunning;

    public IEnumerable<ApiRoute> All =>
    [
        BenchCalls.Run.MapEvents((request, _, body, events) => RunAsync(body, events, request.Aborted)),
        OfNode(BenchCalls.Describe.Map(DescribeAsync)),
        OfNode(BenchCalls.Serve.Map((_, _, order) => Serve(order))),
        OfNode(BenchCalls.StopServing.Map((_, _) => Bench.StopServing())),
        OfNode(BenchCalls.Measure.Map((request, _, order) => Bench.MeasureAsync(order, request.Aborted))),
    ];

    private BenchNode Bench =>
        node.Parts.OfType<BenchFeature.Part>().FirstOrDefault()?.Node ?? throw new ApiException(503, SwarmTexts.NotInSwarm);

    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        new BenchRoutes(api.Options.Node, api.Cluster, api.AskNode, api.Options.Time).All;

    /// <summary>The run ends with its request. It writes with the manager's rights: an operator cannot create services.</summary>
    private async Task RunAsync(BenchRequest body, EventWriter<BenchMessage> events, CancellationToken token)
    {
        var access = cluster();
        var plan = BenchPlan.Of(body, access.View);
        if (Interlocked.Exchange(ref isRunning, 1) == 1)
        {
            throw new ApiException(409, "another benchmark is running in this swarm: wait for it to end");
        }

        try
        {
            await events.StartAsync();
            var run = new BenchRun(plan, access.Store, access.Control, ask, time, progress => events.SendAsync(new BenchMessage(progress)));
            await events.SendAsync(new BenchMessage(Report: await run.RunAsync(token)));
        }
        finally
        {
            Volatile.Write(ref isRunning, 0);
        }
    }

    private async Task<BenchHost> DescribeAsync(ApiRequest request, BenchHostQuery query) => Describe(query.Peer) with
    {
        Link = DoctorFeature.ProbesOf(node) is { } probes ? HostLinks.With(probes.TunnelAddress) : null,
        OtherLoad = query.Pause ? await LoadMachine.MeasureOtherLoadAsync(request.Aborted) : null,
    };

    private BenchHost Describe(string? peer) => new(
        "", ProductVersion.Current.Version, LoadMachine.Kernel, Environment.ProcessorCount, node.FastPath?.Text ?? "",
        DoctorFeature.ProbesOf(node)?.WireGuard()?.Paths?.FirstOrDefault(path => path.NodeID == peer) is { } path
            ? $"{path.State}{(path.State == "relayed" ? $" by {path.Via}" : "")}, MTU {path.MTU}"
            : "");

    private ServeAnswer Serve(ServeOrder order)
    {
        var addresses = DoctorFeature.ProbesOf(node) ?? throw new ApiException(503, SwarmTexts.NotInSwarm);
        var (port, udpPort) = Bench.Serve(order, addresses.TunnelAddress);
        var address = order.IsLoopback ? IPAddress.Loopback : addresses.AdvertisedTunnelAddress;
        return new(address.ToString(), port, udpPort);
    }

    private ApiRoute OfNode(ApiRoute route) => route.WithHandler(async request =>
    {
        try
        {
            // Throws unless this node is part of a swarm.
            _ = Bench;
            await route.Handler(request);
        }
        catch (IOException error)
        {
            throw new ApiException(409, error.Message);
        }
    });
}
