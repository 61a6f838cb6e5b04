namespace SwarmNet.Features.Bench;

/// <summary>The body of <c>POST /swarmnet/bench</c>.</summary>
/// <param name="Settings">What to measure on each path.</param>
/// <param name="Pairs"><c>CLIENT:SERVER</c>, by name or ID. An empty list stands for the first two nodes.</param>
/// <param name="Paths">The names that <c>swarm bench --path</c> takes. An empty list stands for all.</param>
/// <param name="AllPairs">Measures every two nodes, in one direction.</param>
/// <param name="Port">The port of the baseline on the server's host.</param>
/// <param name="BothWays">Also measures each pair from its server to its client.</param>
/// <param name="AllTests">Runs every test that the leader has, in place of those of the settings.</param>
internal sealed record BenchRequest(
    BenchSettings Settings,
    IReadOnlyList<string> Pairs,
    IReadOnlyList<string> Paths,
    bool AllPairs = false,
    int Port = BenchRequest.DefaultPort,
    bool BothWays = false,
    bool AllTests = false)
{
    public const int DefaultPort = 7947;
}
