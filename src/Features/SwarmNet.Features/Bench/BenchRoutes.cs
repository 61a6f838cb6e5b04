using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Features.Bench.Reports;
using SwarmNet.Features.Diagnostics.Doctor;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.Features.Bench;

/// <summary>Not Docker's: a benchmark of the data plane, which the leader conducts, and each node's part in it.</summary>
internal sealed class BenchRoutes(ISwarmNode node, Func<ClusterAccess> cluster, AskNode ask, TimeProvider time)
{
    private int isRunning;

    public IEnumerable<ApiRoute> All =>
    [
        .. ApiRoute.OfSwarm([new("POST", "/swarmnet/bench", RunAsync, Operate)]),
        OfNode("GET", "/swarmnet/node/bench", (request, _) => DescribeAsync(request)),
        OfNode("POST", "/swarmnet/node/bench/server", ServeAsync),
        OfNode("DELETE", "/swarmnet/node/bench/server", (request, bench) =>
        {
            bench.StopServing();
            return request.WriteEmptyAsync(204);
        }),
        OfNode("POST", "/swarmnet/node/bench/sample", async (request, bench) =>
        {
            var sample = await bench.MeasureAsync(await ReadAsync(request, BenchJson.Default.MeasureOrder), request.Aborted);
            await WriteAsync(request, sample, BenchJson.Default.LoadSample);
        }),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        new BenchRoutes(api.Options.Node, api.Cluster, api.AskNode, api.Options.Time).All;

    private static async Task<T> ReadAsync<T>(ApiRequest request, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize((await request.ReadJsonAsync()).Span, type) ?? throw new JsonException("it is null");
        }
        catch (JsonException error)
        {
            throw new ApiException(400, $"the body is invalid: {error.Message}");
        }
    }

    private static Task WriteAsync<T>(ApiRequest request, T value, JsonTypeInfo<T> type) =>
        request.WriteJsonAsync(200, json => JsonSerializer.Serialize(json, value, type));

    /// <summary>The run ends with its request. It writes with the manager's rights: an operator cannot create services.</summary>
    private async Task RunAsync(ApiRequest request)
    {
        var access = cluster();
        var plan = BenchPlan.Of(await ReadAsync(request, BenchJson.Default.BenchRequest), access.View);
        if (Interlocked.Exchange(ref isRunning, 1) == 1)
        {
            throw new ApiException(409, "another benchmark is running in this swarm: wait for it to end");
        }

        try
        {
            var body = await request.StartStreamAsync("application/x-ndjson");
            var run = new BenchRun(plan, access.Store, access.Control, ask, time, progress => SendAsync(new BenchMessage(progress)));
            await SendAsync(new BenchMessage(Report: await run.RunAsync(request.Aborted)));

            async Task SendAsync(BenchMessage message)
            {
                message = message with { Revision = LoadWire.Revision };
                byte[] line = [.. JsonSerializer.SerializeToUtf8Bytes(message, BenchJson.Default.BenchMessage), (byte)'\n'];
                await body.WriteAsync(line, request.Aborted);
            }
        }
        finally
        {
            Volatile.Write(ref isRunning, 0);
        }
    }

    private async Task DescribeAsync(ApiRequest request)
    {
        var host = Describe(request.Query("peer")) with
        {
            Revision = LoadWire.Revision,
            Link = DoctorFeature.ProbesOf(node) is { } probes ? HostLinks.With(probes.TunnelAddress) : null,
            OtherLoad = request.Query("pause") == "1" ? await LoadMachine.MeasureOtherLoadAsync(request.Aborted) : null,
        };
        await WriteAsync(request, host, BenchJson.Default.BenchHost);
    }

    private BenchHost Describe(string? peer) => new(
        "", ProductVersion.Current.Version, LoadMachine.Kernel, Environment.ProcessorCount, node.FastPath?.Text ?? "",
        DoctorFeature.ProbesOf(node)?.WireGuard()?.Paths?.FirstOrDefault(path => path.NodeID == peer) is { } path
            ? $"{path.State}{(path.State == "relayed" ? $" by {path.Via}" : "")}, MTU {path.MTU}"
            : "");

    private async Task ServeAsync(ApiRequest request, BenchNode bench)
    {
        var order = await ReadAsync(request, BenchJson.Default.ServeOrder);
        var addresses = DoctorFeature.ProbesOf(node) ?? throw new ApiException(503, SwarmTexts.NotInSwarm);
        var (port, udpPort) = bench.Serve(order, addresses.TunnelAddress);
        var address = order.IsLoopback ? IPAddress.Loopback : addresses.AdvertisedTunnelAddress;
        await WriteAsync(request, new ServeAnswer(address.ToString(), port, udpPort), BenchJson.Default.ServeAnswer);
    }

    private ApiRoute OfNode(string method, string pattern, Func<ApiRequest, BenchNode, Task> run) => new(method, pattern, async request =>
    {
        try
        {
            var bench = node.Parts.OfType<BenchFeature.Part>().FirstOrDefault()?.Node;
            await run(request, bench ?? throw new ApiException(503, SwarmTexts.NotInSwarm));
        }
        catch (IOException error)
        {
            throw new ApiException(409, error.Message);
        }
    }, Admin | Quiet);
}
