using System.Net;
using System.Net.Sockets;
using System.Text;
using SwarmNet.Linux;
using SwarmNet.Overlay.Encryption;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cluster.Tests;

/// <summary>
/// Two managers, a worker, a machine beside them that belongs to nothing, a task that is not what it seems, and a user of a host. Further attacks need no whole
/// swarm: those on the port of the managers are in <see cref="StrangerTests"/>, the others beside the code that they are aimed at.
/// </summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class AttackTests
{
    private const ushort Port = 9999;
    private LabHarness _lab = null!;

    [OneTimeSetUp]
    public async Task Build()
    {
        _lab = await LabHarness.SwarmAsync(3, "attacks", managers: 2);
        await _lab.ServeAsync("node1", "web", "3/3", "--mode", "global", "-p", "8080:80", "busybox", "sleep", "1d");
    }

    [OneTimeTearDown]
    public async Task Remove() => await _lab.DisposeAsync();

    [Test]
    public async Task A_stranger_who_knows_the_tunnels_is_not_heard()
    {
        using var host = _lab.NetworkOf("node1");
        using var outside = NetworkNamespace.Open(Path.Combine(_lab.Folder, "switch.netns"));
        using var listener = new Socket(new SafeSocketHandle(host.OpenSocket(AF_INET, SOCK_DGRAM, 0).Release(), ownsHandle: true));
        listener.Bind(new IPEndPoint(IPAddress.Any, Port));
        using var honest = new Socket(new SafeSocketHandle(outside.OpenSocket(AF_INET, SOCK_DGRAM, 0).Release(), ownsHandle: true));
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var ingress = await IngressAddressAsync("node1");
        var heard = new List<string>();
        var buffer = new byte[64];
        for (var i = 0; i < 20; i++)
        {
            // What follows on the same way arrives: a forged one that was let in would be in front of one of the next.
            ForgedFrame.Send(outside, "10.77.0.1", "10.77.0.11", 4096, ingress, Port);
            await honest.SendToAsync("honest"u8.ToArray(), new IPEndPoint(IPAddress.Parse("10.77.0.11"), Port));
            heard.Add(Encoding.ASCII.GetString(buffer, 0, await listener.ReceiveAsync(buffer, patience.Token)));
        }

        Assert.That(heard, Is.All.EqualTo("honest"));
    }

    [Test]
    public async Task A_task_reaches_no_listener_of_a_host_by_the_ingress_network()
    {
        foreach (var node in new[] { "node1", "node3" })
        {
            using var host = _lab.NetworkOf(node);
            using var listener = new Socket(new SafeSocketHandle(host.OpenSocket(AF_INET, SOCK_STREAM, 0).Release(), ownsHandle: true));
            listener.Bind(new IPEndPoint(IPAddress.Any, Port));
            listener.Listen();
            await ConnectAsync(await IngressAddressAsync(node));
            Assert.That(listener.Poll(0, SelectMode.SelectRead), Is.False, node);
            await ConnectAsync(node == "node1" ? "10.77.0.11" : "10.77.0.13");
            Assert.That(listener.Poll(0, SelectMode.SelectRead), Is.True, "by the way that is the host's owner's to close");
        }

        async Task ConnectAsync(string address)
        {
            var container = (await _lab.OnAsync("node3", "swarm", "ps", "-q", "--filter", "name=^web")).Ok().Text;
            await _lab.OnAsync("node3", "swarm", "exec", container, "sh", "-c", $"timeout 2 nc {address} {Port} </dev/null");
        }
    }

    [Test]
    public async Task What_a_task_makes_its_node_say_costs_the_others_nothing()
    {
        using var client = FaultClient.Client(_lab.Socket("node1"));

        // The user's name comes back in the error: each task with its status fills most of an entry of the log.
        var service = $$$$"""{"Name":"long","TaskTemplate":{"ContainerSpec":{"Image":"busybox:latest","User":"{{{{new string('x', 500_000)}}}}"},"RestartPolicy":{"Condition":"none"}},"Mode":{"Global":{}}}""";
        using var created = await client.PostAsync("http://localhost/v1.47/services/create", new StringContent(service, Encoding.UTF8, "application/json"));
        Assert.That(created.StatusCode, Is.EqualTo(HttpStatusCode.Created), await created.Content.ReadAsStringAsync());
        await _lab.ServeAsync("node1", "other", "6/6", "--replicas", "6", "busybox", "sleep", "1d");
        await LabHarness.UntilAsync(
            async () => (await _lab.OnAsync("node1", "swarm", "service", "ps", "long", "--format", "{{.CurrentState}}")).Ok().Lines is { Length: 3 } states
                && states.All(state => state.StartsWith("Rejected", StringComparison.Ordinal) || state.StartsWith("Failed", StringComparison.Ordinal)),
            "every node says that there is no such user");
        (await _lab.OnAsync("node1", "swarm", "service", "rm", "long", "other")).Ok();
    }

    [Test]
    public async Task A_user_of_a_host_gets_at_nothing_in_a_volume()
    {
        await _lab.ServeAsync(
            "node1", "tools", "1/1", "--constraint", "node.hostname==node3", "--mount", "type=volume,source=tools,target=/tools", "busybox",
            "sh", "-c", "cp /bin/busybox /tools/su; chmod 6755 /tools/su; sleep 1d");
        var program = Path.Combine((await _lab.OnAsync("node3", "swarm", "volume", "inspect", "--format", "{{.Mountpoint}}", "tools")).Ok().Text, "su");
        await LabHarness.UntilAsync(() => Task.FromResult(File.Exists(program) && File.GetUnixFileMode(program).HasFlag(UnixFileMode.SetUser)), "the program is in the volume");

        // Through a shell: setpriv itself still has root's capabilities when it starts what it is given.
        var run = await _lab.OnAsync("node3", "setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups", "sh", "-c", $"exec {program} id");
        Assert.That(run.ExitCode, Is.Not.Zero);
        Assert.That(run.Error, Does.Contain("Permission denied"));
    }

    /// <summary>The interface has no address, but its Ethernet address ends in the node's.</summary>
    private async Task<string> IngressAddressAsync(string node)
    {
        var mac = (await _lab.OnAsync(node, "ip", "-br", "link", "show", "swarm_ingress")).Ok()
            .Text.Split(' ', StringSplitOptions.RemoveEmptyEntries)[2];
        return $"{new IPAddress(Convert.FromHexString(string.Concat(mac.Split(':')[2..])))}";
    }
}
