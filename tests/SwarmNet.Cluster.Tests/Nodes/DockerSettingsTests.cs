namespace SwarmNet.Cluster.Tests;

/// <summary>The effects of settings that people bring from Docker's <c>daemon.json</c>.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Long")]
public sealed class DockerSettingsTests
{
    // Like nvidia-container-runtime, it changes the bundle only for "create".
    private const string Runtime = """
        #!/bin/sh
        [ "$1 $2" = "--name it's a gpu" ] && shift 2 || exit 1
        case " $* " in *" create "*) for argument; do
            [ "$last" != --bundle ] || sed -i 's/"env":\[/&"RUNTIME=gpu",/' "$argument/config.json"
            last=$argument
        done ;; esac
        exec crun --cgroup-manager=cgroupfs "$@"
        """;

    private const string Probe = """
        cat /etc/resolv.conf /etc/hosts /sys/class/net/eth*/mtu /gpu.txt; env; ip route; echo "init $(cat /proc/1/comm)"
        head -c 1 /dev/gpu0 | wc -c | sed 's/^/read /'; mkdir /made 2>&1; echo end; exec sleep 1000
        """;

    [Test]
    public async Task They_reach_containers_and_tasks()
    {
        await using var lab = await LabHarness.UpAsync(1, "dockerjson", engine: "own");
        var etc = Path.Combine(lab.Folder, "node1", "etc");
        (await lab.LabAsync(30, "stop", "node1")).Ok();
        await WriteAsync(etc);
        await lab.StartAsync("node1");
        await lab.InitAsync(1, ["--allow-privileged"]);
        await SwarmAsync("network", "create", "local");
        await SwarmAsync("network", "create", "-d", "overlay", "over");

        string[] options = ["--device", "example.com/gpu=0", "busybox", "sh", "-c", Probe];
        await SwarmAsync(["run", "-d", "--name", "plain", "--add-host", "gate:host-gateway", .. options]);
        await SwarmAsync(
            ["run", "-d", "--name", "own", "--network", "local", "--init=false", "--dns-search", "own", "--runtime", "crun", .. options]);
        await lab.ServeAsync("node1", "task", "1/1", ["--network", "over", "--host", "gate:host-gateway", .. options]);
        var (plain, own, task) =
            (await LogAsync("logs", "plain"), await LogAsync("logs", "own"), await LogAsync("service", "logs", "--raw", "task"));
        string[] everywhere = ["search lan", "192.0.2.7\tgate", "RUNTIME=gpu", "GPU=0", "driver", "read 1", "1400"];
        Assert.Multiple(() =>
        {
            Assert.That(plain, Is.SupersetOf(everywhere).And.Some.StartWith("default via 172.26.0.1 ").And.Some.Contain("ndots:3"));

            // As in Docker, "service create" always says whether it wants an init.
            Assert.That(plain, Does.Contain("init docker-init"));
            Assert.That(task, Is.SupersetOf(everywhere).And.Contain("1250").And.Some.EndWith("Operation not permitted"));
            Assert.That(own, Is.SupersetOf(new[] { "search own", "1350", "init sh" }).And.None.EqualTo("RUNTIME=gpu"));
            Assert.That(File.Exists(Path.Combine(etc, "hooked")));
        });
        Assert.That((await SwarmAsync("info", "--format", "{{json .Runtimes.gpu}}")).Text, Does.Contain("\"runtimeArgs\":[\"--name\","));
        var onHost = await SwarmAsync("run", "--rm", "--network", "host", "busybox", "cat", "/etc/resolv.conf");
        Assert.That(onHost.Lines, Does.Contain("nameserver 127.0.0.53"));
        Assert.That((await SwarmAsync("exec", "plain", "env")).Lines, Does.Contain("GPU=0"));
        Assert.That((await SwarmAsync("run", "--rm", "-t", "busybox", "tty")).Text, Does.StartWith("/dev/pts/"));
        Assert.That((await lab.SwarmAsync("node1", "run", "--rm", "--init=false", "busybox", "/missing")).ExitCode, Is.EqualTo(127));
        Assert.That((await lab.SwarmAsync("node1", "run", "--device", "example.com/gpu=1", "busybox")).Error, Does.Contain("unresolvable"));

        // Nobody listens at the proxy's address. Without the proxy, the error would be that the name does not exist.
        Assert.That((await lab.OnAsync("node1", "swarm", "pull", "registry.invalid/app")).Error, Does.Contain("Connection refused"));

        async Task<CommandResult> SwarmAsync(params string[] arguments) => (await lab.SwarmAsync("node1", arguments)).Ok();

        async Task<string[]> LogAsync(params string[] arguments)
        {
            string[] lines = [];
            await LabHarness.UntilAsync(async () => (lines = [.. (await SwarmAsync(arguments)).Lines]).Contains("end"),
                "the probe has ended");
            return lines;
        }
    }

