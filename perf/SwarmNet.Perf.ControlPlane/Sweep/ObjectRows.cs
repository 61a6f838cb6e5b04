using static SwarmNet.Perf.ControlPlane.Sweep.Series;

namespace SwarmNet.Perf.ControlPlane.Sweep;

/// <summary>Volumes, networks, secrets, configs and nodes.</summary>
internal static class ObjectRows
{
    private static readonly int Count = Smoke.Or(50, 2);

    public static async Task VolumesAsync(Series series)
    {
        const string Remove = "DELETE volumes/perf";
        var createMany = Repeat(Count, n => Create($"perf{n}"));
        await series.TimeAsync("volume create: one", Many, Create("perf"), after: Remove);
        await series.TimeAsync("volume rm: one", Many, Remove, Create("perf"));
        await series.RunAsync(createMany);
        await series.TimeAsync($"volume ls: {Count}", Many, "GET volumes");
        await series.TimeAsync("volume inspect: one", Many, "GET volumes/perf1");
        await series.TimeAsync($"volume prune: {Count}", Few, "POST volumes/prune", createMany);

        static string Create(string name) => $$"""POST volumes/create {"Name":"{{name}}"}""";
    }

    public static async Task NetworksAsync(Series series)
    {
        const string Remove = "DELETE networks/perf";
        const string Connect = """POST networks/perf/connect {"Container":"perf"}""";
        const string Disconnect = """POST networks/perf/disconnect {"Container":"perf"}""";
        await series.TimeAsync("network create: a bridge", Many, Create("perf", "bridge"), after: Remove);
        await series.TimeAsync("network rm: a bridge", Many, Remove, Create("perf", "bridge"));
        await series.TimeAsync("network create: an overlay", Many, Create("perf", "overlay"), after: Remove);
        await series.RunAsync($"{Create("perf", "bridge")}\n{ContainerRows.Create()}\nPOST containers/perf/start");
        await series.TimeAsync("network connect: a bridge", Many, Connect, after: Disconnect);
        await series.TimeAsync("network disconnect: a bridge", Many, Disconnect, Connect);
        await series.TimeAsync("network inspect: a bridge", Many, "GET networks/perf");
        await series.RunAsync($"DELETE containers/perf?force=1\n{Remove}\n{Repeat(Count, n => Create($"perf{n}", "overlay"))}");
        await series.TimeAsync($"network ls: {Count}", Many, "GET networks");
        await series.TimeAsync($"network prune: {Count} overlays", 1, "POST networks/prune");

        static string Create(string name, string driver) => $$"""POST networks/create {"Name":"{{name}}","Driver":"{{driver}}"}""";
    }

    public static async Task FilesAsync(Series series)
    {
        await TimeAsync("secrets", "secret create: one", "secret rm: one", $"secret ls: {Count}", "secret inspect: one");
        await TimeAsync("configs", "config create: one", "config rm: one", $"config ls: {Count}", "config inspect: one");

        async Task TimeAsync(string kind, string create, string remove, string list, string inspect)
        {
            await series.TimeAsync(create, Many, Create("perf"), after: $"DELETE {kind}/perf");
            await series.TimeAsync(remove, Many, $"DELETE {kind}/perf", Create("perf"));
            await series.RunAsync(Repeat(Count, n => Create($"perf{n}")));
            await series.TimeAsync(list, Many, $"GET {kind}");
            await series.TimeAsync(inspect, Many, $"GET {kind}/perf1");
            await series.RunAsync(Repeat(Count, n => $"DELETE {kind}/perf{n}"));

            string Create(string name) =>
                $$"""POST {{kind}}/create {"Name":"{{name}}","Data":"{{Convert.ToBase64String(new byte[999])}}"}""";
        }
    }

    public static async Task NodesAsync(Series series)
    {
        var (cli, node) = (series.Cli, (string)(await series.Engine.NodesAsync())[0]!["ID"]!);
        await series.TimeAsync("node ls: three", Many, "GET nodes");
        await series.TimeAsync("node inspect: one", Many, $"GET nodes/{node}");
        await series.TimeAsync("node update: a label", Many, $"{cli} node update --label-add perf=$$ {node}");
        await series.TimeAsync("swarm join-token: a rotation", Many, $"{cli} swarm join-token --rotate -q worker");
        await series.TimeAsync("swarm ca: the certificate", Many, $"{cli} swarm ca");
        await series.TimeAsync("swarm update: a setting", Many, $"{cli} swarm update --task-history-limit 5");
    }
}
