using System.Diagnostics;
using System.Formats.Tar;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests.Streams;

/// <summary>A manager and a worker, the ways of clients to them, and the blows that cut those ways.</summary>
internal sealed class StreamLab : IAsyncDisposable
{
    public const string Image = "localhost/box";
    public const string Label = "stream-case";

    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(3);

    private readonly Dictionary<Transport, LinkProxy> _links = [];
    private readonly HashSet<string> _homes = [];
    private readonly string _engine;
    private NetworkNamespace? _managerNetwork;

    private StreamLab(LabHarness lab, string engine) => (Lab, _engine) = (lab, engine);

    /// <summary>So much that a process can end while a part waits in a daemon for a client that does not read.</summary>
    public static byte[] Payload { get; } =
        Encoding.ASCII.GetBytes(string.Concat(Enumerable.Range(0, 1000).Select(row => $"row {row} ".PadRight(447, 'x') + "\n")));

    public LabHarness Lab { get; }

    /// <summary>A folder that every container has at <c>/work</c>.</summary>
    public string Work => Path.Combine(Lab.Folder, "work");

    private string Certificates => Path.Combine(Lab.Folder, "admin");

    private string Ssh => Path.Combine(Lab.Folder, "ssh");

    /// <param name="purpose">A part of the lab's name.</param>
    /// <param name="engine">What runs containers.</param>
    public static async Task<StreamLab> StartAsync(string purpose, string engine)
    {
        var lab = await LabHarness.UpAsync(2, purpose, engine);
        var streams = new StreamLab(lab, engine);
        try
        {
            await lab.InitAsync(2);
            (await lab.SwarmAsync("node1", "tag", "busybox", Image)).Ok();
            (await lab.SwarmAsync("node2", "tag", "busybox", Image)).Ok();
            Directory.CreateDirectory(streams.Work);
            await File.WriteAllBytesAsync(Path.Combine(streams.Work, "payload"), Payload);
            return streams;
        }
        catch
        {
            await streams.DisposeAsync();
            throw;
        }
    }

