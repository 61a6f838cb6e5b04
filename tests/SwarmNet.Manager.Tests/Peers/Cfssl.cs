using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using SwarmNet.Ca;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Peers;

/// <summary>A real <c>cfssl serve</c> with a root of its own, on a loopback address.</summary>
internal sealed class Cfssl : IDisposable
{
    private const string Profiles = """
        {"signing": {
          "default": {"expiry": "48h", "usages": ["digital signature", "key encipherment", "server auth", "client auth"]},
          "profiles": {
            "cross": {"expiry": "8760h", "usages": ["cert sign", "crl sign"], "ca_constraint": {"is_ca": true}},
            "server": {"expiry": "48h", "usages": ["digital signature", "server auth"]}}}}
        """;

    private static int s_servers;

    private readonly TempFolder _folder = new();
    private readonly IPAddress _address = IPAddress.Parse($"127.{200 + (Environment.ProcessId % 50)}.{Environment.ProcessId / 50 % 256}.{Interlocked.Increment(ref s_servers)}");
    private Process? _process;

    public (ByteString Certificate, ByteString Key) Root { get; } = TestRoots.Make();

    /// <param name="clients">Roots of which a client needs a certificate, beside the server's own; null lets anybody in.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task StartAsync(ByteString? clients, CancellationToken cancellationToken)
    {
        using var ca = RootCa.Load(Root.Certificate.Span, Root.Key.Span);
        using var own = ca.IssueForServer([$"{_address}"], DateTimeOffset.UtcNow);
        using var key = own.GetECDsaPrivateKey()!;
        string[] mutual = clients is null ? [] : ["-mutual-tls-ca", Write("clients.pem", clients.ToStringUtf8() + Root.Certificate.ToStringUtf8())];
        _process = Process.Start("cfssl", [
            "serve", "-loglevel", "5", "-address", $"{_address}", "-port", "8888", "-config", Write("config.json", Profiles),
            "-ca", Write("ca.pem", Root.Certificate.ToStringUtf8()), "-ca-key", Write("ca.key", Root.Key.ToStringUtf8()),
            "-tls-cert", Write("tls.pem", own.ExportCertificatePem()), "-tls-key", Write("tls.key", key.ExportPkcs8PrivateKeyPem()), .. mutual]);
        while (true)
        {
            try
            {
                using var probe = new TcpClient();
                await probe.ConnectAsync(_address, 8888, cancellationToken);
                return;
            }
            catch (SocketException) when (!_process.HasExited)
            {
                await Task.Delay(20, cancellationToken);
            }
        }
    }

    public ExternalCA Server(string profile = "", string crossProfile = "cross", int port = 8888) => new()
    {
        Url = $"https://{_address}:{port}/api/v1/cfssl/sign",
        CaCert = Root.Certificate,
        Options = { [CfsslClient.Profile] = profile, [CfsslClient.CrossProfile] = crossProfile },
    };

    public void Dispose()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _folder.Dispose();
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder.Path, name);
        File.WriteAllText(path, text);
        return path;
    }
}
