using System.Net;
using System.Net.Sockets;
using System.Text;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using HealthConfig = SwarmNet.Protocol.HealthConfig;

namespace SwarmNet.Engine.Tests.Containers;

/// <summary>A server on port 80 of a network namespace of the test's own.</summary>
[Category("Kernel")]
[CancelAfter(60_000)]
public sealed class NetworkProbeTests
{
    [TestCase("127.0.0.1", "http", "80/up?a=1", "HTTP/1.1 204 No Content\r\n\r\n", "0 GET http://localhost:80/up?a=1: status 204")]
    [TestCase("::1", "http", "80", "HTTP/1.0 302 Found\r\nLocation: /x\r\n\r\n", "0 GET http://localhost:80/: status 302")]
    [TestCase("127.0.0.1", "http", "80", "HTTP/1.1 503 No\r\n\r\n", "1 GET http://localhost:80/: status 503")]
    [TestCase("127.0.0.1", "http", "80", "SSH-2.0\r\n", "1 GET http://localhost:80/: no valid HTTP response")]
    [TestCase("127.0.0.1", "http", "80", "", "1 GET http://localhost:80/: no valid HTTP response")]
    [TestCase("127.0.0.1", "tcp", "80", "", "0 connect to localhost:80: accepted")]
    [TestCase("127.0.0.1", "tcp", "81", "", "1 connect to localhost:81: Connection refused")]
    public async Task It_answers_as_a_command_would(
        string address, string kind, string value, string response, string outcome, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        try
        {
            using var network = NetworkNamespace.Create(folder["net"]);
            using var listener = network.CreateSocket(IPAddress.Parse(address).AddressFamily, SocketType.Stream);
            listener.Bind(new IPEndPoint(IPAddress.Parse(address), 80));
            listener.Listen();
            var probe = NetworkProbe.Of(new Dictionary<string, string> { [$"swarmnet.health-{kind}"] = value })!;
            var running = probe.RunAsync(folder["net"], () => { }, cancellationToken);
            if (kind == "http")
            {
                using var client = await listener.AcceptAsync(cancellationToken);
                await client.ReceiveAsync(new byte[4096], cancellationToken);
                await client.SendAsync(Encoding.ASCII.GetBytes(response), cancellationToken);
            }

            var (exitCode, output) = await running;
            Assert.That($"{exitCode} {output}", Is.EqualTo(outcome));
        }
        finally
        {
            NetworkNamespace.Delete(folder["net"]);
        }
    }

    [Test]
    public void It_replaces_the_image_s_check_unless_the_service_turns_checks_off()
    {
        var probe = NetworkProbe.Of(new Dictionary<string, string> { ["swarmnet.health-tcp"] = "80" });
        var image = new ImageHealthcheck { Test = ["NONE"] };
        Assert.That(HealthSettings.Of(new HealthConfig { Retries = 7 }, image, probe: probe)!.Retries, Is.EqualTo(7));
        Assert.That(HealthSettings.Of(new HealthConfig { Test = { "NONE" } }, image, probe: probe), Is.Null);
    }
}