    public static byte[] ArchiveOf(string name)
    {
        using var archive = new MemoryStream();
        using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            writer.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(Payload) });
        }

        return archive.ToArray();
    }

    public static string ServiceOn(string home) => $"{home}_box";

    /// <summary>Sets up what the route lacks, and returns the ID of a container at its end that has logged the payload.</summary>
    public async Task<string> PrepareAsync(Route route)
    {
        if (route.Transport != Transport.Unix && !_links.ContainsKey(route.Transport))
        {
            await (route.Transport == Transport.Tls ? OpenTlsAsync() : OpenSshAsync());
        }

        if (_homes.Add(route.Home))
        {
            await DeployAsync(route.Home);
        }

        var box = "";
        await LabHarness.UntilAsync(
            async () =>
            {
                box = (await Lab.SwarmAsync(route.Home, "ps", "-q", "-f", $"name=^{ServiceOn(route.Home)}\\.1\\.")).Text;
                return box.Length > 0 && (await Lab.SwarmAsync("node1", "logs", box)).Output.Length == Payload.Length
                    && (await Lab.SwarmAsync("node1", "service", "logs", "--raw", ServiceOn(route.Home))).Output.Length >= Payload.Length;
            },
            "the manager reaches the container");
        return box;
    }

    public ProcessStartInfo CommandOf(Route route, string client, IEnumerable<string> arguments)
    {
        string[] host = route.Transport switch
        {
            Transport.Tls => ["-H", $"tcp://127.0.0.1:{_links[Transport.Tls].Port}", "--tlsverify"],
            Transport.Ssh => ["-H", $"ssh://root@127.0.0.1:{_links[Transport.Ssh].Port}{Lab.Socket(route.Entry)}"],
            _ => ["-H", "unix://" + Lab.Socket(route.Entry)],
        };
        return new ProcessStartInfo(client == "swarm" ? LabHarness.Binary : client, [.. host, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = Path.Combine(Lab.Folder, "projects", route.Home),
            Environment =
            {
                ["DOCKER_CERT_PATH"] = Certificates,
                ["DOCKER_CONFIG"] = Ssh,
                ["PATH"] = $"{Ssh}/bin:{Environment.GetEnvironmentVariable("PATH")}",
            },
        };
    }

    /// <summary>A connection to the route's first daemon, over a unix socket or TLS.</summary>
    public async ValueTask<Stream> ConnectAsync(Route route)
    {
        if (route.Transport == Transport.Unix)
        {
            var local = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await local.ConnectAsync(new UnixDomainSocketEndPoint(Lab.Socket(route.Entry)));
            return new NetworkStream(local, ownsSocket: true);
        }

        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", _links[Transport.Tls].Port);
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile($"{Certificates}/ca.pem");
        var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            CertificateChainPolicy = trust,
            ClientCertificates = [X509Certificate2.CreateFromPemFile($"{Certificates}/cert.pem", $"{Certificates}/key.pem")],
        });
        return tls;
    }

    /// <summary>Returns when the hop works again.</summary>
    public async Task StrikeAsync(Route route, Cut cut)
    {
        switch (cut)
        {
            case (Hop.ClientLink, Blow.Reset):
                _links[route.Transport].Reset();
                break;
            case (Hop.ClientLink, Blow.Silence):
                await _links[route.Transport].SilenceAsync(s_silence);
                break;
            case (Hop.NodeLink, Blow.Reset):
                var killed = (await Lab.OnAsync("node1", "ss", "-K", "-H", "-t", "dst", "10.77.0.12", "sport", "=", ":2377")).Ok();
                Assert.That(killed.Lines, Is.Not.Empty, "this kernel cannot reset connections");
                break;
            case (Hop.NodeLink, Blow.Silence):
                await Lab.CutAsync("node2");
                await Task.Delay(s_silence);
                await Lab.MendAsync("node2");
                break;
            case (Hop.Manager or Hop.Worker, _):
                await StrikeDaemonAsync(cut.Hop == Hop.Manager ? "node1" : "node2", cut.Blow);
                break;
            case (Hop.Engine, _):
                await StrikeEngineAsync(route.Home, cut.Blow);
                break;
        }
    }

    /// <summary>Removes what the cases have made.</summary>
    public async Task SweepAsync(Route route)
    {
        CommandResult services = null!;
        await LabHarness.UntilAsync(
            async () => (services = await Lab.SwarmAsync("node1", "service", "ls", "--format", "{{.Name}}")).ExitCode == 0,
            "there is a leader");
        if (services.Lines.Except(_homes.Select(ServiceOn)).ToList() is [_, ..] left)
        {
            await Lab.SwarmAsync("node1", ["service", "rm", .. left]);
        }

        if (route.IsDirect && (await Lab.SwarmAsync(route.Home, "ps", "-aq", "-f", $"label={Label}")).Lines is [_, ..] containers)
        {
            await Lab.SwarmAsync(route.Home, ["rm", "-f", .. containers]);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _links.Values.ToList().ForEach(link => link.Dispose());
        _managerNetwork?.Dispose();
        await Lab.DisposeAsync();
    }

    private static async Task SignalAsync(int pid, string signal) => (await CommandResult.RunAsync("kill", [$"-{signal}", $"{pid}"])).Ok();

    private static async Task SilenceAsync(int pid)
    {
        await SignalAsync(pid, "STOP");
        await Task.Delay(s_silence);
        await SignalAsync(pid, "CONT");
    }

    private async Task StrikeDaemonAsync(string host, Blow blow)
    {
        if (blow == Blow.Silence)
        {
            await SilenceAsync(Lab.DaemonPid(host));
            return;
        }

        string[] how = blow == Blow.Reset ? ["--kill"] : [];
        (await CommandResult.RunAsync(LabHarness.Binary, ["lab", "stop", "--name", Lab.Name, .. how, host])).Ok();
        (await CommandResult.RunAsync(LabHarness.Binary, ["lab", "start", "--name", Lab.Name, host])).Ok();
    }

    private async Task StrikeEngineAsync(string host, Blow blow)
    {
        var folder = Path.Combine(Lab.Folder, host, "docker");
        var pid = int.Parse((await CommandResult.RunAsync("pgrep", ["-f", $"^[^ ]*dockerd --data-root {folder} "])).Ok().Text, null);
        if (blow == Blow.Silence)
        {
            await SilenceAsync(pid);
            return;
        }

        var command = (await File.ReadAllTextAsync($"/proc/{pid}/cmdline")).TrimEnd('\0').Split('\0');
        await SignalAsync(pid, blow == Blow.Reset ? "KILL" : "TERM");
        await LabHarness.UntilAsync(() => Task.FromResult(!Directory.Exists($"/proc/{pid}")), "the Docker Engine has ended");
        (await Lab.OnAsync(host, ["sh", "-c", $"setsid -f \"$@\" </dev/null >>{folder}.log 2>&1", "sh", .. command])).Ok();
        await LabHarness.UntilAsync(async () => (await Lab.SwarmAsync(host, "images")).ExitCode == 0, "the Docker Engine answers");
    }

    private async Task DeployAsync(string home)
    {
        var project = Directory.CreateDirectory(Path.Combine(Lab.Folder, "projects", home)).FullName;
        await File.WriteAllTextAsync(Path.Combine(project, "compose.yaml"), $$$"""
            services:
              box:
                image: {{{Image}}}
                command: [sh, -c, "cat /work/payload; exec sleep 1d"]
                stop_signal: SIGKILL
                volumes: ["{{{Work}}}:/work"]
                deploy: {update_config: {monitor: 1s}, restart_policy: {delay: 0s}, placement: {constraints: [node.hostname=={{{home}}}]}}
            """);
        string[] deploy = _engine == "own" ? ["up", "-d"]
            : ["stack", "deploy", "-d", "--resolve-image", "never", "-c", "compose.yaml", home];
        string[] client =
            ["-C", project, "DOCKER_HOST=unix:///run/no-docker.sock", LabHarness.Binary, "-H", "unix://" + Lab.Socket("node1")];
        (await CommandResult.RunAsync("env", [.. client, .. deploy])).Ok();
        if (_engine == "own")
        {
            string[] import =
                [LabHarness.Binary, "-H", "unix://" + Lab.Socket("node1"), "volume", "import", "--node", home, $"stored-{home}"];
            (await CommandResult.RunAsync("sh", ["-c", "exec \"$@\" <\"$0\"", await LabHarness.ImageAsync(), .. import])).Ok();
        }
    }

    private async Task OpenTlsAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(Lab.Folder, "node1/etc/daemon.json"), """{"access-addr": ":2376"}""");
        await StrikeDaemonAsync("node1", Blow.Restart);
        await Lab.LeaderAsync("node1");
        (await Lab.SwarmAsync("node1", "access", "create", "admin", "--role", "admin", "--cert-dir", Certificates)).Ok();
        AddLink(Transport.Tls, 2376);
    }

    private async Task OpenSshAsync()
    {
        (await CommandResult.RunAsync($"{LabHarness.Repository}/scripts/install-packages.sh", ["openssh-client"], 900)).Ok();
        (await CommandResult.RunAsync($"{LabHarness.Repository}/scripts/unpack-packages.sh", ["client-sshd", "openssh-server"], 900)).Ok();
        (await Lab.OnAsync(
            "node1", $"{LabHarness.Repository}/tests/SwarmNet.Cluster.Tests/Streams/sshd.sh", Ssh,
            $"{LabHarness.Repository}/artifacts/unpacked/client-sshd", LabHarness.Binary)).Ok();
        AddLink(Transport.Ssh, 2222);
    }

    private void AddLink(Transport transport, int port)
    {
        var network = _managerNetwork ??= Lab.NetworkOf("node1");
        _links[transport] = new LinkProxy(
            () => network.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, default)), port);
    }
}
