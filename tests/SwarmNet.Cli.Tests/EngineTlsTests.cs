using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;

namespace SwarmNet.Cli.Tests;

/// <summary>Engines behind TLS: who is believed, and who is let in.</summary>
[TestFixture]
internal sealed class EngineTlsTests
{
    private CannedEngine _engine = null!;
    private string _folder = "";

    [SetUp]
    public void Start()
    {
        _engine = new CannedEngine().On("GET /networks", """[{"Name":"n"}]""");
        _folder = Directory.CreateTempSubdirectory("swarm-cli-").FullName;
    }

    [TearDown]
    public void Stop()
    {
        _engine.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Test]
    public void An_engine_is_reached_with_the_certificates_of_the_environment()
    {
        using var front = new TlsFront(_engine.Path, _folder);
        var result = Run(front, new() { ["DOCKER_TLS_VERIFY"] = "1", ["DOCKER_CERT_PATH"] = _folder });
        Assert.That((result.Out, result.Error), Is.EqualTo(("n\n", "")));
    }

    [Test]
    public void An_engine_with_a_certificate_for_another_name_is_refused_unless_none_is_asked_for()
    {
        using var front = new TlsFront(_engine.Path, _folder, "elsewhere");
        var refused = Run(front, [], "--tlsverify");
        Assert.That((refused.ExitCode, refused.Out), Is.EqualTo((1, "")));
        Assert.That(refused.Error, Does.StartWith("error during connect: HEAD tcp://localhost:").And.Contains("RemoteCertificateNameMismatch"));
        Assert.That(Run(front, [], "--tls").Out, Is.EqualTo("n\n"));
    }

    [Test]
    public void An_engine_of_another_authority_is_refused()
    {
        using var front = new TlsFront(_engine.Path, _folder);
        var other = Directory.CreateDirectory(Path.Combine(_folder, "other")).FullName;
        using var unused = new TlsFront(_engine.Path, other);
        var result = Run(front, [], "--tlsverify", "--tlscacert", Path.Combine(other, "ca.pem"));
        Assert.That(result.Error, Does.Contain("errors in the certificate chain"));
    }

    [Test]
    public void Without_a_certificate_the_engine_lets_nobody_in()
    {
        using var front = new TlsFront(_engine.Path, _folder);
        File.Delete(Path.Combine(_folder, "cert.pem"));
        var result = Run(front, [], "--tlsverify");
        Assert.That((result.ExitCode, result.Out), Is.EqualTo((1, "")));
        Assert.That(_engine.Requests, Is.Empty);
    }

    [Test]
    public void Output_comes_after_the_end_of_input([Values] bool tls)
    {
        _engine.On("POST /exec/1/start", " was all", 101);
        using var front = new TlsFront(_engine.Path, _folder);
        Assert.That(EngineHost.TryParse(tls ? $"tcp://localhost:{front.Port}" : _engine.Path, EngineTls.InFolder(_folder, verify: true), out var host, out _), Is.True);
        using var engine = new EngineClient(host);

        using var connection = engine.Hijack("/exec/1/start", new JsonObject());
        connection.Input.Write("input"u8);
        connection.CloseWrite();

        using var reader = new StreamReader(connection.Output);
        Assert.That(reader.ReadToEnd(), Is.EqualTo("input was all"));
    }

    private Cli.Result Run(TlsFront front, Dictionary<string, string> environment, params string[] flags)
    {
        environment["DOCKER_CONFIG"] = _folder;
        return new Cli { Environment = environment }.Run(null, [.. flags, "-H", $"tcp://localhost:{front.Port}", "network", "ls", "--format", "{{.Name}}"]);
    }
}
