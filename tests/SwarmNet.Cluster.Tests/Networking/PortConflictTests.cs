using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Cluster.Tests;

/// <summary>Services, tasks, containers and the host's own programs want the same ports.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
[Category("Long")]
public sealed class PortConflictTests
{
    [Test]
    public async Task A_taken_port_affects_only_its_own_claim_and_is_reported_until_it_is_free()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "ports");
        using var program = Listen(lab, "0.0.0.0:8080");
        using var stub = Listen(lab, "127.0.0.53:5353");
        using var high = Listen(lab, "0.0.0.0:61000");
        await lab.ServeAsync("node1", "mute", "1/1", ["-p", "8090:81", .. Server("mute")]);
        await lab.ServeAsync("node1", "web", "1/1", ["-p", "8080:80", "-p", "5353:80", .. Server("web")]);
        await lab.PageAsync("http://10.77.0.11:8080/", "web");
        await lab.PageAsync("http://10.77.0.12:5353/", "web");
        await SaysAsync(lab, "port 8080/tcp of service web: not published, because it is already in use by", "why", "web");
        await SaysAsync(lab, "port 5353/tcp of service web: not published on 127.0.0.53", "why", "node2");

        await lab.ServeAsync(
            "node1", "own", "1/1", ["--constraint", "node.hostname==node2", "-p", "mode=host,target=80", .. Server("own")]);
        await lab.PageAsync("http://10.77.0.12:61001/", "own");
        (await lab.SwarmAsync("node2", ["run", "-d", "-p", "80", .. Server("tool")])).Ok();
        await lab.PageAsync("http://10.77.0.12:61002/", "tool");
        var refused = await lab.SwarmAsync("node1", ["run", "-d", "-p", "8080:80", .. Server("thief")]);
        Assert.That(refused.Error, Does.Contain("port is already allocated to service web"));

        await SaysAsync(lab, "target port 81/tcp of service mute: nothing listens there", "why", "mute");
        await SaysAsync(lab, "node2: port 8080/tcp of service web: not published", "doctor");
        await SaysAsync(lab, "port 8080/tcp of service web", "events", "--since", "1", "--until", "0s", "--filter", "type=node");
        program.Dispose();
        await lab.PageAsync("http://10.77.0.12:8080/", "web");
        await LabHarness.UntilAsync(
            async () => !(await lab.SwarmAsync("node1", "why", "web")).Output.Contains("8080/tcp"), "the problem has ended");
    }

    [Test]
    public async Task A_container_that_its_restart_policy_cannot_start_is_reported_until_it_runs()
    {
        await using var lab = await LabHarness.SwarmAsync(1, "retried");
        (await lab.SwarmAsync("node1", ["run", "-d", "--name", "db", "--restart", "always", "-p", "8080:80", .. Server("db")])).Ok();
        (await lab.SwarmAsync("node1", "kill", "db")).Ok();
        (await lab.SwarmAsync("node1", ["run", "-d", "--name", "other", "-p", "8080:80", .. Server("other")])).Ok();
        await lab.KillAsync("node1");
        await lab.StartAsync("node1");
        await SaysAsync(lab, "node1: container db: its restart policy cannot start it", "doctor");
        await SaysAsync(lab, "port is already allocated", "why", "node1");

        (await lab.SwarmAsync("node1", "rm", "-f", "other")).Ok();

        // The delay between attempts grows to a minute.
        await LabHarness.UntilAsync(
            async () => !(await lab.SwarmAsync("node1", "why", "node1")).Output.Contains("container db"), "the problem has ended",
            seconds: 60 + LabHarness.PatienceSeconds);
        await lab.PageAsync("http://10.77.0.11:8080/", "db");
    }

    [Test]
    public async Task Open_connections_and_chosen_ports_survive_a_restart_of_the_daemon()
    {
        string[] echo = ["busybox", "nc", "-ll", "-p", "7", "-e", "cat"];
        await using var lab = await LabHarness.SwarmAsync(1, "held");
        await lab.ServeAsync("node1", "mesh", "1/1", ["-p", "7000:7", .. echo]);
        (await lab.SwarmAsync("node1", ["run", "-d", "--name", "first", "-p", "7", .. echo])).Ok();
        (await lab.SwarmAsync("node1", ["run", "-d", "-p", "7001:7", .. echo])).Ok();
        await lab.ServeAsync("node1", "own", "1/1", ["-p", "mode=host,target=7", .. echo]);

        // The task has 61001, which is no longer the first free port.
        (await lab.SwarmAsync("node1", "rm", "-f", "first")).Ok();
        List<Socket> held = [];
        try
        {
            foreach (var port in (int[])[7000, 7001, 61001])
            {
                await LabHarness.UntilAsync(() => AcceptsAsync(lab, port), $"port {port} accepts a client");
                held.Add(Open(lab, "node1"));
                await held[^1].ConnectAsync(IPAddress.Parse("10.77.0.11"), port);
            }

            // The second time is as after an upgrade from a release that kept no record of the ports.
            foreach (var isRecorded in (bool[])[true, false])
            {
                await lab.KillAsync("node1");
                var run = Path.Combine(lab.Folder, "node1", "run");
                if (!isRecorded)
                {
                    Array.ForEach(Records(), File.Delete);
                }

                await lab.StartAsync("node1");
                await LabHarness.UntilAsync(
                    async () => await EchoAsync(held) && Records() is [_] && Resumptions(lab) == (isRecorded ? 1 : 2), "it has resumed");
                Assert.That(await EchoAsync(held));

                string[] Records() => Directory.GetFiles(run, "ports.json*");
                Assert.That(await AcceptsAsync(lab, 61001));
            }
        }
        finally
        {
            held.ForEach(socket => socket.Dispose());
        }
    }

    private static string[] Server(string page) =>
        ["busybox", "sh", "-c", $"echo {page} >/var/www/index.html; exec httpd -f -p 80 -h /var/www"];

    private static async Task<bool> AcceptsAsync(LabHarness lab, int port) =>
        (await lab.OnAsync("outside", "bash", "-c", $": </dev/tcp/10.77.0.11/{port}")).ExitCode == 0;

    private static int Resumptions(LabHarness lab)
    {
        using var log = new StreamReader(
            new FileStream(Path.Combine(lab.Folder, "node1", "daemon.log"), FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return log.ReadToEnd().Split("all is known again").Length - 1;
    }

    private static async Task<bool> EchoAsync(List<Socket> sockets)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(LabHarness.PatienceSeconds));
        var isOpen = true;
        foreach (var socket in sockets)
        {
            await socket.SendAsync(new byte[1], timeout.Token);
            isOpen &= await socket.ReceiveAsync(new byte[1], timeout.Token) == 1;
        }

        return isOpen;
    }

    private static Socket Open(LabHarness lab, string node)
    {
        using var host = lab.NetworkOf(node);
        return host.Run(static () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
    }

    private static Socket Listen(LabHarness lab, string address)
    {
        var socket = Open(lab, "node2");
        socket.Bind(IPEndPoint.Parse(address));
        socket.Listen();
        return socket;
    }

    private static Task SaysAsync(LabHarness lab, string text, params string[] command) => LabHarness.UntilAsync(
        async () => string.Join(' ', (await lab.SwarmAsync("node1", command)).Output
            .Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)).Contains(text),
        $"`{string.Join(' ', command)}` says \"{text}\"",
        everyMs: 1000);
}
