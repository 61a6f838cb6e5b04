using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using SwarmNet.Linux;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Cluster.Tests;

/// <summary>The kernel tables behind a published port fill up, at their real sizes.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
[Category("Long")]
public sealed class FullTableTests
{
    private const string Page = "http://10.77.0.12:8080/";
    private const string Tracking = "the connection tracking table: 90 %";
    private const string Owners = "ip swarmnet_collisions owners";

    [Test]
    public async Task The_host_stays_reachable_and_why_doctor_and_a_metric_name_the_table()
    {
        Assume.That(Environment.OSVersion.Version, Is.AtLeast(new Version(6, 11)));
        await using var lab = await LabHarness.UpAsync(2, "full", engine: "own");
        await File.WriteAllTextAsync($"{lab.Folder}/node2/etc/daemon.json", """{"metrics-addr": "10.77.0.12:9323"}""");
        (await lab.LabAsync(120, "stop", "node2")).Ok();
        (await lab.LabAsync(120, "start", "node2")).Ok();
        await lab.InitAsync(2);
        await lab.ServeAsync(
            "node1", "web", "1/1", "-p", "8080:80", "--stop-signal", "KILL", "--constraint", "node.hostname==node2",
            "busybox", "sh", "-c", "mkdir /www; echo hello >/www/index.html; exec httpd -f -h /www");
        await lab.PageAsync(Page, "hello");
        var hostPid = JsonNode.Parse((await lab.LabAsync(60, "status", "--format", "json")).Ok().Text)![1]!["Pid"];
        var container = (await lab.SwarmAsync("node2", "ps", "-q")).Ok().Text;
        var taskPid = (await lab.SwarmAsync("node2", "inspect", "--format", "{{.State.Pid}}", container)).Ok().Text;
        using var host = NetworkNamespace.Open($"/proc/{hostPid}/ns/net");
        using var task = NetworkNamespace.Open($"/proc/{hostPid}/root/proc/{taskPid}/ns/net");

        FillOwners(task);
        await LabHarness.UntilAsync(async () => (await WhyAsync()).Contains(Owners), "why names the set");
        await lab.PageAsync(Page, "hello");

        FillTracking(host);
        await LabHarness.UntilAsync(async () => (await WhyAsync()).Contains(Tracking), "why names the table");
        Assert.That((await lab.OnAsync("outside", "curl", "-s", "-m", "1", Page)).ExitCode, Is.EqualTo(28), "a timeout");
        Assert.That((await lab.SwarmAsync("node1", "doctor")).Text,
            Does.Contain(Tracking).And.Contain(Owners).And.Not.Contain("firewalls"));
        var metrics = (await lab.OnAsync("outside", "curl", "-sf", "http://10.77.0.12:9323/metrics")).Ok().Text;
        Assert.That(metrics, Does.Match(@"swarmnet_port_table_used_ratio.*""conntrack"".* 0\.9").And.Match($@"{Owners}.* 0\.8"));

        (await lab.OnAsync("node2", "conntrack", "-F")).Ok();
        await lab.PageAsync(Page, "hello");
        await LabHarness.UntilAsync(async () => !(await WhyAsync()).Contains(Tracking), "the problem ends");

        async Task<string> WhyAsync() => (await lab.SwarmAsync("node1", "why", "web")).Text;
    }

    internal static void FillTracking(NetworkNamespace host)
    {
        using var socket = ConntrackSocket.Open(host);
        var limit = int.Parse(host.TryGetSysctl("net.netfilter.nf_conntrack_max")!, CultureInfo.InvariantCulture);
        foreach (var numbers in Enumerable.Range(1, (int)(limit * 0.92)).Chunk(1000))
        {
            var batch = new ConntrackBatch();
            foreach (var number in numbers)
            {
                var tuple = new ConntrackTuple(17, new IPAddress(number), IPAddress.Parse("192.0.2.1"), 9, 9);
                batch.AddFlow(new(tuple, 600) { Status = ConntrackStatus.SeenReply | ConntrackStatus.Assured });
            }

            socket.Execute(batch);
        }
    }

    private static void FillOwners(NetworkNamespace task)
    {
        using var socket = NfTablesSocket.Open(task);
        var key = new byte[12];
        foreach (var numbers in Enumerable.Range(1, 215_000).Chunk(5000))
        {
            var elements = new NfTablesBatch().AddElements(new(NfFamily.Ip, "swarmnet_collisions"), "owners");
            foreach (var number in numbers)
            {
                BitConverter.TryWriteBytes(key, number);
                elements.Element(new NfElementSpec { Key = key, Data = [10, 0, 0, 2], TimeoutMs = 600_000 });
            }

            socket.Execute(elements.End());
        }
    }
}
