using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Bench.Load;

namespace SwarmNet.Features.Bench;

/// <summary>Two nodes and the paths to measure between them.</summary>
internal sealed record BenchPair(Node Client, Node Server, IReadOnlyList<BenchPath> Paths);

/// <summary>A request that has been checked against the swarm.</summary>
internal sealed record BenchPlan(BenchSettings Settings, IReadOnlyList<BenchPair> Pairs, int Port)
{
    private const int MaxHours = 8;

    /// <exception cref="ApiException">The request cannot be run.</exception>
    public static BenchPlan Of(BenchRequest request, StoreView view)
    {
        if (request.Settings.FindProblem() is { } problem)
        {
            throw new ApiException(400, problem);
        }

        if (request.Port is < 1 or > ushort.MaxValue)
        {
            throw new ApiException(400, "the port must be between 1 and 65535");
        }

        if (request.Paths.Except(BenchPath.All.Select(path => path.Name)).Any())
        {
            throw new ApiException(400, $"the paths must be among {string.Join(", ", BenchPath.All.Select(path => path.Name))}");
        }

        var chosen = BenchPath.All.Where(path => request.Paths.Count == 0 || request.Paths.Contains(path.Name)).ToList();
        var paths = BenchPath.All.Where(path => chosen.Exists(one => one == path || one.Baseline == path.Name)).ToList();
        var settings = request.AllTests ? request.Settings with { Tests = LoadTest.OfServer } : request.Settings;
        var plan = new BenchPlan(settings, [], request.Port);
        var (pairs, length) = (new List<BenchPair>(), TimeSpan.Zero);
        foreach (var (client, server) in request.BothWays ? WithReverse(NodesOf(request, view)) : NodesOf(request, view))
        {
            pairs.Add(new BenchPair(client, server, [.. paths.Where(path => path.IsLocal || client.Id != server.Id)]));
            if (pairs[^1].Paths.Count == 0)
            {
                throw new ApiException(400, "these paths need two nodes: one node has only loopback, same-host and dns");
            }

            if ((length += plan.LengthOf(pairs[^1])) > TimeSpan.FromHours(MaxHours))
            {
                throw new ApiException(400, $"this run would take more than {MaxHours} hours: choose fewer pairs, paths, tests or rounds");
            }
        }

        return plan with { Pairs = pairs };
    }

    public IReadOnlyList<string> TestsOf(BenchPath path) => path == BenchPath.Dns ? [LoadTest.Dns] : Settings.Tests;

    public int SamplesOf(BenchPair pair) => Settings.Rounds * pair.Paths.Sum(path => TestsOf(path).Count);

    /// <summary>The expected time, with that for starting the tasks and each sample.</summary>
    public TimeSpan LengthOf(BenchPair pair)
    {
        var ramps = pair.Paths.Count(path => TestsOf(path).Contains(LoadTest.Loaded)) * LoadTest.RampSeconds;
        var samples = SamplesOf(pair) * (Settings.Seconds + 0.1);
        return TimeSpan.FromSeconds(5 + samples + (Settings.Rounds * (LoadMachine.PauseSeconds + ramps)));
    }

    private static IEnumerable<(Node Client, Node Server)> WithReverse(IEnumerable<(Node Client, Node Server)> pairs) =>
        pairs.SelectMany(pair => new[] { pair, (Client: pair.Server, Server: pair.Client) })
            .DistinctBy(pair => (pair.Client.Id, pair.Server.Id));

    private static IEnumerable<(Node Client, Node Server)> NodesOf(BenchRequest request, StoreView view)
    {
        if (request.Pairs.Count > 0)
        {
            return request.AllPairs
                ? throw new ApiException(400, "choose either some pairs or all pairs")
                : request.Pairs.Select(text => text?.Split(':') is [{ Length: > 0 } client, { Length: > 0 } server]
                    ? (Find(view, client), Find(view, server))
                    : throw new ApiException(400, "a pair must be CLIENT:SERVER, such as node1:node2"));
        }

        var nodes = view.Nodes.All.Where(node => Obstacle(node) is null)
            .OrderBy(node => node.Description.Hostname, StringComparer.Ordinal).ToList();
        return nodes switch
        {
            [] => throw new ApiException(409, "no node is ready and active: see 'swarm node ls'"),
            [var only] => [(only, only)],
            _ when request.AllPairs => nodes.SelectMany((client, index) => nodes.Skip(index + 1).Select(server => (client, server))),
            _ => [(nodes[0], nodes[1])],
        };
    }

    private static Node Find(StoreView view, string name)
    {
        var found = view.Nodes.All.Where(node => node.Id == name || node.Description?.Hostname == name).ToList() switch
        {
            [var only] => only,
            [] => throw new ApiException(404, $"node {NodeAnswer.Sentence(name)} not found: see 'swarm node ls'"),
            _ => throw new ApiException(400, $"several nodes are named {NodeAnswer.Sentence(name)}: use an ID"),
        };
        return Obstacle(found) is { } obstacle
            ? throw new ApiException(409, $"node {NodeAnswer.Sentence(name)} {obstacle}: choose another node")
            : found;
    }

    private static string? Obstacle(Node node) =>
        node.Status?.State != NodeState.Ready ? "is not ready"
        : node.Spec.Availability != NodeAvailability.Active ? "is not active"
        : node.Description is not { AnswersProbes: true } ? "does not run this release of SwarmNet"
        : null;
}
