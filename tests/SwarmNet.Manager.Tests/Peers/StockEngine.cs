using System.Diagnostics;

namespace SwarmNet.Manager.Peers;

/// <summary>A stock dockerd in namespaces of its own (Debian packages docker.io and docker-cli, busybox-static, iproute2, curl).</summary>
internal sealed class StockEngine : IAsyncDisposable
{
    private static int s_started;
    private static int s_others;

    // Short enough for a link's name, and different in every test process.
    private readonly string _name = $"s{(char)('a' + (Interlocked.Increment(ref s_started) % 26))}{Environment.ProcessId % 1_000_000}";
    private readonly string _folder;
    private string _outer = "";
    private string _command = "dockerd";

    private StockEngine(string innerAddress)
    {
        InnerAddress = innerAddress;
        _folder = Path.Combine(Path.GetTempPath(), _name);
    }

    /// <summary>Why there can be none on this machine; null = there can.</summary>
    public static string? Obstacle => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(folder => File.Exists(Path.Combine(folder, "dockerd")))
        ? null : "dockerd is missing (Debian package docker.io)";

    /// <summary>The engine's hostname.</summary>
    public string Name => _name;

    /// <summary>Has its host's <c>/run</c> as <c>run</c>, and <c>/var/lib/docker</c> as <c>data</c>.</summary>
    public string Folder => _folder;

    /// <summary>The address on our side; only of an engine that is joined to the test's own namespace.</summary>
    public string OuterAddress => $"{InnerAddress[..InnerAddress.LastIndexOf('.')]}.254";

    /// <summary>The engine's address.</summary>
    public string InnerAddress { get; }

    /// <summary>An engine on a link to the namespace of the test.</summary>
    public static Task<StockEngine> StartAsync(CancellationToken cancellationToken)
    {
        var engine = new StockEngine($"10.213.{1 + (Environment.ProcessId % 250)}.1");
        return engine.UpAsync(engine.OuterAddress, cancellationToken);
    }

    /// <summary>A host like that of a Docker Engine, where another daemon serves <c>/run/docker.sock</c>.</summary>
    public static Task<StockEngine> StartOtherAsync(string command, CancellationToken cancellationToken)
    {
        var subnet = 1 + ((Environment.ProcessId + Interlocked.Increment(ref s_others)) % 250);
        var engine = new StockEngine($"10.214.{subnet}.1") { _command = command };
        return engine.UpAsync(engine.OuterAddress, cancellationToken);
    }

    /// <summary>Runs a shell script on the engine's host; its output.</summary>
    public async Task<string> OnHostAsync(string script, CancellationToken cancellationToken)
    {
        var pid = (await File.ReadAllTextAsync(Path.Combine(_folder, "init.pid"), cancellationToken)).Trim();
        string[] shell = ["env", "-u", "DOCKER_HOST", "HOME=/run/home", "timeout", "180", "bash", "-c", "exec 2>&1\n" + script];
        return (await RunAsync("nsenter", ["-t", pid, "-m", "-u", "-i", "-n", "-p", .. shell], cancellationToken)).Output;
    }

    /// <summary>An engine on a bridge of another namespace.</summary>
    public static Task<StockEngine> StartAsync(string switchNamespace, string bridge, string address, CancellationToken cancellationToken) =>
        new StockEngine(address).UpAsync($"{switchNamespace}:{bridge}", cancellationToken);

    /// <summary>An engine on a bridge of another namespace that this command line starts. Its arguments have no spaces.</summary>
    public static Task<StockEngine> StartAsync(
        string switchNamespace, string bridge, string address, string command, CancellationToken cancellationToken) =>
        new StockEngine(address) { _command = command }.UpAsync($"{switchNamespace}:{bridge}", cancellationToken);

    /// <summary>Runs the docker client against it; its output, standard error included.</summary>
    public async Task<(int ExitCode, string Output)> DockerAsync(CancellationToken cancellationToken, params string[] arguments)
        => await RunAsync("docker", ["-H", $"unix://{_folder}/run/docker.sock", .. arguments], cancellationToken);

    /// <summary>Runs a command in the network namespace from which the engine's routing mesh reaches tasks; its output.</summary>
    public async Task<string> InIngressSandboxAsync(CancellationToken cancellationToken, params string[] command)
    {
        var pid = (await File.ReadAllTextAsync(Path.Combine(_folder, "dockerd.pid"), cancellationToken)).Trim();
        return (await RunAsync("nsenter", [$"--net=/proc/{pid}/root/run/docker/netns/ingress_sbox", .. command], cancellationToken)).Output;
    }

    /// <summary>As when its host loses power.</summary>
    public Task CrashAsync(CancellationToken cancellationToken) => ScriptAsync("crash", cancellationToken);

    public Task BootAsync(CancellationToken cancellationToken) => ScriptAsync("boot", cancellationToken, _outer, InnerAddress);

    public async ValueTask DisposeAsync() => await ScriptAsync("down", CancellationToken.None);

    private async Task<StockEngine> UpAsync(string outer, CancellationToken cancellationToken)
    {
        try
        {
            await ScriptAsync("up", cancellationToken, _outer = outer, InnerAddress);
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    private async Task ScriptAsync(string command, CancellationToken cancellationToken, params string[] arguments)
    {
        var script = Path.Combine(TestContext.CurrentContext.TestDirectory, "stock-engine.sh");

        // What the script starts inherits its output: into a file, or reading it would wait for the engine's end.
        var log = Path.Combine(Path.GetTempPath(), $"{_name}.log");
        var (exitCode, _) = await RunAsync(
            "env", [$"ENGINE_COMMAND={_command}", "bash", "-c", "exec bash \"$@\" >\"$0\" 2>&1", log, script, command, _folder, _name,
                .. arguments],
            cancellationToken);
        var output = File.Exists(log) ? await File.ReadAllTextAsync(log, cancellationToken) : "";
        File.Delete(log);
        Assert.That(exitCode, Is.Zero, output);
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(string program, string[] arguments, CancellationToken cancellationToken)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var output = process.StandardOutput.ReadToEndAsync(cancellationToken);
        var errors = process.StandardError.ReadToEndAsync(cancellationToken);
        await process.WaitForExitAsync(cancellationToken);
        return (process.ExitCode, (await output + await errors).Trim());
    }
}
