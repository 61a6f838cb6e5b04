using SwarmNet.Compose.Conversion;
using SwarmNet.Compose.Schema;
using static SwarmNet.Compose.Tests.Folder;

namespace SwarmNet.Compose.Tests;

/// <summary>A key that confines is applied or refused. Each key of the specification is in one of the three lists here.</summary>
public class ConfiningKeyTests
{
    // Each sample must change the specification without a warning.
    private static readonly string[] s_applied =
    [
        "cap_drop: [ALL]", "cpu_quota: 5000", "cpus: 1", "deploy: {resources: {limits: {pids: 9}}}", "dns: 192.0.2.1", "mem_limit: 64m",
        "networks: [closed]", "pids_limit: 9", "ports: ['127.0.0.1:80:80']", "read_only: true", "shm_size: 1m", "sysctls: {net.a: 0}",
        "secrets: [{source: key, mode: 0400}]", "configs: [{source: key, mode: 0400}]", "tmpfs: '/t:noexec'", "ulimits: {nproc: 9}",
        "user: '5'", "volumes: ['/srv:/srv:ro']", "security_opt: [no-new-privileges]",
    ];

    private static readonly string[] s_refused =
    [
        "cgroup_parent: jail.slice", "credential_spec: {file: a}", "ipc: none", "isolation: hyperv", "network_mode: closed",
        "network_mode: 'container:vpn'", "network_mode: none, networks: [closed]", "runtime: runsc", "storage_opt: {size: 1g}",
        "userns_mode: auto", "security_opt: [apparmor=mine]", "security_opt: ['label:level:s0:c1']", "security_opt: [no-new-privileges=1]",
    ];

    // They grant something, tune the speed, or have nothing to do with what a container may reach or use.
    private const string Others = """
        annotations attach blkio_config build cap_add cgroup cgroupns_mode command container_name cpu_count cpu_percent cpu_period
        cpu_rt_period cpu_rt_runtime cpu_shares cpuset depends_on develop device_cgroup_rules devices dns_opt dns_search domainname
        entrypoint env_file environment expose extends external_links extra_hosts gpus group_add healthcheck hostname image init
        label_file labels links logging mac_address mem_reservation mem_swappiness memswap_limit models oom_kill_disable oom_score_adj
        pid platform post_start pre_start pre_stop privileged profiles provider pull_policy pull_refresh_after restart scale stdin_open
        stop_grace_period stop_signal tty use_api_socket uts volume_driver volumes_from working_dir
        """;

    [Test]
    public void Every_key_of_a_service_is_classified()
    {
        var confining = s_applied.Concat(s_refused).Select(sample => sample.Split(':')[0]).Distinct().ToList();
        Assert.That(
            ((ObjectShape)ComposeSchema.Service).Select(option => option.Key),
            Is.EquivalentTo(confining.Concat(Others.Split([' ', '\n']))));
        Assert.That(ConfiningKeys.OfService.Keys, Is.SubsetOf(confining));
    }

    /// <summary>Of these, a network's <c>internal</c>, <c>driver_opts</c> and <c>x-</c> keys confine.</summary>
    [TestCase("networks", "attachable driver driver_opts enable_ipv4 enable_ipv6 internal ipam x-accept-from x-isolate")]
    [TestCase("volumes", "driver driver_opts")]
    [TestCase("secrets", "driver driver_opts environment file template_driver")]
    [TestCase("configs", "content environment file template_driver x-base64")]
    public void Every_key_of_the_other_sections_is_classified(string section, string keys)
    {
        var shape = (MapShape)((ObjectShape)ComposeSchema.Project).Single(option => option.Key == section).Value;
        Assert.That(((ObjectShape)shape.Value).Select(option => option.Key), Is.EquivalentTo($"name external labels {keys}".Split(' ')));
    }

    [Test]
    public void These_are_applied([ValueSource(nameof(s_applied))] string option, [Values] bool isUp)
    {
        var stack = Convert(option, isUp);
        Assert.That(Json(stack.Services), Is.Not.EqualTo(Json(Convert("x-none: 1", isUp).Services)));
        Assert.That(stack.Warnings.Select(warning => warning.Message), Has.None.StartsWith("services."));
    }

    [Test]
    public void These_are_refused([ValueSource(nameof(s_refused))] string option, [Values] bool isUp) => Assert.That(
        () => Convert(option, isUp), Throws.TypeOf<ComposeException>().With.Message.Contains($"services.a.{option.Split(':')[0]}"));

    [Test]
    public void What_only_up_applies_is_refused_in_a_stack([Values("none", "'service:b'")] string mode)
    {
        Assert.That(
            () => Convert($"network_mode: {mode}", isUp: false), Throws.TypeOf<ComposeException>().With.Message.Contains("swarm up"));
        Assert.That(Convert($"network_mode: {mode}", isUp: true).Networks.Single(network => network.Name == "shop_a-none").Internal);
    }

    [Test]
    public void A_value_that_confines_nothing_stays_a_warning(
        [Values("runtime: nvidia", "userns_mode: host", "ipc: host", "network_mode: bridge", "security_opt: [systempaths=unconfined]")]
        string option) => Assert.That(Convert(option, isUp: true).Warnings.Single().Message, Does.Contain("is ignored"));

    [TestCase("external: true, internal: true", "--internal")]
    [TestCase("external: true, driver_opts: {encrypted: ''}", "--opt encrypted")]
    [TestCase("driver_opts: {com.docker.network.bridge.enable_icc: 'false'}", "x-isolate")]
    [TestCase("driver_opts: {com.docker.network.bridge.host_binding_ipv4: 127.0.0.1}", "ports")]
    [TestCase("driver_opts: {com.docker.network.bridge.enable_ip_masquerade: 'false'}", "internal: true")]
    public void A_network_that_would_be_more_open_is_refused(string network, string remedy) => Assert.That(
        () => Convert("networks: [closed]", isUp: true, network), Throws.TypeOf<ComposeException>().With.Message.Contains(remedy));

    private static StackSpec Convert(string option, bool isUp, string network = "internal: true") => Load(
        $$$"""
        services: {a: {image: a, {{{option}}} }, b: {image: b}}
        networks: {closed: { {{{network}}} }}
        secrets: {key: {external: true}}
        configs: {key: {external: true}}
        """,
        Empty with { HasComposeMeaning = isUp }).ToStack();
}
