using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Overlay.Balancing;

namespace SwarmNet.Daemon.Tests;

public sealed class ConfigurationTests
{
    private string _file = "";

    [SetUp]
    public void MakeFile() => _file = Path.GetTempFileName();

    [TearDown]
    public void RemoveFile() => File.Delete(_file);

    [Test]
    public void Every_setting_can_stand_in_the_file_by_its_docker_name()
    {
        var options = Load("""
            {
              "access-addr": ":2376", "access-names": ["swarm.example"],
              "allow-unauthenticated-tcp": true, "balancer": "ipvs", "cgroup-parent": "/mine", "data-root": "/data/", "debug": true,
              "default-address-pools": [{"base": "172.30.0.0/16", "size": 24}], "default-ulimits": {"nofile": {"Name": "nofile", "Hard": 64000, "Soft": 1024}},
              "docker-network-setup": "auto", "docker-socket": false, "engine": "own", "exec-root": "/exec", "group": "0", "hostname": "h1", "hosts": ["tcp://192.0.2.1:2376", "unix:///run/other.sock"],
              "insecure-registries": ["registry:5000", "10.0.0.0/8"], "registry-mirrors": ["https://mirror.example"],
              "image-gc": "90,70", "overlay-fast-path": true, "overlay-path-probes": true, "floating-address-command": "/sbin/claim",
              "labels": ["storage=ssd", "bare"], "live-restore": true, "log-driver": "local", "log-opts": {"max-size": "1m", "max-file": "2"},
              "metrics-addr": "127.0.0.1:9323", "metrics-port-bytes": true, "metrics-otlp-endpoint": "http://collector:4318",
              "node-generic-resources": ["GPU=UUID1", "SSD=2"], "swarm-default-advertise-addr": "eth1",
              "max-concurrent-downloads": 2, "max-concurrent-uploads": 4, "ip": "127.0.0.1", "ip-forward-no-drop": true,
              "ports-bypass-firewall": true,
              "bip": "172.26.0.1/16", "mtu": 1450, "log-level": "warn", "init": true, "ipv6": true, "fixed-cidr-v6": "fd00:1::/64",
              "default-ipc-mode": "shareable", "default-cgroupns-mode": "private", "default-shm-size": "128M",
              "dns": ["192.0.2.53"], "dns-opts": ["ndots:2"], "dns-search": ["lan"], "host-gateway-ips": ["192.0.2.1"], "pidfile": "/run/pid",
              "default-network-opts": {"overlay": {"com.docker.network.driver.mtu": "1400"}}, "cdi-spec-dirs": ["/cdi"],
              "runtimes": {"gpu": {"path": "gpu-runtime", "args": [], "runtimeArgs": ["--a=b", "c d"]}},
              "default-runtime": "gpu", "seccomp-profile": "unconfined",
              "proxies": {"http-proxy": "http://proxy:1", "https-proxy": "proxy:2", "no-proxy": ".lan"},
              "buildkit": "on", "buildkit-address": "tcp://192.0.2.2:1234", "buildkit-image": "mirror.example/buildkit",
              "tls": false, "tlscacert": "/a", "tlscert": "/b", "tlskey": "/c", "tlsverify": false
            }
            """);
        Assert.Multiple(() =>
        {
            Assert.That((options.Balancer, options.CgroupParent, options.DataRoot, options.IsDebug, options.ExecRoot), Is.EqualTo((BalancerKind.Ipvs, "mine", "/data", true, "/exec")));
            Assert.That(options.FloatingAddressCommand, Is.EqualTo("/sbin/claim"));
            Assert.That(options.AddressPools.Single().ToString(), Does.Contain("172.30.0.0/16").And.Contain("24"));
            Assert.That(options.Ulimits.Single(), Has.Property("Name").EqualTo("nofile").And.Property("Soft").EqualTo(1024).And.Property("Hard").EqualTo(64000));
            Assert.That((options.HasDockerSocket, options.Group, options.Hostname, options.AdvertiseAddr), Is.EqualTo((false, "0", "h1", "eth1")));
            Assert.That(options.Hosts[0].EndPoint, Is.EqualTo(IPEndPoint.Parse("192.0.2.1:2376")));
            Assert.That((options.AccessAddr, options.AccessNames.Single()), Is.EqualTo((IPEndPoint.Parse("0.0.0.0:2376"), "swarm.example")));
            Assert.That(options.Hosts[1].IsTcp, Is.False);
            Assert.That(options.FeatureSettings["buildkit-image"], Is.EqualTo("mirror.example/buildkit"));
            Assert.That(options.ImageGc, Is.EqualTo((90, 70)));
            Assert.That((options.IpcMode, options.CgroupnsMode), Is.EqualTo(("shareable", "private")));
            Assert.That((options.Mtu, options.OverlayMtu, options.Runtimes["gpu"]), Is.EqualTo((1450, 1400, "gpu-runtime")));
            Assert.That(options.RuntimeArguments["gpu"], Is.EqualTo(["--a=b", "c d"]));
            Assert.That(options.Proxies, Is.EqualTo(("http://proxy:1", "proxy:2", ".lan")));
            Assert.That(options.Registries.InsecureRegistries, Is.EqualTo(new[] { "registry:5000", "10.0.0.0/8" }));
            Assert.That(options.Registries.Mirrors, Is.EqualTo(new[] { new Uri("https://mirror.example") }));
            Assert.That(options.Labels, Is.EquivalentTo(new Dictionary<string, string> { ["storage"] = "ssd", ["bare"] = "" }));
            Assert.That((options.LogDriver.Name, options.LogDriver.Options["max-size"], options.LogDriver.Options["max-file"]), Is.EqualTo(("local", "1m", "2")));
            Assert.That(options.GenericResources[0].NamedResourceSpec.Value, Is.EqualTo("UUID1"));
            Assert.That(options.GenericResources[1].DiscreteResourceSpec.Value, Is.EqualTo(2));
            Assert.That((options.Tls.CaFile, options.Tls.CertificateFile, options.Tls.KeyFile), Is.EqualTo(("/a", "/b", "/c")));
            Assert.That(File.ReadAllText(_file), Does.Contain(string.Join("", DaemonSetting.All.Select(s => $"\"{s.Key}\"").Take(1))), "the file is the one that was read");
        });
        Assert.That(DaemonSetting.All.Where(setting => !File.ReadAllText(_file).Contains($"\"{setting.Key}\"")).Select(setting => setting.Key), Is.Empty, "settings that this test forgets");
    }

