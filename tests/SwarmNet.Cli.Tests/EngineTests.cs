using System.Text;
using SwarmNet.Cli.Client;

namespace SwarmNet.Cli.Tests;

[TestFixture]
internal sealed class EngineTests
{
    [TestCase("unix:///run/x.sock", "unix", "/run/x.sock", 0)]
    [TestCase("/run/x.sock", "unix", "/run/x.sock", 0)]
    [TestCase("unix://", "unix", "/run/swarmnet/swarm.sock", 0)]
    [TestCase("tcp://10.0.0.1:2376", "tcp", "10.0.0.1", 2376)]
    [TestCase("tcp://host", "tcp", "host", 2375)]
    [TestCase("tcp://[::1]:99/", "tcp", "::1", 99)]
    public void Hosts_are_read(string text, string scheme, string address, int port)
    {
        Assert.That(EngineHost.TryParse(text, null, out var host, out _), Is.True);
        Assert.That(host, Is.EqualTo(new EngineHost(scheme, address, port)));
    }

    [TestCase("ssh://host", "-o ConnectTimeout=30 -T -- host ", "' sh system dial-stdio")]
    [TestCase("ssh://me@[::1]:2222/run/a.sock", "-l me -p 2222 -o ConnectTimeout=30 -T -- ::1 ",
        " --host=unix:///run/a.sock system dial-stdio")]
    public void An_ssh_host_becomes_arguments_of_ssh(string host, string start, string end) =>
        Assert.That(string.Join(' ', SshStream.Arguments(new Uri(host))), Does.StartWith(start).And.EndWith(end));

    [Test]
    public void Dial_stdio_carries_a_request_and_its_answer()
    {
        using var engine = new CannedEngine().On("GET /info", "answered");
        var cli = new Cli
        {
            Input = "GET /v1.41/info HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray(),
            Environment = new Dictionary<string, string> { ["DOCKER_HOST"] = engine.Host },
        };
        Assert.That(cli.Run(engine, "system", "dial-stdio").Out, Does.StartWith("HTTP/1.1 200").And.Contain("answered"));
    }

    [TestCase("frob")]
    [TestCase("ssh://me:secret@host")]
    [TestCase("ssh://host/a;b")]
    [TestCase("tcp://host:0")]
    [TestCase("tcp://host:99999")]
    public void Other_hosts_are_refused_with_a_sentence(string text)
    {
        Assert.That(EngineHost.TryParse(text, null, out _, out var error), Is.False);
        Assert.That(error, Is.Not.Empty);
    }

    [TestCase(0)]
    [TestCase(1)]
    [TestCase(7)]
    [TestCase(100_000)]
    public void Bodies_arrive_whole_and_the_connection_is_used_again(int chunkBytes)
    {
        var text = string.Concat(Enumerable.Range(0, 5000).Select(i => $"{i},"));
        using var engine = new CannedEngine { ChunkBytes = chunkBytes }.On("GET /a", $"\"{text}\"").On("GET /b", "1");
        using var client = Client(engine);

        Assert.That(client.Get("/a").Text(), Is.EqualTo(text));
        Assert.That(client.Get("/b").Number(), Is.EqualTo(1));
        Assert.That(client.Get("/a").Text(), Is.EqualTo(text));
    }

    [TestCase("1.41", "1.41")]
    [TestCase("1.99", EngineClient.NewestApiVersion)]
    public void The_older_of_both_API_versions_is_spoken(string engines, string spoken)
    {
        using var engine = new CannedEngine(engines).On("GET /x", "{}");
        using var client = Client(engine);
        client.Get("/x");

        Assert.That(engine.Requests.Select(request => $"{request.Method} {request.RawPath}"), Is.EqualTo(new[] { "HEAD /_ping", $"GET /v{spoken}/x" }));
    }

    [Test]
    public void Services_are_asked_for_in_the_version_that_has_swap_limits()
    {
        using var engine = new CannedEngine("1.99").On("GET /services", "[]");
        using var client = Client(engine);
        client.Get("/services");

        Assert.That(engine.Requests.Select(request => request.RawPath), Does.Contain("/v1.52/services"));
    }

    [Test]
    public void A_refusal_carries_the_engines_message_and_leaves_the_connection_usable()
    {
        using var engine = new CannedEngine().On("GET /x", """{"message":"no such thing"}""", 404).On("GET /y", "2");
        using var client = Client(engine);

        Assert.That(() => client.Get("/x"), Throws.TypeOf<EngineException>().With.Message.EqualTo("no such thing").And.Property("Status").EqualTo(404));
        Assert.That(client.Get("/y").Number(), Is.EqualTo(2));
    }

    [Test]
    public void A_stream_is_sent_in_chunks()
    {
        using var engine = new CannedEngine().On("POST /images/load", "{}");
        using var client = Client(engine);
        var sent = new string('x', 100_000);
        var answer = client.Post("/images/load", new PipeLike(Encoding.ASCII.GetBytes(sent)), "application/x-tar");

        Assert.That(answer.Raw(), Is.EqualTo("{}"));

        Assert.That(engine.Requests[^1].Body, Is.EqualTo(sent));
        Assert.That(engine.Requests[^1].Headers, Does.ContainKey("Transfer-Encoding").And.Not.ContainKey("Content-Length"));
        Assert.That(engine.Requests[^1].Headers["Content-Type"], Is.EqualTo("application/x-tar"));
    }

    [Test]
    public void What_is_no_HTTP_server_is_named_as_such()
    {
        var folder = Directory.CreateTempSubdirectory("swarm-cli-");
        try
        {
            var path = Path.Combine(folder.FullName, "x.sock");
            using var listener = new System.Net.Sockets.Socket(
                System.Net.Sockets.AddressFamily.Unix, System.Net.Sockets.SocketType.Stream, System.Net.Sockets.ProtocolType.Unspecified);
            listener.Bind(new System.Net.Sockets.UnixDomainSocketEndPoint(path));
            listener.Listen();
            var server = new Thread(() =>
            {
                using var connection = listener.Accept();
                connection.Receive(new byte[100]);
                connection.Send("SSH-2.0-OpenSSH\r\n\r\n"u8);
            });
            server.Start();
            using var client = new EngineClient(new EngineHost("unix", path, 0), "1.41");

            Assert.That(() => client.Get("/x"), Throws.TypeOf<EngineUnreachableException>().With.Message.Contains("SSH-2.0-OpenSSH"));
            server.Join();
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static EngineClient Client(CannedEngine engine) => new(new EngineHost("unix", engine.Path, 0));

    /// <summary>Of unknown length, as standard input is.</summary>
    private sealed class PipeLike(byte[] content) : MemoryStream(content)
    {
        public override bool CanSeek => false;
    }
}