    [Test]
    public async Task The_default_bridge_has_IPv6_and_names_follow_a_rename()
    {
        await using var lab = await LabHarness.UpAsync(1, "bridge6", engine: "own");
        (await lab.LabAsync(30, "stop", "node1")).Ok();
        await File.WriteAllTextAsync(
            Path.Combine(lab.Folder, "node1", "etc", "daemon.json"), """{"ipv6": true, "fixed-cidr-v6": "fd00:6::/64"}""");
        await lab.StartAsync("node1");
        await lab.InitAsync(1, []);
        await SwarmAsync("run", "-d", "--name", "web", "-h", "web", "-p", "8080:80", "busybox", "httpd", "-f", "-h", "/etc");
        await SwarmAsync("run", "-d", "--name", "user", "--link", "web:site", "busybox", "sleep", "1000");
        const string Format = "{{with .NetworkSettings.Networks.bridge}}{{.GlobalIPv6Address}} {{.IPv6Gateway}}{{end}}";
        Assert.That((await SwarmAsync("inspect", "-f", Format, "web")).Lines, Is.EqualTo(["fd00:6::2 fd00:6::1"]));
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "exec", "user", "wget", "-qO-", "http://[fd00:6::1]:8080/hosts")).Lines
                .Contains("fd00:6::2\tweb"),
            "the published port answers with the server's hosts file");
        var without = await SwarmAsync("run", "--rm", "--sysctl", "net.ipv6.conf.all.disable_ipv6=1", "busybox", "cat", "/etc/hosts");
        Assert.That(without.Text, Does.Not.Contain("::"));

        await SwarmAsync("network", "create", "local");
        await SwarmAsync("network", "create", "-d", "overlay", "--attachable", "over");
        foreach (var network in new[] { "local", "over" })
        {
            await SwarmAsync("network", "connect", network, "web");
            await SwarmAsync("network", "connect", network, "user");
        }

        await SwarmAsync("rename", "web", "shop");
        foreach (var name in new[] { "shop.local", "shop.over", "site" })
        {
            await SwarmAsync("exec", "user", "ping", "-c1", name);
        }

        await SwarmAsync("exec", "user", "ping", "-6", "-c1", "site");

        async Task<CommandResult> SwarmAsync(params string[] arguments) => (await lab.SwarmAsync("node1", arguments)).Ok();
    }

    [Test]
    public async Task Ports_of_the_default_bridge_get_the_daemons_address_and_keep_it_while_they_run()
    {
        await using var lab = await LabHarness.UpAsync(1, "bridgeip", engine: "own");
        await ConfigureAsync("""{"ip": "127.0.0.1"}""");
        await lab.InitAsync(1, []);
        await SwarmAsync("network", "create", "local");
        string[] server = ["busybox", "httpd", "-f", "-h", "/etc"];
        await SwarmAsync(["run", "-d", "--name", "web", "-p", "8080:80", "-p", "0.0.0.0:8081:80", .. server]);
        await SwarmAsync(["run", "-d", "--name", "other", "--network", "local", "-p", "8082:80", .. server]);
        await lab.ServeAsync("node1", "task", "1/1", ["-p", "mode=host,published=8083,target=80", .. server]);
        await lab.ServeAsync("node1", "meshed", "1/1", ["-p", "mode=host,published=8084,target=80", "-p", "8085:80", .. server]);
        foreach (var port in new[] { 8081, 8082, 8084, 8085 })
        {
            await AnswersAsync("outside", $"10.77.0.11:{port}");
        }

        foreach (var port in new[] { 8080, 8083 })
        {
            await AnswersAsync("node1", $"127.0.0.1:{port}");
            Assert.That(await GetsAsync("outside", $"10.77.0.11:{port}"), Is.False);
        }

        await SwarmAsync("why", "task");
        var shown = await SwarmAsync("network", "inspect", "-f", "{{json .Options}}", "bridge");
        Assert.That(shown.Text, Does.Contain("host_binding_ipv4\":\"127.0.0.1\""));

        await ConfigureAsync("""{"ip": "192.0.2.1"}""");
        await SwarmAsync("network", "connect", "local", "web");
        await AnswersAsync("node1", "127.0.0.1:8080");
        Assert.That((await lab.SwarmAsync("node1", "restart", "-t", "0", "web")).Error, Does.Contain("192.0.2.1: it is no address"));
        await SwarmAsync("service", "update", "-d", "--force", "--stop-grace-period", "0s", "task");
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "why", "task")).Text.Contains("setting \"ip\"", StringComparison.Ordinal),
            "why names the setting");

        await ConfigureAsync("{}");
        await SwarmAsync("start", "web");
        await AnswersAsync("outside", "10.77.0.11:8080");

        async Task<CommandResult> SwarmAsync(params string[] arguments) => (await lab.SwarmAsync("node1", arguments)).Ok();

        async Task<bool> GetsAsync(string host, string address) =>
            (await lab.OnAsync(host, "curl", "-fsm", "2", $"http://{address}/hosts")).ExitCode == 0;

        Task AnswersAsync(string host, string address) => LabHarness.UntilAsync(() => GetsAsync(host, address), $"{address} answers");

        async Task ConfigureAsync(string settings)
        {
            (await lab.LabAsync(30, "stop", "node1")).Ok();
            await File.WriteAllTextAsync(Path.Combine(lab.Folder, "node1", "etc", "daemon.json"), settings);
            await lab.StartAsync("node1");
        }
    }

    private static async Task WriteAsync(string etc)
    {
        await File.WriteAllTextAsync($"{etc}/gpu-runtime", Runtime);
        File.SetUnixFileMode($"{etc}/gpu-runtime", UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await File.WriteAllTextAsync($"{etc}/gpu.txt", "driver\n");
        await File.WriteAllTextAsync(
            $"{etc}/seccomp.json",
            """{"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]}""");
        await File.WriteAllTextAsync($"{etc}/gpu.yaml", $$"""
            cdiVersion: 0.6.0
            kind: example.com/gpu
            containerEdits:
              mounts: [{hostPath: {{etc}}/gpu.txt, containerPath: /gpu.txt, options: [ro, bind]}]
              hooks: [{hookName: createRuntime, path: /bin/touch, args: [touch, {{etc}}/hooked]}]
            devices:
            - name: "0"
              containerEdits: {env: [GPU=0], deviceNodes: [{path: /dev/gpu0, hostPath: /dev/zero}]}
            """);
        await File.WriteAllTextAsync($"{etc}/daemon.json", $$"""
            {
              "dns": ["127.0.0.53"], "dns-search": ["lan"], "dns-opts": ["ndots:3"], "mtu": 1400, "bip": "172.26.0.1/16", "init": true,
              "host-gateway-ip": "192.0.2.7", "seccomp-profile": "{{etc}}/seccomp.json", "cdi-spec-dirs": ["{{etc}}"],
              "runtimes": {"gpu": {"path": "{{etc}}/gpu-runtime", "runtimeArgs": ["--name", "it's a gpu"]} }, "default-runtime": "gpu",
              "proxies": {"http-proxy": "http://127.0.0.1:9", "https-proxy": "http://127.0.0.1:9"},
              "default-network-opts": {
                "bridge": {"com.docker.network.driver.mtu": "1350"}, "overlay": {"com.docker.network.driver.mtu": "1300"}
              }
            }
            """);
    }
}