    [TestCase("\"log-driver\": \"local\"", "log-driver")]
    [TestCase("\"log-opts\": {\"max-size\": \"1m\"}", "log-driver")]
    [TestCase("\"default-ulimits\": {\"nofile\": {\"Name\": \"nofile\", \"Hard\": 2, \"Soft\": 1}}", "default-ulimits")]
    [TestCase("\"registry-mirrors\": [\"https://mirror.example\"]", "registry-mirrors")]
    [TestCase("\"cgroup-parent\": \"mine\"", "cgroup-parent")]
    public void What_a_docker_engine_decides_itself_cannot_be_set_beside_it(string setting, string named) => Assert.That(
        () => Load($"{{\"engine\": \"docker\", {setting}}}"), Throws.TypeOf<FormatException>().With.Message.Contain(named).And.Message.Contain("/etc/docker/daemon.json"));

    [TestCase("")]
    [TestCase("\uFEFF{}")]
    [TestCase("""{"dns": null, "icc": true, "ipv6": false, "userns-remap": "", "storage-opts": [], "host-gateway-ip": "192.0.2.1"}""")]
    public void Empty_files_and_harmless_values_are_accepted(string json) => Assert.That(Load(json).Warnings, Is.Empty);

    [Test]
    public void Each_setting_without_an_effect_is_one_warning() => Assert.That(
        Load("""{"storage-driver": "zfs", "exec-opts": ["a=b", "c=d"], "features": {"buildkit": true}}""").Warnings.Select(text => text.Split(' ')[0]),
        Is.EqualTo(new[] { "storage-driver", "exec-opts", "features" }));

    [TestCase("""{"tlsverify": true}""")]
    [TestCase("""{"tls": true}""")]
    public void TLS_without_an_address_is_a_warning(string json) =>
        Assert.That(Load(json).Warnings, Has.One.Contain("no effect without a TCP address"));

    [TestCase("\"128M\"", 128 << 20)]
    [TestCase("\"1.5kb\"", 1536)]
    [TestCase("67108864", 64 << 20)]
    public void The_size_of_shared_memory_is_reloaded_and_a_reload_is_announced(string json, long bytes)
    {
        var (current, reloads) = (new CurrentOptions(new(_file, new Dictionary<DaemonSetting, IReadOnlyList<string>>()), Load("{}")), 0);
        current.Reloaded += () => reloads++;
        foreach (var value in new[] { json, "\"1mm\"" })
        {
            File.WriteAllText(_file, $$"""{"default-shm-size": {{value}}}""");
            current.Reload(NullLogger.Instance);
        }

        Assert.That((current.ShmSize, reloads), Is.EqualTo((bytes, 1)));
    }

