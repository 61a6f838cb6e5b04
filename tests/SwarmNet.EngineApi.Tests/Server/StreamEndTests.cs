using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>A client gets all the output of a process that has ended, and then a clean end.</summary>
[TestFixture]
[CancelAfter(120_000)]
internal sealed class StreamEndTests
{
    private string _transport = "";
    private TestEngine _engine = null!;
    private Socket _reservation = null!;
    private X509Certificate2 _certificate = null!;

    [TearDown]
    public async Task StopAsync()
    {
        await _engine.DisposeAsync();
        _certificate.Dispose();
        _reservation.Dispose();
    }

    [TestCase("unix")]
    [TestCase("tcp")]
    [TestCase("tls")]
    public async Task A_client_that_is_still_sending_gets_no_reset(string transport, CancellationToken cancellationToken)
    {
        await StartAsync(transport);
        for (var round = 0; round < 20; round++)
        {
            var client = await ExecAsync(cancellationToken);
            await client.WriteAsync("hello\nexit\n"u8.ToArray(), cancellationToken);
            var sending = SendForEverAsync(client, cancellationToken);
            try
            {
                Assert.That(await RestAsync(client, cancellationToken), Is.EqualTo("HELLO\n"));
            }
            finally
            {
                await client.DisposeAsync();
                await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>With some of these sizes the process ends while the socket is full, and the rest waits in the daemon.</summary>
    [Test]
    [Category("Slow")]
    public async Task A_slow_client_gets_the_last_bytes(CancellationToken cancellationToken)
    {
        await StartAsync("unix");
        var sizes = Enumerable.Range(20, 40).Select(step => step * 8000).ToList();
        List<Stream> clients = [];
        try
        {
            foreach (var _ in sizes)
            {
                clients.Add(await ExecAsync(cancellationToken));
            }

            Assert.That(await Task.WhenAll(clients.Zip(sizes, ReadLateAsync)), Is.EqualTo(sizes));
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }

        async Task<int> ReadLateAsync(Stream client, int size)
        {
            var sending = client.WriteAsync(Encoding.ASCII.GetBytes(new string('x', size - 1) + "\nexit\n"), cancellationToken);

            // The pause is the subject: it outlasts the connection's timeouts of 5 s, which use the real clock.
            await Task.Delay(TimeSpan.FromSeconds(7), cancellationToken);
            var received = await RestAsync(client, cancellationToken);
            await sending;
            return received.Length;
        }
    }

    private static async Task SendForEverAsync(Stream client, CancellationToken cancellationToken)
    {
        var bytes = new byte[64 * 1024];
        while (true)
        {
            await Task.Yield();
            await client.WriteAsync(bytes, cancellationToken);
        }
    }

    private static async Task<string> RestAsync(Stream client, CancellationToken cancellationToken)
    {
        using var reader = new StreamReader(client, leaveOpen: true);
        return await reader.ReadToEndAsync(cancellationToken);
    }

    private async Task StartAsync(string transport)
    {
        _transport = transport;

        // A socket that is bound and does not listen keeps the port until the engine listens on it.
        _reservation = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _reservation.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        _certificate = new CertificateRequest("CN=engine", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var listener = new ApiListener(_reservation.LocalEndPoint!, transport == "tls" ? new() { ServerCertificate = _certificate } : null);
        var shell = new ContainerRecord
        {
            Id = new string('a', 64),
            Config = new ContainerConfig { Name = "shell", Spec = new ContainerSpec { Image = "busybox" } },
            State = ContainerState.Running,
        };
        _engine = await TestEngine.StartAsync(
            null, options => options with { Containers = new FakeContainers(shell), Listeners = [listener] });
    }

    private async Task<Stream> ExecAsync(CancellationToken cancellationToken)
    {
        var created = await _engine.SendAsync("POST", "/containers/shell/exec", """{"Cmd":["sh"],"Tty":true,"AttachStdin":true}""");
        var client = await ConnectAsync(cancellationToken);
        var request = $"POST /exec/{JsonNode.Parse(created.Body)!["Id"]}/start HTTP/1.1\r\nHost: d\r\nContent-Type: application/json\r\n"
            + "Content-Length: 12\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n{\"Tty\":true}";
        await client.WriteAsync(Encoding.ASCII.GetBytes(request), cancellationToken);
        var head = new byte[4096];
        Assert.That(Encoding.ASCII.GetString(head, 0, await client.ReadAsync(head, cancellationToken)), Does.StartWith("HTTP/1.1 101"));
        return client;
    }

    private async Task<Stream> ConnectAsync(CancellationToken cancellationToken)
    {
        var address = _transport == "unix" ? new UnixDomainSocketEndPoint(_engine.Socket) : _reservation.LocalEndPoint!;
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(address, cancellationToken);
        var plain = new NetworkStream(socket, ownsSocket: true);
        if (_transport != "tls")
        {
            return plain;
        }

        var tls = new SslStream(plain, leaveInnerStreamOpen: false, (_, presented, _, _) => _certificate.Equals(presented));
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "engine" }, cancellationToken);
        return tls;
    }
}
