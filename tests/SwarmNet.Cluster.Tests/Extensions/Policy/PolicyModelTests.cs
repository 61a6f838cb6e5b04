using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using SwarmNet.Linux;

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
    private const string Outside = "10.77.0.1";

    private static readonly string[] s_services = ["x_a", "x_b", "y_c"], s_nodes = ["node1", "node2"];
    private static readonly string[] s_clients = ["x_a", "x_b", "y_c", "a", "stack:x", "stack:y", "*"];
    private static readonly string[] s_prefixes = [Outside, "10.77.0.0/24", "192.0.2.0/24"];
    private static readonly int[] s_ports = [80, 81];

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

            using var scene = await Scene.OpenAsync(lab);
            var held = await scene.ConnectAsync(model);
            var change = Change();
            TestContext.Out.WriteLine($"round {round}: {string.Join(' ', change)}");
            await RunAsync(change);

            // Idle connections must end too, and no other one.
            var revoked = held.ToLookup(connection => !connection.Probe.IsAllowed(model), connection => connection.Socket);
            await LabHarness.UntilAsync(() => Task.FromResult(revoked[true].All(HasEnded)), "the revoked connections have ended");
            await scene.ConnectAsync(model);
            Assert.That(revoked[false].Where(HasEnded).Select(socket => socket.RemoteEndPoint), Is.Empty, "allowed connections that have ended");
            Assert.That(await Scene.TaskIdsAsync(lab), Is.EquivalentTo(scene.TaskIds), "a policy change restarts no task");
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

    /// <summary>A connection to try; a null server is the machine outside.</summary>
    private sealed record Probe(string Client, NetworkNamespace From, string? Server, IPEndPoint To)
    {
        public bool IsAllowed(PolicyModel model) =>
            Server is null ? model.Leaves(Client, To.Port, s_prefixes[..2]) : model.Accepts(Client, Server, To.Port);

        public override string ToString() => $"{Client} to {Server} at {To}";
    }

    /// <summary>The running tasks, with listeners in each.</summary>
    private sealed class Scene : IDisposable
    {
        private readonly List<IDisposable> _owned = [];
        private readonly List<Probe> _probes = [];

        public List<string> TaskIds { get; } = [];

        public static async Task<string[]> TaskIdsAsync(LabHarness lab) =>
            (await lab.SwarmAsync("node1", ["service", "ps", "-q", "--no-trunc", "--filter", "desired-state=running", .. s_services])).Ok().Lines;

        public static async Task<Scene> OpenAsync(LabHarness lab)
        {
            var scene = new Scene();
            scene.TaskIds.AddRange(await TaskIdsAsync(lab));
            var services = JsonNode.Parse((await lab.SwarmAsync("node1", ["service", "inspect", .. s_services])).Ok().Text)!.AsArray();
            var tasks = JsonNode.Parse((await lab.SwarmAsync("node1", ["inspect", .. scene.TaskIds])).Ok().Text)!.AsArray().Select(task =>
            {
                var service = services.Single(one => $"{one!["ID"]}" == $"{task!["ServiceID"]}")!;
                var attachments = task!["NetworksAttachments"]!.AsArray();
                var back = attachments.Single(one => $"{one!["Network"]!["Spec"]!["Name"]}" == "back")!["Network"]!["ID"];
                var path = s_nodes.Select(node => $"/proc/{lab.DaemonPid(node)}/root{lab.Folder}/{node}/run/netns/task-{task["ID"]}").Single(File.Exists);
                return (
                    Service: $"{service["Spec"]!["Name"]}",
                    Namespace: scene.Listen(NetworkNamespace.Open(path)),
                    Back: attachments.Where(one => $"{one!["Network"]!["ID"]}" == $"{back}").SelectMany(one => one!["Addresses"]!.AsArray())
                        .Concat(service["Endpoint"]!["VirtualIPs"]!.AsArray().Where(vip => $"{vip!["NetworkID"]}" == $"{back}").Select(vip => vip!["Addr"])),
                    Ingress: attachments.Where(one => $"{one!["Network"]!["ID"]}" != $"{back}").Select(one => one!["Addresses"]![0]));
            }).ToList();
            scene.Listen(NetworkNamespace.Open(Path.Combine(lab.Folder, "switch.netns")));
            foreach (var (client, port) in tasks.SelectMany(task => s_ports.Select(port => (task, port))))
            {
                scene._probes.Add(new(client.Service, client.Namespace, null, new(IPAddress.Parse(Outside), port)));
                foreach (var server in tasks.Where(task => task.Namespace != client.Namespace))
                {
                    // A task has no route to the ingress address of a service that it reaches otherwise.
                    var ingress = server.Ingress.Select(AddressOf).ToList();
                    ingress.ForEach(address => Route(client.Namespace, address));
                    scene._probes.AddRange(server.Back.Select(AddressOf).Concat(ingress)
                        .Select(address => new Probe(client.Service, client.Namespace, server.Service, new(address, port))));
                }
            }

            return scene;

            static IPAddress AddressOf(JsonNode? cidr) => IPAddress.Parse($"{cidr}".Split('/')[0]);
        }

        /// <summary>Waits until exactly the allowed probes connect, and returns their connections.</summary>
        public async Task<List<(Probe Probe, Socket Socket)>> ConnectAsync(PolicyModel model)
        {
            for (var deadline = Environment.TickCount64 + 30_000; ;)
            {
                using var end = new CancellationTokenSource(TimeSpan.FromSeconds(5));
                var attempts = _probes.ConvertAll(probe => TryAsync(probe, end.Token));
                await Task.WhenAll(attempts.Where((_, index) => _probes[index].IsAllowed(model)));
                end.CancelAfter(300);
                var results = _probes.Zip(await Task.WhenAll(attempts)).ToList();
                var wrong = results.Where(result => result.First.IsAllowed(model) != result.Second is not null).ToList();
                if (wrong.Count == 0)
                {
                    return [.. results.Where(result => result.Second is not null).Select(result => (result.First, result.Second!))];
                }

                Assert.That(Environment.TickCount64, Is.LessThan(deadline), string.Join('\n', wrong.Select(
                    result => $"{result.First}: {(result.Second is null ? "denied" : "allowed")}, against the model")));
            }
        }

        public void Dispose() => _owned.ForEach(owned => owned.Dispose());

        private static void Route(NetworkNamespace ns, IPAddress address)
        {
            using var links = Netlink.Route.Rtnetlink.Open(ns);
            var own = links.GetAddresses().First(entry => entry.Address.ToString().StartsWith("10.0.0.", StringComparison.Ordinal));
            links.Execute(new Netlink.Route.RtnetlinkBatch().ReplaceRoute(new() { Destination = new(address, 32), Link = own.Link }));
        }

        private NetworkNamespace Listen(NetworkNamespace ns)
        {
            _owned.Add(ns);
            foreach (var port in s_ports)
            {
                // Nothing accepts: the kernel completes the handshakes.
                var listener = ns.CreateSocket(AddressFamily.InterNetworkV6, SocketType.Stream);
                _owned.Add(listener);
                listener.DualMode = true;
                listener.Bind(new IPEndPoint(IPAddress.IPv6Any, port));
                listener.Listen(4096);
            }

            return ns;
        }

        private async Task<Socket?> TryAsync(Probe probe, CancellationToken end)
        {
            var socket = probe.From.CreateSocket(probe.To.AddressFamily, SocketType.Stream);
            _owned.Add(socket);
            try
            {
                await socket.ConnectAsync(probe.To, end);
                return socket;
            }
            catch (Exception e) when (e is OperationCanceledException or SocketException)
            {
                socket.Dispose();
                return null;
            }
        }
    }
}