    [TestCase("1", 1, 0)]
    [TestCase("64", 64, 0)]
    [TestCase("0", 3, 0)]
    [TestCase("65", 3, 1)]
    [TestCase("-1", 3, 1)]
    public void A_wrong_limit_of_downloads_is_only_a_warning(string json, int limit, int warnings)
    {
        var options = Load($$"""{"max-concurrent-downloads": {{json}}}""");
        Assert.That((options.Registries.MaxConcurrentDownloads, options.Warnings.Count), Is.EqualTo((limit, warnings)));
    }

    [Test]
    public void The_reload_event_has_the_settings_in_force()
    {
        var current = new CurrentOptions(new(_file, new Dictionary<DaemonSetting, IReadOnlyList<string>>()), Load("{}"));
        File.WriteAllText(_file, """{"max-concurrent-uploads": 2, "insecure-registries": ["a:5000"], "default-ipc-mode": "shareable"}""");
        current.Reload(NullLogger.Instance);

        var engine = new EngineApi.EngineInfo { Id = "", Hostname = "", StateFolder = "", RuntimeName = "crun", RuntimePath = "/bin/crun" };
        var told = EngineApi.Events.EngineEvent.OfReload(engine, current.Registries, current.ContainerDefaults, default).Attributes;
        Assert.That(
            (told["max-concurrent-uploads"], told["insecure-registries"], told["default-ipc-mode"], told["runtimes"]),
            Is.EqualTo(("2", """["a:5000"]""", "private", "crun:/bin/crun")));
    }

    [Test]
    public void The_log_level_is_reloaded()
    {
        var options = Load("""{"log-level": "error"}""");
        var current = new CurrentOptions(new(_file, new Dictionary<DaemonSetting, IReadOnlyList<string>>()), options);
        Assert.That(current.MinLogLevel, Is.EqualTo(LogLevel.Error));
        File.WriteAllText(_file, """{"log-level": "debug"}""");
        current.Reload(NullLogger.Instance);
        Assert.That(current.MinLogLevel, Is.EqualTo(LogLevel.Debug));
    }

    [Test]
    public void A_pidfile_lasts_as_long_as_the_daemon_and_is_not_taken_from_another_process()
    {
        using (new PidFile(_file))
        {
            Assert.That(File.ReadAllText(_file), Is.EqualTo($"{Environment.ProcessId}"));
        }

        Assert.That(File.Exists(_file), Is.False);
        File.WriteAllText(_file, "1\n");
        Assert.That(() => new PidFile(_file), Throws.TypeOf<IOException>().With.Message.Contain("still runs"));
    }

    [Test]
    public void A_flag_counts_more_than_the_file()
    {
        var options = Load("""{"labels": ["a=1"], "hostname": "file"}""", ("labels", ["b=2", "c=3"]));
        Assert.That((options.Hostname, string.Join(",", options.Labels.Keys)), Is.EqualTo(("file", "b,c")));
    }

    [Test]
    public void Without_a_file_there_are_defaults() =>
        Assert.That(new DaemonConfiguration(_file, new Dictionary<DaemonSetting, IReadOnlyList<string>>()) { File = DaemonConfiguration.DefaultFile }.Load().Socket, Is.EqualTo("/run/swarmnet/swarm.sock"));

