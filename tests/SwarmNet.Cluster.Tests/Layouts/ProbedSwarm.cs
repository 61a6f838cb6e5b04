using System.Text.Json;

namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>
/// Runs <c>probe.c</c> in a lab: as the global service <c>web</c> on the overlay network <c>net</c>, on the hosts and outside.
/// </summary>
internal sealed class ProbedSwarm(LabHarness lab)
{
    /// <summary>Where the servers listen.</summary>
    public const int Port = 7000;

    /// <summary>Where the routing mesh publishes <c>web</c>, for TCP and UDP.</summary>
    public const int PublishedPort = 8080;

    /// <summary>The network loses packets: a UDP request is repeated, and a large TCP request is smaller.</summary>
    public bool IsLossy { get; set; }

    private string Probe => Path.Combine(lab.Folder, "probe");

    /// <summary>A small and a large request of each protocol. The large datagram is fragmented on most paths.</summary>
    public static IEnumerable<string> Requests(string host, int port, string? source = null) =>
        new (string Protocol, int Bytes)[] { ("tcp", 64), ("tcp", 1_000_000), ("udp", 64), ("udp", 1380), ("udp", 8000) }
            .Select(kind => $"{kind.Protocol}/{host}/{port}/{kind.Bytes}")
            .Select(request => source is null ? request : $"{request}/{source}");

    public async Task CompileAsync()
    {
        var source = Path.Combine(TestContext.CurrentContext.TestDirectory, "Layouts", "probe.c");
        (await CommandResult.RunAsync("musl-gcc", ["-static", "-o", Probe, source])).Ok();
    }

    public async Task<LayoutHost[]> HostsAsync() =>
        JsonSerializer.Deserialize<LayoutHost[]>((await lab.LabAsync(LabHarness.PatienceSeconds, "status", "--format", "json")).Ok().Text)!;

    /// <summary>Starts an echo server and a DNS resolver outside. They end with the lab.</summary>
    public async Task ServeOutsideAsync(string resolver) => (await InNetworkAsync(
        "outside", "sh", "-c", $"exec >/dev/null 2>&1; setsid {Probe} serve {Port} & setsid {Probe} resolver {resolver} &")).Ok();

    /// <summary>Creates the network and the service, whose tasks have their nodes' hostnames.</summary>
    public async Task DeployAsync(int nodes, params string[] networkOptions)
    {
        (await lab.SwarmAsync("node1", ["network", "create", "-d", "overlay", .. networkOptions, "net"])).Ok();
        await lab.ServeAsync(
            "node1", "web", $"{nodes}/{nodes}", "--mode", "global", "--network", "net", "--hostname", "{{.Node.Hostname}}",
            "-p", $"{PublishedPort}:{Port}", "-p", $"{PublishedPort}:{Port}/udp", "--stop-signal", "KILL",
            "--mount", $"type=bind,src={Probe},dst=/bin/probe,readonly", "busybox", "probe", "serve", $"{Port}");
    }

    /// <summary>
    /// Runs a command in the network namespace of a host, or <c>outside</c>. It costs far less than <c>swarm lab exec</c>.
    /// </summary>
    public Task<CommandResult> InNetworkAsync(string host, params string[] command)
    {
        using var state = JsonDocument.Parse(File.ReadAllText(Path.Combine(lab.Folder, "lab.json")));
        var path = host == "outside"
            ? Path.Combine(lab.Folder, "switch.netns")
            : state.RootElement.GetProperty("Nodes").EnumerateArray().Where(node => node.GetProperty("Name").GetString() == host)
                .Select(node => $"/proc/{node.GetProperty("Host").GetProperty("Pid")}/ns/net").Single();
        return CommandResult.RunAsync("nsenter", [$"--net={path}", .. command]);
    }

    /// <summary>Runs the probe in the task of <c>web</c> on a node.</summary>
    public async Task<string[]> InTaskAsync(string node, params string[] arguments)
    {
        var container = (await lab.SwarmAsync(node, "ps", "-q", "--filter", "name=^web")).Ok().Text;
        return (await lab.SwarmAsync(node, ["exec", container, "probe", .. arguments])).Ok().Lines;
    }

    public Task<ProbeReply[]> AskFromTaskAsync(string node, IEnumerable<string> requests) =>
        AskAsync(requests, some => InTaskAsync(node, ["ask", .. some]));

    /// <param name="host">A host, or <c>outside</c>.</param>
    /// <param name="requests">As for <c>probe ask</c>.</param>
    public Task<ProbeReply[]> AskFromHostAsync(string host, IEnumerable<string> requests) =>
        AskAsync(requests, async some => (await InNetworkAsync(host, [Probe, "ask", .. some])).Ok().Lines);

    /// <summary>Waits until the routing mesh at an address loses no request and reaches exactly these nodes' tasks.</summary>
    public async Task MeshReachesAsync(string address, params string[] nodes)
    {
        ProbeReply[] last = [];
        try
        {
            await LabHarness.UntilAsync(
                async () =>
                {
                    last = await AskFromHostAsync("outside", Enumerable.Repeat($"tcp/{address}/{PublishedPort}/64", LabHarness.Turns));
                    return last.Select(reply => reply.Server).ToHashSet().SetEquals(nodes);
                },
                $"the mesh at {address} reaches {string.Join(", ", nodes)}",
                everyMs: 500);
        }
        catch
        {
            TestContext.Out.WriteLine(string.Join('\n', last.Distinct()));
            throw;
        }
    }

    private async Task<ProbeReply[]> AskAsync(IEnumerable<string> requests, Func<List<string>, Task<string[]>> ask)
    {
        var open = requests.Select(request => IsLossy ? request.Replace("/1000000", "/20000", StringComparison.Ordinal) : request).ToList();
        List<ProbeReply> replies = [];
        for (var retries = IsLossy ? 10 : 0; open.Count > 0; retries--)
        {
            var isLost = Parse(await ask(open), open)
                .ToLookup(reply => retries > 0 && reply.Server is null && reply.Request.StartsWith("udp", StringComparison.Ordinal));
            replies.AddRange(isLost[false]);
            open = [.. isLost[true].Select(reply => reply.Request)];
        }

        return [.. replies];
    }

    private static ProbeReply[] Parse(string[] lines, IEnumerable<string> requests)
    {
        var replies = Array.ConvertAll(lines, ProbeReply.Parse);
        Assert.That(replies.Select(reply => reply.Request), Is.EquivalentTo(requests), "one line for each request");
        return replies;
    }
}
