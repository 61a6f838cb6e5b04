using SwarmNet.Cluster.Tests.Layouts;

namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>
/// An idle and a streaming connection on every path at every host. The service <c>web</c> answers through the mesh and its VIP, the
/// global service <c>client</c> at a host-mode port, and the container <c>standalone</c> at its own. All of them echo on port 81.
/// </summary>
internal sealed class HeldConnections : IAsyncDisposable
{
    public const string MeshPort = "8082:81";
    public const string HostModePort = "mode=host,published=9081,target=81";
    public const string StandalonePort = "9082:81";

    private readonly List<HeldConnection> _connections = [];

    /// <summary>Only some hosts have a standalone container, because it changes how a daemon restores the other ports.</summary>
    public static bool HasStandalone(string host) => host is "node1" or "node3" or "node5";

    /// <summary>Opens the connections of these kinds, and waits for servers that are still starting.</summary>
    public async Task OpenAsync(LabHarness lab, IEnumerable<string> hosts, IReadOnlyCollection<PathKind> kinds)
    {
        // The first VIP is in the ingress network.
        var vip = (await lab.SwarmAsync("node1", "service", "inspect", "--format", "{{(index .Endpoint.VirtualIPs 1).Addr}}", "web"))
            .Ok().Text.Split('/')[0];
        var addresses = (await new ProbedSwarm(lab).HostsAsync()).ToDictionary(host => host.Name, host => host.Address);
        var paths = await Task.WhenAll(hosts.Select(host => PathsAsync(lab, host, addresses[host], vip)));
        foreach (var path in paths.SelectMany(ofHost => ofHost).Where(path => kinds.Contains(path.Kind)))
        {
            foreach (var streams in (bool[])[false, true])
            {
                HeldConnection? opened = null;
                await LabHarness.UntilAsync(
                    async () => (opened = await HeldConnection.TryOpenAsync(path, streams)) is not null, $"{path} answers");
                _connections.Add(opened!);
            }
        }
    }

    /// <summary>Fails if a connection was lost that had to last. Returns how many had to.</summary>
    public async Task<int> AssertKeptAsync(Func<HeldConnection, bool> mustLast)
    {
        var outcomes = await Task.WhenAll(_connections.Where(mustLast).Select(connection => connection.EndAsync()));
        if (outcomes.OfType<string>().ToList() is [_, ..] lost)
        {
            Assert.Fail($"{lost.Count} of {outcomes.Length} connections were lost:\n{string.Join('\n', lost)}");
        }

        return outcomes.Length;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var connection in _connections)
        {
            await connection.DisposeAsync();
        }

        _connections.Clear();
    }

    private static async Task<ConnectionPath[]> PathsAsync(LabHarness lab, string host, string address, string vip)
    {
        var outside = Path.Combine(lab.Folder, "switch.netns");
        var client = (await lab.SwarmAsync(host, "ps", "-q", "--filter", "label=com.docker.swarm.service.name=client")).Ok().Text;
        var pid = (await lab.SwarmAsync(host, "container", "inspect", "--format", "{{.State.Pid}}", client)).Ok().Text;
        ConnectionPath[] paths =
        [
            new(PathKind.Mesh, host, outside, $"{address}:8082"),
            new(PathKind.Vip, host, $"/proc/{lab.DaemonPid(host)}/root/proc/{pid}/ns/net", $"{vip}:81", client),
            new(PathKind.HostMode, host, outside, $"{address}:9081"),
        ];
        return HasStandalone(host) ? [.. paths, new(PathKind.Standalone, host, outside, $"{address}:9082")] : paths;
    }
}
