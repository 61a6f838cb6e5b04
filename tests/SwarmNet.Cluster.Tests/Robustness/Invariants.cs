using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>What must hold once a fault is healed.</summary>
internal sealed class Invariants(LabHarness lab, Workload workload)
{
    public async Task CheckAsync()
    {
        var deadline = Environment.TickCount64 + (LabHarness.PatienceSeconds * 1000L);
        while (await ViolationAsync() is { } violation)
        {
            if (Environment.TickCount64 > deadline)
            {
                var tasks = await lab.SwarmAsync("node1", "service", "ps", "--no-trunc", "web", "db");
                Assert.Fail($"not whole in time: {violation}\n{tasks.Output}{(await lab.SwarmAsync("node1", "why")).Output}");
            }

            await Task.Delay(1000);
        }

        Assert.That(workload.Writer.Violations, Is.Empty);
        foreach (var host in Workload.Hosts)
        {
            var log = await File.ReadAllLinesAsync(Path.Combine(lab.Folder, host, "daemon.log"));
            Assert.That(log.Where(line => line.Contains("unhandled exception", StringComparison.OrdinalIgnoreCase)), Is.Empty, host);
        }
    }

    private static string Id(JsonNode task) => $"{task["Status"]!["ContainerStatus"]!["ContainerID"]}";

    private static IEnumerable<string> Addresses(JsonNode task, string? network = null) => task["NetworksAttachments"]!.AsArray()
        .Where(attachment => network is null || $"{attachment!["Network"]!["Spec"]!["Name"]}" == network)
        .SelectMany(attachment => attachment!["Addresses"]!.AsArray()).Select(address => $"{address}".Split('/')[0]);

    private static string? Differ(string what, IEnumerable<string> found, IEnumerable<string> expected) =>
        found.ToHashSet().SetEquals(expected) ? null
        : $"{what}: {string.Join(' ', found.Distinct())} instead of {string.Join(' ', expected)}";

    /// <summary>The first of the conditions that a swarm reaches in time, and has not reached yet; null when it is whole.</summary>
    private async Task<string?> ViolationAsync()
    {
        var nodes = await ListAsync(0, "/nodes");
        var ready = nodes.Count(node => $"{node["Status"]!["State"]} {node["ManagerStatus"]?["Reachability"]}" == "ready reachable");
        if (ready < Workload.Hosts.Length)
        {
            return "a node is not ready and reachable";
        }

        var tasks = await ListAsync(0, "/tasks");
        var running = tasks.FindAll(task => $"{task["Status"]!["State"]}" == "running");
        var web = running.FindAll(task => task["Spec"]!["ContainerSpec"]!["Mounts"] is null);
        if ((web.Count, running.Count) != (Workload.WebTasks, Workload.WebTasks + 1)
            || running.Exists(task => $"{task["DesiredState"]}" != "running")
            || (await workload.Writer.ReadAsync(0, "/services")).Contains("\"updating\"", StringComparison.Ordinal))
        {
            return "the services have not converged";
        }

        Assert.That(running.SelectMany(task => Addresses(task)), Is.Unique);
        List<JsonNode> containers = [];
        for (var host = 0; host < Workload.Hosts.Length; host++)
        {
            containers.AddRange(await ListAsync(host, "/containers/json"));
        }

        return Differ("live containers", containers.Select(container => $"{container["Id"]}"), running.Select(Id))
            ?? await MissingWriteAsync()
            ?? await WrongRouteAsync(web, Id(running.Except(web).Single()));
    }

    private async Task<string?> MissingWriteAsync()
    {
        var acknowledged = workload.Writer.Acknowledged;
        for (var manager = 0; manager < Workload.Hosts.Length; manager++)
        {
            var stored = (await ListAsync(manager, "/configs")).Concat(await ListAsync(manager, "/services"));
            if (acknowledged.Except(stored.Select(item => $"{item["Spec"]!["Name"]}")).FirstOrDefault() is { } missing)
            {
                return $"{missing} was acknowledged, and {Workload.Hosts[manager]} does not have it";
            }
        }

        return null;
    }

    private async Task<string?> WrongRouteAsync(List<JsonNode> web, string db)
    {
        var names = web.ConvertAll(task => Id(task)[..12]);
        foreach (var host in Workload.Hosts)
        {
            var answers = await lab.OnAsync("outside", "sh", "-c", Requests("busybox ", Workload.UrlOf(host)));
            if (Differ($"answers at the published port of {host}", answers.Lines, names) is { } wrong)
            {
                return wrong;
            }
        }

        // A name that comes again after another one shows that two tasks wrote at the same time.
        Assert.That((await InDbAsync("uniq /data/log")).Lines.Where(line => line.Length == 12), Is.Unique, "writers of the volume");
        var records = (await InDbAsync("nslookup -type=a tasks.web. | grep -o '10\\.[0-9.]*$'")).Lines;
        return Differ("answers at the VIP", (await InDbAsync(Requests("", "http://web/"))).Lines, names)
            ?? Differ("addresses of tasks.web", records, web.SelectMany(task => Addresses(task, "back")));

        Task<CommandResult> InDbAsync(string script) => lab.SwarmAsync(Workload.DbHost, "exec", db, "sh", "-c", script);

        static string Requests(string tool, string url) =>
            $"for i in $(seq {2 * LabHarness.Turns}); do {tool}timeout 2 {tool}wget -q -O - {url} || {{ echo failed; break; }}; done";
    }

    private async Task<List<JsonNode>> ListAsync(int host, string path) =>
        await workload.Writer.ReadAsync(host, path) is { Length: > 0 } json ? [.. JsonNode.Parse(json)!.AsArray().OfType<JsonNode>()] : [];
}