    [TestCase("""{"lables": ["a=1"]}""", "there is no setting \"lables\"*Did you mean \"labels\"?")]
    [TestCase("""{"userns-remap": "default", "mtu": 1, "dns": ["1"]}""", "\"userns-remap\" in *not supported*\"mtu\" in *\"dns\" in ")]
    [TestCase("""{"frob": 1, "init": 1, "default-runtime": "gpu"}""", "no setting \"frob\"*\"init\" in *\"gpu\" does not exist")]
    [TestCase("""{"icc": false, "iptables": false, "ip-masq": false}""", "\"icc\" in *\"iptables\" in *\"ip-masq\" in ")]
    [TestCase("""{"fixed-cidr-v6": "fe80::/64"}""", "it takes a global or unique local IPv6 subnet")]
    [TestCase("""{"fixed-cidr-v6": "10.0.0.0/8"}""", "it takes a global or unique local IPv6 subnet")]
    [TestCase("""{"ipv6": true, "mtu": 1000}""", "ipv6 needs an mtu of at least 1280")]
    [TestCase("""{"ipv6": true, "fixed-cidr-v6": "fd00::/112", "bip": "10.0.0.1/8"}""", "has fewer addresses than bip")]
    [TestCase("""{"runtimes": {"a": {"path": "/a", "runtimeArgs": "-x"}}}""", "runtimeArgs of a is not supported in this form")]
    [TestCase("""{"runtimes": {"a": {"runtimeType": "io.containerd.kata.v2"}}}""", "runtimeType of a is not supported")]
    [TestCase("""{"runtimes": {"a": {"runtimeArgs": ["-x"]}}}""", "a runtime needs a name and a path")]
    [TestCase("""{"default-network-opts": {"overlay": {"encrypted": ""}}}""", "set encrypted on each network")]
    [TestCase("""{"ip": "::"}""", "it takes an IPv4 address")]
    [TestCase("""{"ip": "localhost"}""", "it takes an IP address without a port")]
    [TestCase("""{"bip": "172.26.0.1"}""", "it takes an IPv4 address with a prefix length")]
    [TestCase("""{"seccomp-profile": "/nonexistent"}""", "/nonexistent cannot be read")]
    [TestCase("""{"default-ipc-mode": "host"}""", "it is private or shareable, not \"host\"")]
    [TestCase("""{"debug": "yes"}""", "\"debug\" in * takes true or false")]
    [TestCase("""{"hosts": "tcp://127.0.0.1:1"}""", "\"hosts\" in * takes a list")]
    [TestCase("""{"hostname": "a", "hostname": "b"}""", "names a setting twice")]
    [TestCase("""{"live-restore": false}""", "\"live-restore\" in *: containers always go on while the daemon is stopped")]
    [TestCase("""{"image-gc": "80,85"}""", "it is off, or a high and a low percentage")]
    [TestCase("""{"log-driver": "splunk"}""", "no log driver named \"splunk\"")]
    [TestCase("""{"log-opts": {"frob": "1"}}""", "unknown log opt 'frob' for json-file log driver")]
    [TestCase("""{"balancer": "lvs"}""", "it is auto, bpf, nftables or ipvs, not \"lvs\"")]
    [TestCase("""{"engine": "docker", "docker-network-setup": "cni"}""", "it is auto, runtime or pause, not \"cni\"")]
    [TestCase("""{"docker-network-setup": "pause"}""", "docker-network-setup is for tasks that a Docker engine runs")]
    [TestCase("""{"data-root": "var"}""", "it takes an absolute path, not \"var\"")]
    [TestCase("""{"hosts": ["http://x"]}""", "\"http://x\" is no address to answer at")]
    [TestCase("""{"hosts": ["tcp://0.0.0.0:2375"]}""", "tcp://0.0.0.0:2375 would let anybody who reaches it control this host")]
    [TestCase("""{"hosts": ["tcp://0.0.0.0:2375"], "tls": true}""", "tcp://0.0.0.0:2375 would let anybody who reaches it control this host")]
    [TestCase("""{"hosts": ["tcp://0.0.0.0:2376"], "tlsverify": true, "tlscert": "/nonexistent"}""", "TLS needs /nonexistent and /etc/swarmnet/key.pem and /etc/swarmnet/ca.pem")]
    [TestCase("""{"default-ulimits": {"nofile": {"Name": "nofile", "Hard": 1, "Soft": 2}}}""", "\"default-ulimits\" in *: ulimit soft limit must be less than or equal to hard limit: 2 > 1")]
    [TestCase("""{"default-address-pools": [{"base": "172.30.0.0/16", "size": 8}]}""", "is no address pool")]
    [TestCase("""{"insecure-registries": ["http://registry:5000"]}""", "\"http://registry:5000\" is no registry")]
    [TestCase("""{"registry-mirrors": ["mirror.example"]}""", "\"mirror.example\" is no mirror")]
    [TestCase("""[]""", "holds no JSON object")]
    [TestCase("""{"debug": tru""", "cannot be read")]
    public void What_is_wrong_is_said(string json, string message) =>
        Assert.That(() => Load(json), Throws.TypeOf<FormatException>().With.Message.Matches(string.Join(".*", message.Split('*').Select(System.Text.RegularExpressions.Regex.Escape)).Replace(".*", "[\\s\\S]*")));

    [Test]
    public void Tcp_without_certificates_is_for_loopback_or_those_who_say_so()
    {
        Assert.That(Load("""{"hosts": ["tcp://127.0.0.1:2375", "tcp://[::1]:2375"]}""").Hosts, Has.Count.EqualTo(2));
        Assert.That(Load("""{"hosts": ["tcp://:2375"], "allow-unauthenticated-tcp": true}""").Hosts[0].EndPoint, Is.EqualTo(new IPEndPoint(IPAddress.Any, 2375)));
    }

    private DaemonOptions Load(string json, params (string Key, string[] Values)[] flags)
    {
        File.WriteAllText(_file, json);
        return new DaemonConfiguration(_file, flags.ToDictionary(flag => DaemonSetting.All.Single(setting => setting.Key == flag.Key), flag => (IReadOnlyList<string>)flag.Values)).Load();
    }
}
