using System.Diagnostics;
using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>What must hold during a fault, after its healing, and at the end.</summary>
internal sealed class Invariants(Workload workload)
{
    /// <summary>For how long a swarm may be broken before <c>why</c> says so: a new leader gives nodes 30 s to report.</summary>
    private const int SilenceSeconds = 45;

    /// <summary>The leader checks the overlay of one node every 30 s.</summary>
    private const int OverlayCheckSeconds = 240;

    private static readonly string[] s_services = ["web", "client", "db", "journal", "standby", "companion"];
    private static readonly string[] s_crashes = ["unhandled exception", "   at ", "ObjectDisposedException", "NullReferenceException"];

    private FaultyHost Manager => workload.Managers[0];

    public static bool IsRunning(JsonNode task) => $"{task["Status"]!["State"]}" == "running";

    public Task WhyNamesVictimAsync(Round round) => LabHarness.UntilAsync(
        async () => (await TroublesAsync(round.Witness))?.Exists(trouble => trouble.StartsWith(
            $"node {round.Victim.Name}: ", StringComparison.Ordinal)) == true,
        $"why names {round.Victim.Name}",
        round.Fault is Fault.GossipPortBlocked or Fault.VxlanPortBlocked ? OverlayCheckSeconds : LabHarness.PatienceSeconds,
        everyMs: 1000);

    /// <summary>Waits until the swarm is whole, and fails if <c>why</c> is silent meanwhile.</summary>
    public async Task WholeAsync()
    {
        var (broken, silent) = (Stopwatch.StartNew(), Stopwatch.StartNew());
        while (await DefectAsync() is { } defect)
        {
            AssertNeverViolated();
            if (await TroublesAsync(Manager) is [_, ..])
            {
                silent.Restart();
            }

            Assert.That(silent.Elapsed.TotalSeconds, Is.LessThan(SilenceSeconds), $"why does not say that {defect}");
            Assert.That(broken.Elapsed.TotalSeconds, Is.LessThan(LabHarness.PatienceSeconds), $"not whole in time: {defect}");
            await Task.Delay(1000);
        }

        AssertNeverViolated();
        foreach (var host in workload.Hosts)
        {
            var log = await File.ReadAllLinesAsync(host.Log);
            var crashes = log.Where(line => s_crashes.Any(sign => line.Contains(sign, StringComparison.OrdinalIgnoreCase)));
            Assert.That(crashes, Is.Empty, host.Log);
        }
    }

    /// <summary>A drain may part the two volumes. Failovers alone must not.</summary>
    public Task PairIsCopiedTogetherAsync() => LabHarness.UntilAsync(
        async () => $"{await workload.ReadAsync(Manager, "/swarmnet/why/companion")}" is var why
            && why.Contains("one instant of 2 volumes") && !why.Contains("cannot fail over"),
        "standby and companion are copied at one instant",
        everyMs: 1000);

    /// <summary>Every host leaves the swarm, and then has no task, shim, resolver, link, rule or mount of it.</summary>
    public async Task NothingIsLeftAsync()
    {
        foreach (var host in workload.Hosts.Reverse())
        {
            (await workload.Lab.SwarmAsync(host.Name, "leave", "--force")).Ok();
        }

        await LabHarness.UntilAsync(() => Task.FromResult(workload.LiveTasks().Count == 0), "all tasks have ended");
        foreach (var host in workload.Hosts)
        {
            await LabHarness.UntilAsync(
                async () => await workload.ListAsync(host, "/containers/json?all=1") is []
                    && host.Processes(arguments => arguments is not ([] or ["daemon" or "lab" or "socket-keeper", ..])).Count == 0,
                $"{host.Name} has no container, shim or resolver");
            await workload.Lab.AssertNoNetworkLeftAsync(host.Name);
            var mounts = await File.ReadAllLinesAsync($"{host.Proc}/1/mounts");
            Assert.That(mounts.Where(mount => mount.Split(' ') is [_, var point, "overlay" or "nsfs", ..]
                && point.StartsWith(Path.Combine(workload.Lab.Folder, host.Name), StringComparison.Ordinal)), Is.Empty);
        }
    }

    private static string Container(JsonNode task) => $"{task["Status"]!["ContainerStatus"]!["ContainerID"]}"[..12];

