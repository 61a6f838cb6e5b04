namespace SwarmNet.Cluster.Tests.Upgrades;

/// <summary>Request loops through the routing mesh of every host, and from a task on every host to the VIP of the service <c>web</c>.</summary>
internal sealed class RequestLoad : IAsyncDisposable
{
    private readonly LabHarness _lab;
    private readonly string _stop;
    private readonly Task<CommandResult[]> _mesh;

    public RequestLoad(LabHarness lab, int hosts)
    {
        (_lab, _stop) = (lab, Path.Combine(lab.Folder, "stop-load"));
        _mesh = Task.WhenAll(Enumerable.Range(1, hosts).Select(n => lab.OnAsync(
            "outside", 3600, "sh", "-c",
            $"i=0; while [ $((i += 1)) -le 10000 ] && ! [ -e {_stop} ]; do busybox timeout 10 busybox wget -q -O /dev/null "
            + $"http://10.77.0.1{n}:8080/ 2>/dev/null && echo ok || echo node{n} failed $(date +%T); sleep 0.2; done")));
    }

    /// <summary>The command of the client tasks, which log one line for each request to a name or an address.</summary>
    public static string Client(string target) => "i=0; while [ $((i += 1)) -le 10000 ]; do "
        + $"timeout 10 wget -q -O /dev/null http://{target}/ && echo ok || echo failed $(date +%T); sleep 0.2; done; exec sleep 3600";

    /// <summary>Ends the loops through the mesh, and returns <c>ok</c> or a failure for each request of both kinds.</summary>
    public async Task<(List<string> Mesh, List<string> Vip)> StopAsync(IEnumerable<string> hosts)
    {
        await DisposeAsync();
        List<string> vip = [];
        foreach (var host in hosts)
        {
            var container = (await _lab.SwarmAsync(host, "ps", "-q", "--filter", "label=com.docker.swarm.service.name=client")).Ok().Text;

            // The first requests may come before the service is known on the host.
            var lines = (await _lab.SwarmAsync(host, "logs", container)).Ok().Lines.SkipWhile(line => line != "ok");
            vip.AddRange(lines.Select(line => line == "ok" ? line : $"{host} {line}"));
        }

        return ([.. (await _mesh).SelectMany(loop => loop.Ok().Lines)], vip);
    }

    public async ValueTask DisposeAsync()
    {
        await File.WriteAllTextAsync(_stop, "");
        await _mesh;
    }
}
