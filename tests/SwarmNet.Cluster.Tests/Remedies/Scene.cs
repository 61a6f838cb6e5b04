using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests.Remedies;

/// <summary>
/// A lab in which all is well: <c>web</c> runs on every member, on the network <c>back</c>, with the mesh port 8080 and the host-mode
/// port 8081. Outside, DNS servers answer at 10.77.0.1, which the hosts use, and at 10.77.0.2.
/// </summary>
internal sealed class Scene : IAsyncDisposable
{
    private readonly Hosts _hosts;
    private readonly NetworkNamespace _outside;
    private readonly HttpClient _manager;
    private readonly List<NameServer> _servers = [];

    private Scene(LabHarness lab, Hosts hosts)
    {
        (Lab, _hosts, _outside) = (lab, hosts, NetworkNamespace.Open(Path.Combine(lab.Folder, "switch.netns")));
        _manager = Client(
            () => new(AddressFamily.Unix, SocketType.Stream, default), _ => new UnixDomainSocketEndPoint(lab.Socket("node1")));
    }

    public LabHarness Lab { get; }

    private IEnumerable<string> Members => Enumerable.Range(1, _hosts.Members).Select(n => $"node{n}");

    public static async Task<Scene> UpAsync(Hosts hosts, string purpose)
    {
        var scene = new Scene(await LabHarness.UpAsync(hosts.Members + hosts.Spare, purpose, engine: "own"), hosts);
        try
        {
            await scene.StartAsync();
            return scene;
        }
        catch
        {
            await scene.Lab.ReportAsync();
            await scene.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Runs steps. <c>HOST$ script</c> runs in a host, where <c>task NAME</c> runs a command in the network of that service's task.
    /// <c>until STEP</c> repeats a step until it succeeds. <c>stop HOST</c>, <c>start HOST</c> and <c>poweroff HOST</c> are the lab's,
    /// <c>reboot HOST</c> is orderly, and <c>clock HOST SECONDS</c> sets how far a daemon's clock is ahead; its first use needs a restart.
    /// A daemon without such a clock starts with the library <c>$LAB/HOST/preload.so</c>, if that exists.
    /// </summary>
    public async Task RunAsync(params string[] steps)
    {
        foreach (var step in steps)
        {
            if (step.StartsWith("until ", StringComparison.Ordinal))
            {
                CommandResult? last = null;
                await LabHarness.UntilAsync(
                    async () => (last = await ShellAsync(step[6..])).ExitCode == 0, step, everyMs: 500,
                    state: () => Task.FromResult(last!.Output + last.Error));
                continue;
            }

            await (step.Split(' ') switch
            {
                ["stop", var host] => LabAsync("stop", host),
                ["poweroff", var host] => LabAsync("stop", "--power-off", host),
                ["start", var host] => StartDaemonAsync(host),
                ["reboot", var host] => RebootAsync(host),
                ["clock", var host, var seconds] => SetClockAsync(host, long.Parse(seconds, CultureInfo.InvariantCulture)),
                _ => ShellOkAsync(step),
            });
        }
    }

    /// <summary>What <c>why</c> or <c>doctor</c> finds, notes included. This machine's own disk is not the subject.</summary>
    public async Task<List<Said>> AskAsync(string command)
    {
        var (method, path) = command.Split(' ') switch
        {
            ["doctor"] => (HttpMethod.Get, "doctor"),
            ["doctor", "--repair"] => (HttpMethod.Post, "doctor"),
            var words => (HttpMethod.Get, string.Join('/', words)),
        };
        using var request = new HttpRequestMessage(method, $"http://manager/swarmnet/{path}");
        using var response = await _manager.SendAsync(request);
        var body = await response.Content.ReadAsStringAsync();
        return !response.IsSuccessStatusCode ? [new(body, "", [], IsNote: false)] :
        [
            .. (JsonNode.Parse(body)!["Findings"] ?? JsonNode.Parse(body)!["Reasons"])!.AsArray()
                .Where(one => $"{one!["Check"]} {one["Severity"]}" != "disk warning")
                .Select(one => new Said(
                    $"{one!["Check"] ?? one["Subject"]}: {one["Text"]}",
                    $"{one["Cure"]}",
                    [.. one["Remedies"]!.AsArray().Select(remedy => ($"{remedy!["Command"]}", $"{remedy["Loses"]}"))],
                    (bool?)one["Note"] == true)),
        ];
    }

    public async Task<List<Said>> TroublesAsync() => [.. await AskAsync("why"), .. await AskAsync("doctor")];

    /// <summary>Waits until both ports of every running member answer, and <c>why</c> and <c>doctor</c> find nothing.</summary>
    public async Task AllIsWellAsync()
    {
        var defect = "";
        using var client = Client(
            () => _outside.CreateSocket(_hosts.IsIPv6Only ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork, SocketType.Stream),
            target => new IPEndPoint(IPAddress.Parse(target.Host), target.Port));
        client.Timeout = TimeSpan.FromSeconds(3);
        await LabHarness.UntilAsync(
            async () => (defect = await DefectAsync()).Length == 0, "all is well", everyMs: 500, state: () => Task.FromResult(defect));

        async Task<string> DefectAsync()
        {
            try
            {
                if (await AskAsync("why") is [var trouble, ..])
                {
                    return $"{trouble}";
                }

                foreach (var node in JsonNode.Parse(await _manager.GetStringAsync("http://manager/nodes"))!.AsArray())
                {
                    var address = IPAddress.Parse($"{node!["Status"]!["Addr"]}");
                    await client.GetStringAsync($"http://{new IPEndPoint(address, 8080)}/hostname");
                    await client.GetStringAsync($"http://{new IPEndPoint(address, 8081)}/hostname");
                }

                return string.Join('\n', await AskAsync("doctor"));
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
            {
                return e.Message;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        _servers.ForEach(server => server.Dispose());
        _manager.Dispose();
        _outside.Dispose();
        await Lab.DisposeAsync();
    }

    private static HttpClient Client(Func<Socket> open, Func<DnsEndPoint, EndPoint> address) => new(new SocketsHttpHandler
    {
        UseProxy = false,
        PooledConnectionLifetime = TimeSpan.Zero,
        ConnectCallback = async (context, token) =>
        {
            var socket = open();
            await socket.ConnectAsync(address(context.DnsEndPoint), token);
            return new NetworkStream(socket, ownsSocket: true);
        },
    });

    private async Task StartAsync()
    {
        // A bridge otherwise takes its address from a port, and loses it with that host.
        await RunAsync("outside$ ip link set lab0 address 02:77:00:00:00:00; ip address add 10.77.0.2/24 dev lab0");
        _servers.AddRange(((string[])["10.77.0.1", "10.77.0.2", "fd77::1"])
            .Select(text => new NameServer(_outside, IPAddress.Parse(text))));
        await RunAsync([.. Members.Where(_ => _hosts.IsIPv6Only)
            .Select(host => $"{host}$ ip -4 address flush dev eth0; echo nameserver fd77::1 >/etc/resolv.conf"), .. _hosts.Before]);
        await Lab.InitAsync(_hosts.Members, manager: _hosts.IsIPv6Only ? "fd77::11" : "10.77.0.11", managers: _hosts.Managers);
        await RunAsync(
            "node1$ swarm network create -d overlay back",
            "node1$ create web --mode global --network back -p 8080:80 -p mode=host,published=8081,target=80 busybox httpd -f -h /etc");
        await AllIsWellAsync();
    }

    private async Task ShellOkAsync(string step) => (await ShellAsync(step)).Ok();

    private Task<CommandResult> ShellAsync(string step)
    {
        var (host, script) = step.Split("$ ", 2) is [var first, var rest] ? (first, rest) : throw new FormatException($"no step: {step}");

        // No test may set this machine's clock, so timedatectl sets the daemon's.
        return Lab.OnAsync(host, "sh", "-ec", $$"""
            LAB='{{Lab.Folder}}'
            swarm() { '{{LabHarness.Binary}}' -H 'unix://{{Lab.Socket(host)}}' "$@"; }
            create() { swarm service create -d --no-resolve-image --stop-signal KILL --restart-delay 1s --update-monitor 1s --name "$@"; }
            runs() { swarm service ls --format '{{"{{.Name}} {{.Replicas}}"}}' | grep -q "^$1 $2"; }
            container() { swarm ps -q -f "name=^$1[.]"; }
            task() { pid=$(swarm inspect -f '{{"{{.State.Pid}}"}}' "$(container "$1")"); shift; nsenter -n -t "$pid" "$@"; }
            timedatectl() { [ "$*" = 'set-ntp true' ] && dd if=/dev/zero of="$LAB/{{host}}/clock" bs=8 count=1 conv=notrunc; }
            {{script}}
            """);
    }

    private async Task LabAsync(string verb, params string[] arguments) => (await Lab.LabAsync(60, verb, arguments)).Ok();

    private async Task SetClockAsync(string host, long seconds)
    {
        using var file = File.OpenHandle(Path.Combine(Lab.Folder, host, "clock"), FileMode.OpenOrCreate, FileAccess.Write);
        await RandomAccess.WriteAsync(file, BitConverter.GetBytes(seconds), 0);
        if (!File.Exists($"{Lab.Folder}/clock.so"))
        {
            var source = Path.Combine(TestContext.CurrentContext.TestDirectory, "Robustness", "clock.c");
            (await CommandResult.RunAsync("gcc", ["-shared", "-fPIC", "-o", $"{Lab.Folder}/clock.so", source])).Ok();
        }
    }

    private async Task StartDaemonAsync(string host)
    {
        var clock = Path.Combine(Lab.Folder, host, "clock");
        var library = Path.Combine(Lab.Folder, host, "preload.so");
        string[] preload = File.Exists(clock) ? [$"LD_PRELOAD={Lab.Folder}/clock.so", $"LAB_CLOCK={clock}"]
            : File.Exists(library) ? [$"LD_PRELOAD={library}"]
            : [];
        (await CommandResult.RunAsync("env", [.. preload, LabHarness.Binary, "lab", "start", "--name", Lab.Name, host])).Ok();
    }

    private async Task RebootAsync(string host)
    {
        var pid = Lab.DaemonPid(host);
        await Lab.SignalAsync(host, "PWR");
        await LabHarness.UntilAsync(() => Task.FromResult(!Directory.Exists($"/proc/{pid}")), $"the daemon of {host} has ended");
        await RunAsync($"poweroff {host}", $"start {host}");
    }
}

/// <summary>A finding of <c>doctor</c>, or a reason of <c>why</c>.</summary>
internal sealed record Said(string Text, string Advice, List<(string Command, string Loses)> Remedies, bool IsNote)
{
    public override string ToString() => $"{Text} -> {Advice}";
}