    private static IEnumerable<string> Addresses(JsonNode task, string? network = null) => (task["NetworksAttachments"]?.AsArray() ?? [])
        .Where(attachment => network is null || $"{attachment!["Network"]!["Spec"]!["Name"]}" == network)
        .SelectMany(attachment => attachment!["Addresses"]!.AsArray()).Select(address => $"{address}".Split('/')[0]);

    private static string? Differ(string what, IEnumerable<string> found, IEnumerable<string> expected) =>
        found.ToHashSet() is var set && set.SetEquals(expected) ? null
        : $"{what} have [{string.Join(' ', set.Except(expected))}] too many and lack [{string.Join(' ', expected.Except(set))}]";

    /// <summary>The answers to enough requests for every task to have had its turn, up to the first failure.</summary>
    private static async Task<List<string>> AnswersAsync(Func<Task<string>> request, List<string> expected)
    {
        List<string> answers = [];
        while (!answers.Contains(Requests.Failed) && answers.Count < (expected.Except(answers).Any() ? 8 : 1) * LabHarness.Turns)
        {
            answers.Add(await request());
        }

        return answers;
    }

    private void AssertNeverViolated()
    {
        Assert.That(workload.Writer.Violations, Is.Empty);
        Assert.That(workload.Blindness.Longest, Is.LessThan(BlindSpell.Limit), "requests failed while why and doctor were content");
        Assert.That(workload.Holders.Longest, Is.LessThan(HolderWatch.Limit), "two holders of the floating address in one partition");
        Assert.That(File.ReadAllLines(Path.Combine(workload.Shared, "overlaps")), Is.Empty, "second writers, or shared addresses");
        Assert.That(File.ReadAllLines(Path.Combine(workload.Shared, "losses")), Is.Empty, "acknowledged records that are missing");
        Assert.That(File.ReadAllLines(Path.Combine(workload.Shared, "breaches")), Is.Empty, "connections that the policy denies");
    }

    /// <summary>What <c>why</c> lists, without the outages of the past. Null when the manager does not answer.</summary>
    private async Task<List<string>?> TroublesAsync(FaultyHost manager) => (await workload.ReadAsync(manager, "/swarmnet/why"))?["Reasons"]!
        .AsArray().Where(reason => !$"{reason!["Text"]}".StartsWith("flaps: ", StringComparison.Ordinal))
        .Select(reason => $"{reason!["Subject"]}: {reason["Text"]}").ToList();

    /// <summary>The first thing that keeps the swarm from being whole; null when it is.</summary>
    private async Task<string?> DefectAsync()
    {
        if (await workload.ListAsync(Manager, "/nodes") is not { } nodes || await workload.ListAsync(Manager, "/tasks") is not { } tasks)
        {
            return $"{Manager.Name} does not answer";
        }

        var fit = nodes.Where(
            node => $"{node["Status"]!["State"]} {node["ManagerStatus"]?["Reachability"]}" is "ready reachable" or "ready ");
        if (Differ("the ready nodes", fit.Select(node => $"{node["Description"]!["Hostname"]}"), workload.Hosts.Select(host => host.Name))
            is { } missing)
        {
            return missing;
        }

        var running = tasks.FindAll(IsRunning);
        List<JsonNode> web = [];
        var addresses = running.SelectMany(task => Addresses(task)).ToList();
        foreach (var (name, count) in s_services.Zip([Workload.WebTasks, workload.Hosts.Length, 1, 1, 1, 1]))
        {
            var service = await workload.ReadAsync(Manager, $"/services/{name}");
            var own = running.FindAll(task => $"{task["ServiceID"]}" == $"{service?["ID"]}");
            if (own.Count != count || !own.TrueForAll(task => IsCurrent(task, service!))
                || $"{service!["UpdateStatus"]?["State"]}" == "updating")
            {
                return $"{name} has not converged: {own.Count} of {count} tasks run";
            }

            web = name == "web" ? own : web;
            addresses.AddRange(service["Endpoint"]!["VirtualIPs"]!.AsArray().Select(vip => $"{vip!["Addr"]}".Split('/')[0]));
        }

        if (running.Count != Workload.WebTasks + workload.Hosts.Length + 4)
        {
            return "tasks of a removed service run";
        }

        Assert.That(addresses, Is.Unique);
        return await WrongContainerAsync(running.ConvertAll(Container))
            ?? await WrongRouteAsync(web)
            ?? (await TroublesAsync(Manager))?.Find(trouble => trouble.StartsWith("node ", StringComparison.Ordinal))
            ?? await MissingWriteAsync()
            ?? await WrongHolderAsync()
            ?? await MissingStandbyAsync()
            ?? await IdleJournalAsync()
            ?? (new FileInfo(Path.Combine(workload.Shared, "denials")).Length == 0 ? "db has never tried to connect to web" : null);

        static bool IsCurrent(JsonNode task, JsonNode service) => $"{task["DesiredState"]}" == "running"
            && $"{task["Spec"]!["ForceUpdate"]}" == $"{service["Spec"]!["TaskTemplate"]!["ForceUpdate"]}";
    }

