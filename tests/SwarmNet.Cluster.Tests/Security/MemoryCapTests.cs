using System.Net.Sockets;
using System.Text;

namespace SwarmNet.Cluster.Tests;

/// <summary>Input past a limit, to a daemon and a command line whose heaps are capped: each refusal names the limit.</summary>
[Category("Kernel")]
[Category("Slow")]
[Category("Native")]
[Category("Long")]
public sealed class MemoryCapTests
{
    // 384 MiB and 96 MiB.
    private const string DaemonCap = "DOTNET_GCHeapHardLimit=0x18000000";
    private const string ClientCap = "DOTNET_GCHeapHardLimit=0x6000000";
    private const string Create = "service create --detach --no-resolve-image";

    [Test]
    public async Task Oversized_input_is_refused_within_a_memory_cap()
    {
        await using var lab = await LabHarness.UpAsync(1, "cap", engine: "own");
        (await lab.LabAsync(60, "stop", "node1")).Ok();
        (await CommandResult.RunAsync("env", [DaemonCap, LabHarness.Binary, "lab", "start", "--name", lab.Name, "node1"])).Ok();
        Assert.That(await File.ReadAllTextAsync($"/proc/{lab.DaemonPid("node1")}/environ"), Does.Contain(DaemonCap));
        (await lab.SwarmAsync("node1", "init", "--advertise-addr", "10.77.0.11")).Ok();
        (await lab.SwarmAsync("node1", $"{Create} --name web --replicas 0 busybox".Split(' '))).Ok();

        await CommandsAsync(lab);
        await BodiesAsync(lab.Socket("node1"));
        await ConnectionsAsync(lab);

        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "service", "ls", "-q")).Lines.Length == 1, "only web is there");
        Assert.That(await File.ReadAllTextAsync(Path.Combine(lab.Folder, "node1", "daemon.log")), Does.Not.Contain("OutOfMemory"));
    }

    private static async Task CommandsAsync(LabHarness lab)
    {
        var sparse = Path.Combine(lab.Folder, "gibibyte");
        await using (var file = File.Create(sparse))
        {
            file.SetLength(1 << 30);
        }

        (string Command, string Limit)[] cases =
        [
            ($"{Create} --replicas 100000000 busybox", "limit is 100000"),
            ($"{Create} --mode replicated-job --replicas 100000000 busybox", "limit is 100000"),
            ("service scale --detach web=100000000", "limit is 100000"),
            ($"{Create} --replicas 100000 --env A={new string('x', 50_000)} busybox", "limit of 268435456 bytes"),
            ($"secret create s {sparse}", "limit of 4 MiB"),
            ("config create c /dev/zero", "limit of 4 MiB"),
            ($"{Create} --env-file /dev/zero busybox", "limit of 8 MiB"),
            ("stack deploy -c /dev/zero stack", "8 MiB"),
        ];
        foreach (var (command, limit) in cases)
        {
            var result = await CommandResult.RunAsync(
                "env", [ClientCap, LabHarness.Binary, "-H", "unix://" + lab.Socket("node1"), .. command.Split(' ')]);
            Assert.That(result.Error, Does.Contain(limit).And.Not.Contain("   at "));
            Assert.That(result.ExitCode, Is.Not.Zero, result.Error);
        }
    }

    private static async Task BodiesAsync(string socket)
    {
        using var api = FaultClient.Client(socket);
        Assert.That(await PostAsync(Labelled(1_900_000)), Does.StartWith("400").And.Contain("limit is 262144"));
        Assert.That(await PostAsync(Labelled(8 << 20)), Does.StartWith("413").And.Contain("8388608 bytes"));
        Assert.That(await PostAsync(Encoding.ASCII.GetBytes(new string('[', 100_000))), Does.StartWith("400").And.Contain("depth"));

        // Together they would need more than the cap.
        var large = Labelled(3 << 20);
        Assert.That(await Task.WhenAll(Enumerable.Range(0, 48).Select(_ => PostAsync(large))), Has.All.Contain("limit is"));

        static byte[] Labelled(int bytes) =>
            Encoding.ASCII.GetBytes($$"""{"Name":"n","Driver":"overlay","Labels":{"a":"{{new string('x', bytes)}}"} }""");

        async Task<string> PostAsync(byte[] json)
        {
            using var body = new ByteArrayContent(json) { Headers = { ContentType = new("application/json") } };
            using var answer = await api.PostAsync(new Uri("http://swarm/v1.47/networks/create"), body);
            return $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}";
        }
    }

    private static async Task ConnectionsAsync(LabHarness lab)
    {
        List<Socket> idle = [];
        try
        {
            while (idle.Count < 8192)
            {
                // Blocking, so that it waits while the backlog is full.
                idle.Add(new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified));
                idle[^1].Connect(new UnixDomainSocketEndPoint(lab.Socket("node1")));
            }

            await LabHarness.UntilAsync(
                async () => (await lab.SwarmAsync("node1", "node", "ls")).Error.Contains("8192 connections", StringComparison.Ordinal),
                "one more connection is refused");
        }
        finally
        {
            idle.ForEach(connection => connection.Dispose());
        }
    }
}
