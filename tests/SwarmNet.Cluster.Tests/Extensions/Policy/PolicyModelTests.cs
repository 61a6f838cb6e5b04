using System.Net.Sockets;

namespace SwarmNet.Cluster.Tests.Extensions.Policy;

/// <summary>
/// Random policies and changes on two hosts, against <see cref="PolicyModel"/>. The test makes both ends of each connection in the
/// tasks' network namespaces.
/// </summary>
[Category("Kernel")]
[Category("Slow")]
[Category("Long")]
[Parallelizable]
public sealed class PolicyModelTests
{
    private const int Rounds = 14;

    private static readonly string[] s_services = ["x_a", "x_b", "y_c"], s_nodes = ["node1", "node2"];
    private static readonly string[] s_clients = ["x_a", "x_b", "y_c", "a", "stack:x", "stack:y", "*"];
    private static readonly string[] s_prefixes = [PolicyScene.Outside, "10.77.0.0/24", "192.0.2.0/24"];

    [Test]
    public async Task Connections_agree_with_the_model([Values] bool fastPath)
    {
        var random = new Random(TestSeed.Next());
        await using var lab = await LabHarness.UpAsync(2, fastPath ? "policyf" : "policyk");
        foreach (var node in fastPath ? [] : s_nodes)
        {
            await File.WriteAllTextAsync(Path.Combine(lab.Folder, node, "etc", "daemon.json"), """{"overlay-fast-path": false}""");
            (await lab.LabAsync(60, "stop", node)).Ok();
            await lab.StartAsync(node);
        }

        await lab.InitAsync(2);
        await RunAsync("network", "create", "-d", "overlay", "--ipv6", "back");
        foreach (var (service, index) in s_services.Select((service, index) => (service, index)))
        {
            await lab.ServeAsync(
                "node1", service, "2/2", "--replicas", "2", "--network", "back", "-p", $"{8080 + index}:9000", "--stop-signal", "KILL",
                "--label", $"com.docker.stack.namespace={PolicyModel.StackOf(service)}", "busybox", "sleep", "1d");
        }

        var model = new PolicyModel();
        for (var round = 0; round < Rounds; round++)
        {
            if (round % 4 == 3)
            {
                await RunAsync("service", "update", "--quiet", "--force", "--update-monitor", "1s", "--replicas", $"{random.Next(1, 4)}", Pick(s_services));
            }

            using var scene = await PolicyScene.OpenAsync(lab, s_services);
            var held = await scene.ConnectAsync(model);
            var change = Change();
            TestContext.Out.WriteLine($"round {round}: {string.Join(' ', change)}");
            await RunAsync(change);

            // Idle connections must end too, and no other one.
            var revoked = held.ToLookup(connection => !connection.Probe.IsAllowed(model), connection => connection.Socket);
            await LabHarness.UntilAsync(() => Task.FromResult(revoked[true].All(HasEnded)), "the revoked connections have ended");
            await scene.ConnectAsync(model);
            Assert.That(revoked[false].Where(HasEnded).Select(socket => socket.RemoteEndPoint), Is.Empty, "allowed connections that have ended");
            Assert.That(
                await PolicyScene.TaskIdsAsync(lab, s_services), Is.EquivalentTo(scene.TaskIds), "a policy change restarts no task");
        }

        Assert.That((await lab.SwarmAsync("node1", "info", "-f", "{{.Swarm.FastPath}}")).Ok().Text, fastPath ? Does.StartWith("on") : Does.StartWith("off"));

        async Task RunAsync(params string[] arguments) => (await lab.SwarmAsync("node1", arguments)).Ok();

        static bool HasEnded(Socket socket) => socket.Poll(0, SelectMode.SelectRead);

        string Pick(params string[] choices) => choices[random.Next(choices.Length)];

        string List(string[] peers) => random.Next(3) == 0
            ? Pick("", "none")
            : string.Join(',', random.GetItems(peers, random.Next(1, 3)).Select(peer => Pick("", "", "80=", "81=") + peer));

        string[] Change()
        {
            var (service, label) = (Pick(s_services), Pick("accept-from", "accept-from", "accept-from", "egress-to", "policy-mode", "isolate"));
            return label == "isolate"
                ? ["network", "update", "--isolate", model.Isolation = Pick("deny", "deny", "audit", ""), "back"]
                : ["service", "update", "--detach", $"--{label}", model.Labels[(service, label)] = label switch
                {
                    "accept-from" => List(s_clients),
                    "egress-to" => List(s_prefixes),
                    _ => Pick("audit", "enforce"),
                }, service];
        }
    }
}
