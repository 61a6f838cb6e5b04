using System.Security.Cryptography;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Features.Bench.Reports;

namespace SwarmNet.Features.Bench;

/// <summary>Has the two nodes of a pair take samples. A path that fails is a 409; any other error concerns a node.</summary>
internal sealed class PairSampler(BenchPlan plan, BenchPair pair, BenchStage stage, AskNode ask)
{
    private const string Resolver = "127.0.0.11";

    private readonly string _key = RandomNumberGenerator.GetHexString(32);

    public async Task<(BenchHost Client, BenchHost Server)> DescribeAsync(CancellationToken cancellationToken)
    {
        var client = await DescribeAsync(pair.Client, PeerQuery(pair.Client, pair.Server), cancellationToken);
        return (client, await DescribeAsync(pair.Server, PeerQuery(pair.Server, pair.Client), cancellationToken));

        static BenchHostQuery PeerQuery(Node node, Node peer) => new(node.Wireguard is null ? null : peer.Id);
    }

    /// <summary>Both nodes pause at the same time. A node of revision 0 does not tell.</summary>
    public async Task<(double? Client, double? Server)> MeasureOtherLoadAsync(CancellationToken cancellationToken)
    {
        var hosts = await Task.WhenAll(
            DescribeAsync(pair.Client, new(Pause: true), cancellationToken),
            DescribeAsync(pair.Server, new(Pause: true), cancellationToken));
        return (Share(hosts[0]), Share(hosts[1]));

        static double? Share(BenchHost host) => host.OtherLoad is >= 0 and <= 1 ? host.OtherLoad : null;
    }

    public async Task<LoadSample> MeasureAsync(BenchPath path, string test, double seconds, int size, CancellationToken cancellationToken)
    {
        if ((stage.ProblemOf(path.From) ?? stage.ProblemOf(path.To)) is { } problem)
        {
            throw new ApiException(409, problem);
        }

        var load = path == BenchPath.Dns
            ? new LoadOrder(test, Resolver, 53, "", seconds, Name: stage.ServiceOf(path.From)?.Spec.Annotations.Name ?? "")
            : await ServeAsync(path, test, seconds, cancellationToken) with { Size = size };

        var sample = await BenchCalls.Measure.AskAsync(ask, pair.Client.Id, None.Value, new(TaskId(path.From), load), cancellationToken);
        double[] times = [sample.Seconds, sample.ClientCpuSeconds, sample.ServerCpuSeconds ?? 0, .. sample.Latency ?? []];
        return sample is { Units: > 0, Lost: >= 0, Seconds: > 1e-6 } && sample.Test == test && times.Length <= 6
            && times.All(value => value is >= 0 and < 1e9) && sample.Tcp is null or { Segments: > 0, Retransmissions: >= 0 }
                ? sample
                : throw new ApiException(502, "a node answered with an impossible sample");
    }

    /// <summary>Closes the servers. A node that is out of reach closes its own.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => Task.WhenAll(
        new[] { pair.Client.Id, pair.Server.Id }.Distinct()
            .Select(id => BenchCalls.StopServing.AskAsync(ask, id, None.Value, cancellationToken)));

    private static string WithoutLength(string? prefix) =>
        prefix?.Split('/')[0] ?? throw new ApiException(409, "the server task has no address");

    private async Task<BenchHost> DescribeAsync(Node node, BenchHostQuery query, CancellationToken cancellationToken)
    {
        var name = NodeAnswer.Sentence(node.Description.Hostname);
        try
        {
            return await BenchCalls.Describe.AskAsync(ask.Cleaning(), node.Id, query, cancellationToken) with { Name = name };
        }
        catch (ApiException error) when (error.Status == 404)
        {
            throw new ApiException(501, $"node {name} runs a release without swarm bench: upgrade it");
        }
    }

    private string TaskId(string role) =>
        role.Length == 0 ? "" : stage.TaskOf(role)?.Id ?? throw new ApiException(409, $"the {role} task is gone");

    private async Task<LoadOrder> ServeAsync(BenchPath path, string test, double seconds, CancellationToken cancellationToken)
    {
        var streams = LoadTest.HasStreams(test) ? plan.Settings.Streams : 1;
        var port = path == BenchPath.Host ? plan.Port : path == BenchPath.Loopback ? 0 : BenchStage.TaskPort;
        var order = new ServeOrder(TaskId(path.To), path == BenchPath.Loopback, port, _key, streams, seconds);
        var node = path.IsLocal ? pair.Client : pair.Server;
        var server = await BenchCalls.Serve.AskAsync(ask, node.Id, None.Value, order, cancellationToken);
        var load = new LoadOrder(test, server.Address, server.Port, _key, seconds, streams, server.UdpPort);
        var endpoint = stage.ServiceOf(path.To)?.Endpoint;
        return path.To.Length == 0 ? load
            : path == BenchPath.Mesh ? load with { Port = Published(PortProtocol.Tcp), UdpPort = Published(PortProtocol.Udp) }
            : path == BenchPath.Vip ? load with { Address = WithoutLength(endpoint?.VirtualIps.FirstOrDefault()?.Addr) }
            : load with { Address = WithoutLength(stage.TaskOf(path.To)?.Networks.FirstOrDefault()?.Addresses.FirstOrDefault()) };

        int Published(PortProtocol protocol) => (int)(endpoint?.Ports.FirstOrDefault(one => one.Protocol == protocol)?.PublishedPort ?? 0);
    }
}