    private async Task<string?> WrongContainerAsync(List<string> running)
    {
        var listed = await Task.WhenAll(workload.Hosts.Select(host => workload.ListAsync(host, "/containers/json")));
        var tasks = listed.SelectMany(list => list ?? []).Where(one => $"{one["Names"]![0]}" != "/standalone");
        return Differ("the live processes", workload.LiveTasks(), running)
            ?? Differ("the listed containers", tasks.Select(one => $"{one["Id"]}"[..12]), running);
    }

    private async Task<string?> WrongRouteAsync(List<JsonNode> web)
    {
        var (names, requests) = (web.ConvertAll(Container), workload.Requests);
        var addresses = web.SelectMany(task => Addresses(task, "back")).ToList();
        var defects = await Task.WhenAll(workload.Hosts.Select(async host =>
            Differ($"the addresses of tasks.web on {host.Name}", await requests.ResolveAsync(host), addresses)
            ?? Differ($"the answers of the VIP on {host.Name}", await AnswersAsync(() => requests.ThroughVipAsync(host), names), names)
            ?? Differ($"the answers of the mesh at {host.Name}", await AnswersAsync(() => requests.ThroughMeshAsync(host), names), names)));
        return Array.Find(defects, defect => defect is not null);
    }

    private async Task<string?> WrongHolderAsync() => workload.SpansNat ? null
        : workload.Hosts.Count(host => host.HoldsAddress) is not 1 and var count ? $"{count} hosts have the floating address"
        : await workload.Requests.ThroughMeshAsync(Workload.FloatingAddress) == Requests.Failed ? "the floating address does not answer"
        : null;

    private async Task<string?> MissingStandbyAsync()
    {
        var why = await workload.ReadAsync(Manager, "/swarmnet/why/standby");
        if (Says("lost what was written"))
        {
            await workload.RunAsync(Manager, "volume dismiss-loss pair", orFailsWith: "no loss on record");
        }

        // After two faults in a row, the ends of its tasks count as trouble for two minutes.
        var troubles = why?["Reasons"]!.AsArray().Where(reason => (bool?)reason!["Note"] != true).Select(reason => $"{reason!["Text"]}");
        var isProtected = Says("has a standby") && !Says("cannot fail over")
            && troubles!.All(text => text.EndsWith("tasks in a row have ended", StringComparison.Ordinal));
        return isProtected ? null : "standby has no standby copy, or no fence";

        bool Says(string start) =>
            why?["Reasons"]!.AsArray().Any(reason => $"{reason!["Text"]}".StartsWith(start, StringComparison.Ordinal)) == true;
    }

    /// <summary>The journal appends only after it has found every acknowledged record.</summary>
    private async Task<string?> IdleJournalAsync()
    {
        var before = workload.Records;
        for (var look = 0; look < 20 && workload.Records == before; look++)
        {
            await Task.Delay(100);
        }

        return workload.Records == before ? "journal appends nothing" : null;
    }

    private async Task<string?> MissingWriteAsync()
    {
        var acknowledged = workload.Writer.Acknowledged;
        foreach (var manager in workload.Managers)
        {
            if (await workload.ListAsync(manager, "/configs") is not { } configs
                || await workload.ListAsync(manager, "/services") is not { } services)
            {
                return $"{manager.Name} does not answer";
            }

            var stored = configs.Concat(services).Select(item => $"{item["Spec"]!["Name"]}");
            Assert.That(acknowledged.Except(stored), Is.Empty, $"acknowledged writes that {manager.Name} does not have");
        }

        return null;
    }
}
