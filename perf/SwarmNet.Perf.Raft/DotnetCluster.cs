using System.Diagnostics;
using Grpc.Net.Client;

namespace SwarmNet.Perf.Raft;

/// <summary>Three processes of this program: our members, or DotNext's.</summary>
internal sealed class DotnetCluster(string folder, Hosts? hosts = null, bool isDotNext = false, int? firstPort = null)
    : Cluster(folder, firstPort ?? (isDotNext ? 24120 : 24100), hosts)
{
    /// <summary>The first argument of each process.</summary>
    public string Role { get; init; } = isDotNext ? "dotnext-member" : "member";

    public string ProgramPath { get; init; } = typeof(Member).Assembly.Location;

    public override string Name => isDotNext ? "DotNext" : "SwarmNet.Raft";

    protected override ProcessStartInfo Command(int member) => new("dotnet",
    [
        ProgramPath, Role,
        $"{member + 1}", $"{Address(member)}:{ClientPort(member)}", Path.Combine(Folder, $"{member + 1}"),
        .. Enumerable.Range(0, 3).Select(m => $"{Address(m)}:{PeerPort(m)}"),
    ]);

    protected override async Task<(bool Leads, double Fsyncs)> StatsAsync(int member)
    {
        StatsResponse stats = await GetAsync(member);
        return (stats.Leads, stats.Fsyncs);
    }

    public override async Task<double> TermAsync(int member) => (await GetAsync(member)).Term;

    private async Task<StatsResponse> GetAsync(int member)
    {
        using GrpcChannel channel = Channel(member);
        return await new Stats.StatsClient(channel).GetAsync(new StatsRequest(), deadline: DateTime.UtcNow + TimeSpan.FromSeconds(5));
    }
}
