using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests.Extensions.Policy;

/// <summary>The running tasks of services on the network "back", with listeners in each, and the machine outside.</summary>
internal sealed class PolicyScene : IDisposable
{
    public const string Outside = "10.77.0.1";

    // The client that is the machine outside.
    private const string Lan = "the LAN";

    private static readonly string[] s_nodes = ["node1", "node2"];
    private static readonly int[] s_ports = [80, 81];

    private readonly List<IDisposable> _owned = [];
    private readonly List<Probe> _probes = [];

    public List<string> TaskIds { get; } = [];

    public static async Task<string[]> TaskIdsAsync(LabHarness lab, string[] names) =>
        (await lab.SwarmAsync("node1", ["service", "ps", "-q", "--no-trunc", "--filter", "desired-state=running", .. names])).Ok().Lines;

    public static async Task<PolicyScene> OpenAsync(LabHarness lab, string[] names)
    {
        var scene = new PolicyScene();
        scene.TaskIds.AddRange(await TaskIdsAsync(lab, names));
        var services = JsonNode.Parse((await lab.SwarmAsync("node1", ["service", "inspect", .. names])).Ok().Text)!.AsArray();
        var tasks = JsonNode.Parse((await lab.SwarmAsync("node1", ["inspect", .. scene.TaskIds])).Ok().Text)!.AsArray().Select(task =>
        {
            var service = services.Single(one => $"{one!["ID"]}" == $"{task!["ServiceID"]}")!;
            var attachments = task!["NetworksAttachments"]!.AsArray();
            var back = attachments.Single(one => $"{one!["Network"]!["Spec"]!["Name"]}" == "back")!["Network"]!["ID"];
            return (
                Service: $"{service["Spec"]!["Name"]}",
                Namespace: scene.Listen(OpenTask(lab, $"{task["ID"]}")),
                Back: attachments.Where(one => $"{one!["Network"]!["ID"]}" == $"{back}").SelectMany(one => one!["Addresses"]!.AsArray())
                    .Concat(service["Endpoint"]!["VirtualIPs"]!.AsArray().Where(vip => $"{vip!["NetworkID"]}" == $"{back}")
                        .Select(vip => vip!["Addr"])),
                Ingress: attachments.Where(one => $"{one!["Network"]!["ID"]}" != $"{back}").Select(one => one!["Addresses"]![0]));
        }).ToList();
        var outside = scene.Listen(OpenOutside(lab));
        (await lab.OnAsync("outside", "ip", "route", "replace", "172.16.0.0/12", "via", "10.77.0.11")).Ok();
        scene._probes.AddRange(
            tasks.Select(task => new Probe(Lan, outside, task.Service, new(OwnAddress(task.Namespace, "172.").Address, 80))));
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

    public static NetworkNamespace OpenOutside(LabHarness lab) => NetworkNamespace.Open(Path.Combine(lab.Folder, "switch.netns"));

    public static NetworkNamespace OpenTask(LabHarness lab, string taskId) => NetworkNamespace.Open(
        s_nodes.Select(node => $"/proc/{lab.DaemonPid(node)}/root{lab.Folder}/{node}/run/netns/task-{taskId}").Single(File.Exists));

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

    private static Netlink.Route.AddressEntry OwnAddress(NetworkNamespace ns, string start)
    {
        using var links = Netlink.Route.Rtnetlink.Open(ns);
        return links.GetAddresses().First(entry => entry.Address.ToString().StartsWith(start, StringComparison.Ordinal));
    }

    private static void Route(NetworkNamespace ns, IPAddress address)
    {
        using var links = Netlink.Route.Rtnetlink.Open(ns);
        var own = OwnAddress(ns, "10.0.0.");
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

    /// <summary>A connection to try; a null server is the machine outside.</summary>
    public sealed record Probe(string Client, NetworkNamespace From, string? Server, IPEndPoint To)
    {
        public bool IsAllowed(PolicyModel model) => Client != Lan && (
            Server is null ? model.Leaves(Client, To.Port, Outside, "10.77.0.0/24")
            : !IsOnIngress && model.Accepts(Client, Server, To.Port));

        // No probed port is published, so none is open there.
        private bool IsOnIngress => $"{To}".StartsWith("10.0.0.", StringComparison.Ordinal);

        public override string ToString() => $"{Client} to {Server} at {To}";
    }
}
