using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cluster.Tests;

/// <summary>Somebody on the hosts' network who belongs to no swarm and has no certificate.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class StrangerTests
{
    private const string Create = """{"Name":"mine","TaskTemplate":{"ContainerSpec":{"Image":"busybox:latest","Mounts":[{"Type":"bind","Source":"/","Target":"/host"}]}}}""";

    [Test]
    public async Task A_stranger_with_curl_learns_no_token_and_creates_no_service()
    {
        await using var lab = await LabHarness.SwarmAsync(3, "curl", managers: 2);
        foreach (var manager in new[] { "10.77.0.11", "10.77.0.12" })
        {
            foreach (var api in new[] { "swarmnet.api", "%73warmnet.api", "%2573warmnet.api", "%252573warmnet.api", "x/%252e%252e/swarmnet.api" })
            {
                var url = $"https://{manager}:2377/{api}/v1.47/";
                var read = await lab.OnAsync("outside", "curl", "-sSk", "--path-as-is", "--http2", "-m", "10", url + "swarm");
                Assert.That(read.Ok().Output, Is.Empty, url);
                await lab.OnAsync("outside", "curl", "-sSk", "--path-as-is", "--http2", "-m", "10", "-H", "Content-Type: application/json", "-d", Create, url + "services/create");
            }
        }

        Assert.That((await lab.SwarmAsync("node1", "service", "ls", "-q")).Ok().Text, Is.Empty);
    }

    [Test]
    [Category("Long")]
    public async Task A_stranger_who_never_ends_its_requests_holds_nobody_up()
    {
        await using var lab = await LabHarness.UpAsync(3, "flood");
        await lab.InitAsync(2, managers: 2);
        var token = (await lab.SwarmAsync("node1", "join-token", "-q", "worker")).Ok().Text;
        using var network = NetworkNamespace.Open(Path.Combine(lab.Folder, "switch.netns"));
        using var stop = new CancellationTokenSource();
        using var attacker = new HttpMessageInvoker(new SocketsHttpHandler
        {
            EnableMultipleHttp2Connections = true,
            SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true },
            ConnectCallback = async (context, cancellationToken) =>
            {
                var socket = new Socket(new SafeSocketHandle(network.OpenSocket(AF_INET, SOCK_STREAM, 0).Release(), ownsHandle: true));
                await socket.ConnectAsync(IPEndPoint.Parse($"{context.DnsEndPoint.Host}:{context.DnsEndPoint.Port}"), cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            },
        });
        var bodies = Enumerable.Range(0, 1100).Select(_ => new EndlessContent("application/grpc")).ToList();
        var requests = bodies.ConvertAll(body => SendAsync(attacker, "https://10.77.0.12:2377", body, stop.Token));
        await Task.WhenAll(bodies.Zip(requests, (body, request) => Task.WhenAny(body.Begun, request))).WaitAsync(TimeSpan.FromSeconds(30));

        // All of it goes through the manager that is attacked, to the one that leads.
        await lab.JoinAsync("node3", token, "10.77.0.12:2377", "worker");
        await lab.ImportAsync("node3");
        await lab.ServeAsync("node2", "web", "2/2", "--replicas", "2", "--constraint", "node.role==worker", "busybox", "sleep", "1d");
        await stop.CancelAsync();
        await Task.WhenAll(requests);
    }

    private static async Task SendAsync(HttpMessageInvoker attacker, string manager, HttpContent body, CancellationToken stop)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, manager + "/docker.swarmkit.v1.NodeCA/IssueNodeCertificate")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = body,
        };
        try
        {
            using var response = await attacker.SendAsync(request, stop);
        }
        catch (Exception ended) when (ended is HttpRequestException or OperationCanceledException)
        {
            // By the manager, or by the test.
        }
    }
}
