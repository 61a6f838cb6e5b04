using System.Globalization;
using System.Text.Json.Nodes;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>
/// What the kernel says that a container was given. The expected values are Docker 28's, and are not taken from the engine's own lists.
/// </summary>
[TestFixture]
[Category("Kernel")]
[Category("Peers")]
internal sealed class ConfinementTests : EmbeddedRuntime
{
    private static readonly string[] s_readOnly = ["/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"];

    private static readonly string[] s_masked =
    [
        "/proc/acpi", "/proc/asound", "/proc/interrupts", "/proc/kcore", "/proc/keys", "/proc/latency_stats", "/proc/sched_debug",
        "/proc/scsi", "/proc/timer_list", "/proc/timer_stats", "/sys/devices/virtual/powercap", "/sys/firmware",
        .. Directory.GetDirectories("/sys/devices/system/cpu", "cpu*").Select(cpu => cpu + "/thermal_throttle").Where(Path.Exists),
    ];

    [Test]
    public async Task A_container_gets_these_mounts_devices_and_capabilities(
        [Values("crun", "runc")] string runtime, [Values] bool isRestarted)
    {
        await RestartEngineAsync(options =>
            options with { RuntimePath = Array.Find([$"/usr/bin/{runtime}", $"/usr/sbin/{runtime}"], File.Exists) });
        var container = await RunAsync();
        if (isRestarted)
        {
            // An update writes the bundle again.
            await DockerAsync("update", "--cpu-shares", "512", container.Id);
            await DockerAsync("restart", "-t", "0", container.Id);
            container = Containers.Find(container.Id)!;
        }

        var (process, mounts) = ($"/proc/{container.Pid}", MountsOf(container));
        var linux = JsonNode.Parse(File.ReadAllText(Path.Combine(container.ChangesFolder, "..", "config.json")))!["linux"]!;
        using var scope = Assert.EnterMultipleScope();

        // The bundle also has the paths that this kernel lacks.
        Assert.That(linux["maskedPaths"]!.AsArray().Select(path => $"{path}"), Is.EquivalentTo(s_masked));
        Assert.That(linux["readonlyPaths"]!.AsArray().Select(path => $"{path}"), Is.EquivalentTo(s_readOnly));
        Assert.That(
            mounts.Keys.Where(path => !path.StartsWith("/sys/fs/cgroup/", StringComparison.Ordinal)),
            Is.EquivalentTo(s_masked.Concat(s_readOnly).Where(Path.Exists).Concat(
                ["/", "/proc", "/sys", "/sys/fs/cgroup", "/dev", "/dev/pts", "/dev/mqueue", "/dev/shm", "/etc/hosts", "/etc/hostname",
                    "/etc/resolv.conf"])));
        AssertMount("/proc", "proc rw nosuid nodev noexec");
        AssertMount("/sys", "sysfs ro nosuid nodev noexec");
        AssertMount("/dev", "tmpfs rw nosuid");
        AssertMount("/dev/pts", "devpts rw nosuid noexec");
        AssertMount("/dev/mqueue", "mqueue rw nosuid nodev noexec");
        AssertMount("/dev/shm", "tmpfs rw nosuid nodev noexec");
        s_readOnly.Where(Path.Exists).ToList().ForEach(path => AssertMount(path, "proc ro"));
        s_masked.Where(Directory.Exists).ToList().ForEach(path => AssertMount(path, "tmpfs ro"));
        s_masked.Where(File.Exists).ToList().ForEach(path => AssertMount(path, "source=/null"));
        mounts.Keys.Where(path => path.StartsWith("/sys/fs/cgroup/", StringComparison.Ordinal) || mounts[path].Contains("cgroup2"))
            .ToList().ForEach(path => AssertMount(path, "ro nosuid nodev noexec"));

        Assert.That(
            (await DockerAsync("exec", container.Id, Busybox, "find", "/dev", "-type", "c",
                "-exec", Busybox, "stat", "-c", "%n %t:%T", "{}", "+",
                "-o", "-type", "b", "-print")).Split('\n', StringSplitOptions.RemoveEmptyEntries),
            Is.EquivalentTo(
                ["/dev/null 1:3", "/dev/zero 1:5", "/dev/full 1:7", "/dev/random 1:8", "/dev/urandom 1:9", "/dev/tty 5:0",
                    "/dev/pts/ptmx 5:2"]));
        Assert.That(
            string.Join(", ", linux["resources"]!["devices"]!.AsArray().Select(rule =>
                $"{((bool)rule!["allow"]! ? "+" : "-")}{rule["type"]}{rule["major"]}:{rule["minor"]} {rule["access"]}")),
            Is.EqualTo("-: rwm, +c: m, +b: m, +c1:3 rwm, +c1:5 rwm, +c1:7 rwm, +c1:8 rwm, +c1:9 rwm, "
                + "+c5:0 rwm, +c5:1 rwm, +c5:2 rwm, +c136: rwm"));

        const ulong Defaults = 0xa80425fb;
        Assert.That(
            ((string[])["CapInh", "CapPrm", "CapEff", "CapBnd", "CapAmb", "Seccomp"]).Select(field => StatusOf(process, field)),
            Is.EqualTo(new ulong[] { 0, Defaults, Defaults, Defaults, 0, 2 }));
        foreach (var kind in (string[])["mnt", "pid", "ipc", "uts", "net"])
        {
            Assert.That(new FileInfo($"{process}/ns/{kind}").LinkTarget, Is.Not.EqualTo(new FileInfo($"/proc/self/ns/{kind}").LinkTarget));
        }

        void AssertMount(string path, string words) =>
            Assert.That(mounts.GetValueOrDefault(path, []), Is.SupersetOf(words.Split(' ')), path);
    }

    [Test]
    public async Task All_capabilities_are_those_that_the_host_has()
    {
        const ulong NetRaw = 1 << 13;
        var container = await RunAsync("--cap-add", "ALL", "--cap-drop", "NET_RAW");
        Assert.That(StatusOf($"/proc/{container.Pid}", "CapBnd"), Is.EqualTo(StatusOf("/proc/self", "CapBnd") & ~NetRaw));
        Assert.That(MountsOf(container)["/proc/sys"], Has.Member("ro"));
    }

    private static ulong StatusOf(string process, string field) => ulong.Parse(
        File.ReadLines($"{process}/status").First(line => line.StartsWith(field + ":", StringComparison.Ordinal))[(field.Length + 1)..],
        NumberStyles.HexNumber,
        CultureInfo.InvariantCulture);

    /// <summary>The type, source and flags of the uppermost mount at each path.</summary>
    private static Dictionary<string, string[]> MountsOf(ContainerRecord container) =>
        File.ReadLines($"/proc/{container.Pid}/mountinfo").Select(line => line.Split(' ')).GroupBy(fields => fields[4])
            .Select(stack => stack.Last()).ToDictionary(
                fields => fields[4],
                string[] (fields) => [fields[Array.IndexOf(fields, "-") + 1], $"source={fields[3]}", .. fields[5].Split(',')]);

    private async Task<ContainerRecord> RunAsync(params string[] options) =>
        Containers.Find((await DockerAsync(["run", "-d", "--network", "none", .. options, "box:1", Busybox, "sleep", "1000"])).Trim())!;
}
