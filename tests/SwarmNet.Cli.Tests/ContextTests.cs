using System.Formats.Tar;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace SwarmNet.Cli.Tests;

[TestFixture]
internal sealed class ContextTests
{
    private string _folder = "";

    [SetUp]
    public void CreateFolder() => _folder = Directory.CreateTempSubdirectory("swarm-cli-").FullName;

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    [Test]
    public void A_context_is_created_used_and_removed_and_other_settings_stay()
    {
        using var engine = new CannedEngine().On("GET /networks", """[{"Name":"remote"}]""");
        File.WriteAllText(Path.Combine(_folder, "config.json"), """{"psFormat":"x"}""");

        Assert.That(Run($"context create far --description away --docker host={engine.Host}").Out, Is.EqualTo("far\n"));
        Assert.That(
            File.ReadAllText(Path.Combine(Folder("meta", "far"u8), "meta.json")),
            Is.EqualTo($$"""{"Name":"far","Metadata":{"Description":"away"},"Endpoints":{"docker":{"Host":"{{engine.Host}}","""
                + "\"SkipTLSVerify\":false}}}"));
        Assert.That(Run("context use far").Error, Is.EqualTo("Current context is now \"far\"\n"));
        Assert.That(Run("network ls --format {{.Name}}").Out, Is.EqualTo("remote\n"));
        Assert.That(Run("context ls").Out, Does.Match(@"^NAME +DESCRIPTION +DOCKER ENDPOINT +ERROR\ndefault  .*\nfar \* +away +unix://"));
        Assert.That(Run("context rm far").Error, Does.Contain("is in use"));
        Assert.That(Run("context rm -f far").ExitCode, Is.Zero);
        Assert.That((Run("context show").Out, Run("context ls -q").Out), Is.EqualTo(("default\n", "default\n")));
        Assert.That(File.ReadAllText(Path.Combine(_folder, "config.json")), Does.Contain("psFormat"));
    }

    [Test]
    public void Certificates_are_private_survive_an_export_and_go_with_their_endpoint()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText($"{_folder}/c", certificate.ExportCertificatePem());
        File.WriteAllText($"{_folder}/k", key.ExportPkcs8PrivateKeyPem());

        Run($"context create safe --docker host=tcp://192.0.2.1:2376,ca={_folder}/c,cert={_folder}/c,key={_folder}/k");
        Run($"context export safe {_folder}/archive");
        Assert.That(Run($"context import copy {_folder}/archive").Error, Is.EqualTo("Successfully imported context \"copy\"\n"));

        var stored = Path.Combine(Folder("tls", "copy"u8), "docker", "key.pem");
        Assert.That(File.ReadAllText(stored), Is.EqualTo(key.ExportPkcs8PrivateKeyPem()));
        Assert.That(new[] { stored, $"{_folder}/archive" }.Select(File.GetUnixFileMode), Is.All.EqualTo(Linux.DurableFile.Secret));
        Assert.That(Run("context inspect copy -f {{.Name}}{{.TLSMaterial.docker}}").Out, Is.EqualTo("copy[ca.pem cert.pem key.pem]\n"));

        Run("context update copy --docker host=tcp://192.0.2.1:2375");
        Assert.That(new Client.ContextStore(_folder).HostOf("copy") is { Tls: null, Port: 2375 });
    }

    [TestCase("create default", "reserved")]
    [TestCase("create a/b", "is invalid")]
    [TestCase("create far --docker hots=x", "unrecognized config key: hots")]
    [TestCase("create far --docker host=ftp://x", "unsupported host")]
    [TestCase("create far --docker host=tcp://x,ca=/dev/null", "unable to create docker endpoint config")]
    [TestCase("create far --docker host=tcp://x,key=/dev/null", "together")]
    [TestCase("create far --from gone", "context not found")]
    [TestCase("use gone", "context not found")]
    [TestCase("import far /dev/null", "no metadata")]
    public void Bad_input_is_refused_and_stores_nothing(string command, string reason)
    {
        var result = Run($"context {command}");
        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.Contain(reason));
        Assert.That(Directory.GetFileSystemEntries(_folder), Is.Empty);
    }

    [TestCase("tls/../key.pem")]
    [TestCase("config.json")]
    public void An_archive_with_another_file_is_refused(string name)
    {
        using var archive = new MemoryStream();
        using (var tar = new TarWriter(archive, leaveOpen: true))
        {
            tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, "meta.json") { DataStream = new MemoryStream("{}"u8.ToArray()) });
            tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name));
        }

        Assert.That(Run("context import far -", archive.ToArray()).Error, Is.EqualTo($"{name}: unexpected context file\n"));
        Assert.That(Directory.GetFileSystemEntries(_folder), Is.Empty);
    }

    private string Folder(string kind, ReadOnlySpan<byte> name) =>
        Path.Combine(_folder, "contexts", kind, Convert.ToHexStringLower(SHA256.HashData(name)));

    private Cli.Result Run(string command, byte[]? input = null) =>
        new Cli { Environment = new Dictionary<string, string> { ["DOCKER_CONFIG"] = _folder }, Input = input ?? [] }
            .Run(null, command.Split(' '));
}
