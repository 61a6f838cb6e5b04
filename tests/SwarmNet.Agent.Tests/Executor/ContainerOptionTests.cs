using System.Text.Json;
using SwarmNet.Engine;
using SwarmNet.Engine.Tests;
using SwarmNet.Protocol;
using MountType = SwarmNet.Protocol.Mount.Types.MountType;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>Options of a service as its container meets them.</summary>
[Category("Kernel")]
public class ContainerOptionTests
{
    [Test]
    public async Task On_the_hosts_network_a_task_has_the_hosts_namespace_names_and_resolver()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("sleep 1000", t =>
        {
            t.Networks.Add(HostNetwork);
            t.Spec.Container.Hosts.Add("host-gateway me my-host");
            t.Spec.Container.DnsConfig = new ContainerSpec.Types.DNSConfig { Nameservers = { "192.0.2.53" }, Search = { "example.com" }, Options = { "ndots:3" } };
        });
        await node.AssignAsync(task);
        var pid = (await node.ReachesAsync(task, TaskState.Running)).Container.Pid;

        Assert.That(new FileInfo($"/proc/{pid}/ns/net").LinkTarget, Is.EqualTo(new FileInfo("/proc/self/ns/net").LinkTarget));
        Assert.That(node.Network.Calls, Has.None.EqualTo("create " + task.Id));
        Assert.That(File.ReadAllText($"/proc/{pid}/root/etc/hosts"), Does.StartWith(File.ReadAllText("/etc/hosts").TrimEnd()).And.EndsWith("\n127.0.0.1\tme my-host\n"));
        Assert.That(File.ReadAllText($"/proc/{pid}/root/etc/resolv.conf"), Is.EqualTo("nameserver 192.0.2.53\nsearch example.com\noptions ndots:3\n"));
        Assert.That(File.ReadAllText($"/proc/{pid}/root/etc/hostname"), Is.EqualTo("node-one\n"));
    }

    [Test]
    public async Task A_task_on_the_hosts_network_keeps_no_others_namespace_alive()
    {
        await using var node = await TestNode.StartAsync();
        var other = TestNode.Shell("sleep 1000");
        await node.AssignAsync(other);
        await node.ReachesAsync(other, TaskState.Running);
        var task = TestNode.Shell("sleep 1000", t => t.Networks.Add(HostNetwork));
        await node.AssignAsync(task);
        var id = (await node.ReachesAsync(task, TaskState.Running)).Container.ContainerId;

        var shim = File.ReadAllText(Path.Combine(node.State, "containers", id, "io/shim")).Split(' ')[0];

        Assert.That(File.ReadAllText($"/proc/{shim}/mountinfo"), Does.Not.Contain(other.Id));
    }

    [Test]
    public async Task The_name_host_gateway_is_the_address_of_the_host()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("cat /etc/hosts", t => t.Spec.Container.Hosts.Add("host-gateway host.docker.internal"));
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);

        Assert.That(await node.LogAsync(task), Does.Contain("\n10.9.8.1\thost.docker.internal\n"));
    }

    [Test]
    public async Task A_task_without_a_way_to_its_host_has_no_host_gateway()
    {
        await using var node = await TestNode.StartAsync();
        node.Network.HostAddress = null;
        var task = TestNode.Shell("", t => t.Spec.Container.Hosts.Add("host-gateway host.docker.internal"));
        await node.AssignAsync(task);

        Assert.That((await node.ReachesAsync(task, TaskState.Rejected)).Err, Does.StartWith("host host.docker.internal: unable to derive the IP value for host-gateway"));
    }

    [Test]
    public async Task Tmpfs_has_its_size_mode_and_options()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("cat /proc/mounts; stat -c '%a %u' /t", t => t.Spec.Container.Mounts.Add(new Mount
        {
            Type = MountType.Tmpfs,
            Target = "/t",
            TmpfsOptions = new Mount.Types.TmpfsOptions { SizeBytes = 1 << 20, Mode = 0x1C0, Options = """[["exec"],["uid","33"]]""" },
        }));
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);

        var log = await node.LogAsync(task);

        Assert.That(log.Split('\n').Single(l => l.Contains(" /t ")), Does.Contain("rw,nosuid,nodev,").And.Contain("size=1024k").And.Not.Contain("noexec"));
        Assert.That(log, Does.EndWith("700 33\n"));
    }

    [Test]
    public async Task A_part_of_a_volume_is_mounted_and_nothing_outside_of_it()
    {
        await using var node = await TestNode.StartAsync();
        var make = TestNode.Shell("mkdir -p '/v/a b/c'; echo part >'/v/a b/c/f'; ln -s /etc /v/out; ln -s 'a b' /v/in", t => t.Spec.Container.Mounts.Add(Part("/v", "")));
        await node.AssignAsync(make);
        await node.ReachesAsync(make, TaskState.Complete);
        var use = TestNode.Shell("cat /p/f /q/c/f", t => t.Spec.Container.Mounts.Add([Part("/p", "a b/c"), Part("/q", "in")]));
        var missing = TestNode.Shell("", t => t.Spec.Container.Mounts.Add(Part("/p", "nope")));
        var outside = TestNode.Shell("ls /p", t => t.Spec.Container.Mounts.Add(Part("/p", "out")));
        await node.AssignAsync(use, missing, outside);

        await node.ReachesAsync(use, TaskState.Complete);
        Assert.That(await node.LogAsync(use), Is.EqualTo("part\npart\n"));
        Assert.That((await node.ReachesAsync(missing, TaskState.Failed)).Err, Does.EndWith("no such file or directory: the volume has no folder nope"));
        Assert.That((await node.ReachesAsync(outside, TaskState.Failed)).Err, Does.EndWith("the subpath out leads out of its volume"));
    }

    [Test]
    public async Task A_folder_of_the_node_can_be_a_volume()
    {
        await using var node = await TestNode.StartAsync();
        using var folder = new TemporaryFolder();
        var task = TestNode.Shell("cat /data/seed; echo x >/data/new", t => t.Spec.Container.Mounts.Add(Device("/data", folder.Path)));
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);
        var other = TestNode.Shell("", t => t.Spec.Container.Mounts.Add(Device("/data", "/tmp")));
        await node.AssignAsync(other);

        Assert.That(await node.LogAsync(task), Is.EqualTo("from the image\n"));
        Assert.That(File.ReadAllText(folder["new"]), Is.EqualTo("x\n"));
        Assert.That(node.Engine.Volumes.Find("dev")!.Path, Is.EqualTo(folder.Path));
        Assert.That((await node.ReachesAsync(other, TaskState.Rejected)).Err, Does.StartWith($"volume dev exists on this node and is {folder.Path}, not /tmp"));
    }

    [TestCase(false, false, "ro ro")]
    [TestCase(true, false, "ro rw")]
    [TestCase(false, true, "ro ro")]
    public async Task What_is_mounted_below_a_read_only_bind_mount_is_as_the_service_says(bool isAlone, bool isForced, string expected)
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("for f in /b /b/shm; do touch $f/x 2>/dev/null && echo rw || echo ro; done", t => t.Spec.Container.Mounts.Add(new Mount
        {
            Type = MountType.Bind,
            Source = "/dev",
            Target = "/b",
            Readonly = true,
            BindOptions = new Mount.Types.BindOptions { ReadonlyNonrecursive = isAlone, ReadonlyForceRecursive = isForced },
        }));
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);
        File.Delete("/dev/shm/x");

        Assert.That((await node.LogAsync(task)).Split('\n', StringSplitOptions.RemoveEmptyEntries), Is.EqualTo(expected.Split(' ')));
    }

    [Test]
    public async Task A_bind_mount_is_made_as_the_service_says()
    {
        await using var node = await TestNode.StartAsync();
        using var folder = new TemporaryFolder();
        var task = TestNode.Shell("", t => t.Spec.Container.Mounts.Add(new Mount
        {
            Type = MountType.Bind,
            Source = folder["made/here"],
            Target = "/b",
            BindOptions = new Mount.Types.BindOptions { CreateMountpoint = true, Nonrecursive = true },
        }));
        await node.AssignAsync(task);
        var id = (await node.ReachesAsync(task, TaskState.Complete)).Container.ContainerId;

        using var bundle = JsonDocument.Parse(File.ReadAllText(Path.Combine(node.State, "containers", id, "config.json")));
        var mount = bundle.RootElement.GetProperty("mounts").EnumerateArray().Single(m => m.GetProperty("destination").GetString() == "/b");

        Assert.That(mount.GetProperty("options").EnumerateArray().Select(o => o.GetString()).Take(2),
            Is.EqualTo(new[] { "bind", "private" }));
        Assert.That(Directory.Exists(folder["made/here"]), Is.True);
    }

    [Test]
    public async Task A_volume_has_its_labels_and_nothing_of_the_image_when_told_so()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("ls /data", t => t.Spec.Container.Mounts.Add(new Mount
        {
            Type = MountType.Volume,
            Source = "empty",
            Target = "/data",
            VolumeOptions = new Mount.Types.VolumeOptions { Nocopy = true, Labels = { ["slot"] = "{{.Task.Slot}}" } },
        }));
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);

        Assert.That(await node.LogAsync(task), Is.Empty);
        Assert.That(node.Engine.Volumes.Find("empty")!.Labels, Is.EqualTo(new Dictionary<string, string> { ["slot"] = "2" }));
    }

    [Test]
    public async Task Its_process_has_the_rights_and_limits_of_the_service()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("", t =>
        {
            var spec = t.Spec.Container;
            spec.Args.Clear();
            spec.Args.Add(["sh", "-c", "cat /proc/self/status /proc/self/oom_score_adj /proc/sys/net/ipv4/ip_unprivileged_port_start; ulimit -Sn; ulimit -Hn"]);
            spec.Labels["a"] = "b";
            spec.CapabilityDrop.Add("ALL");
            spec.CapabilityAdd.Add("NET_ADMIN");
            spec.Privileges = new Privileges { NoNewPrivileges = true };
            spec.Sysctls["net.ipv4.ip_unprivileged_port_start"] = "77";
            spec.OomScoreAdj = 500;
            spec.Ulimits.Add(new ContainerSpec.Types.Ulimit { Name = "nofile", Soft = 100, Hard = 200 });
        });
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);

        var log = await node.LogAsync(task);

        Assert.That(log, Does.Contain("CapBnd:\t0000000000001000\n").And.Contain("NoNewPrivs:\t1\n").And.EndWith("\n500\n77\n100\n200\n"));
        Assert.That(node.Engine.List().Single().Labels["a"], Is.EqualTo("b"));
    }

    [Test]
    public async Task Privileges_and_devices_come_from_the_service_and_never_from_its_image()
    {
        using var folder = new TemporaryFolder();
        File.CreateSymbolicLink(folder["by-id"], "/dev/zero");
        await using var node = await TestNode.StartAsync();
        await node.Images.ImportAsync(
            TestNode.BusyboxTar(), "busybox", null, ["LABEL swarmnet.privileged=true", "LABEL swarmnet.devices=/dev/zero:/dev/given"], null, CancellationToken.None);

        Assert.That(await node.LogAsync(await RunAsync(TaskState.Complete)), Is.Empty);
        Assert.That(await node.LogAsync(await RunAsync(TaskState.Complete, devices: folder["by-id"] + ":/dev/given:r")), Is.EqualTo("1:5\n"));
        Assert.That(await node.LogAsync(await RunAsync(TaskState.Complete, "true", "/dev/zero:/dev/given")), Is.EqualTo("1:5\nmounted\n"));
        var missing = await RunAsync(TaskState.Rejected, "true", "/dev/nope");
        Assert.That((await node.ReachesAsync(missing, TaskState.Rejected)).Err, Does.EndWith("custom device \"/dev/nope\": no such file or directory"));

        async Task<SwarmTask> RunAsync(TaskState end, string privileged = "false", string? devices = null)
        {
            var task = TestNode.Shell("stat -c %t:%T /dev/given; mount -t tmpfs none /tmp && echo mounted; true");
            if (devices is not null)
            {
                task.Spec.Container.Labels[HostAccess.PrivilegedLabel] = privileged;
                task.Spec.Container.Labels[HostAccess.DevicesLabel] = devices;
            }

            await node.AssignAsync(task);
            await node.ReachesAsync(task, end);
            return task;
        }
    }

    [Test]
    public async Task The_first_process_is_an_init_when_asked_for()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("cat /proc/1/cmdline", t => t.Spec.Container.Init = true);
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);

        Assert.That(await node.LogAsync(task), Does.StartWith("/sbin/docker-init\0--\0sh\0"));
    }

    [Test]
    public async Task Output_is_kept_as_the_log_options_say()
    {
        await using var node = await TestNode.StartAsync();
        var none = TestNode.Shell("echo x", t => t.Spec.LogDriver = new Driver { Name = "none" });

        // 200 kB in pieces that each fill a file.
        var few = TestNode.Shell("i=0; while [ $i -lt 20 ]; do dd if=/dev/zero bs=10000 count=1 2>/dev/null | tr '\\0' x; echo; i=$((i+1)); sleep 0.02; done", t =>
            t.Spec.LogDriver = new Driver { Name = "json-file", Options = { ["max-size"] = "5k", ["max-file"] = "2", ["mode"] = "non-blocking" } });
        var burst = TestNode.Shell("seq 3000", t => t.Spec.LogDriver = few.Spec.LogDriver);
        await node.AssignAsync(none, few, burst);
        var ended = await node.ReachesAsync(burst, TaskState.Complete);
        var burstLog = Path.Combine(node.State, "containers", ended.Container.ContainerId, "log");
        Assert.That(Directory.GetFiles(burstLog, "*.json").Select(file => new FileInfo(file).Length), Is.All.LessThan(5300));
        await node.ReachesAsync(none, TaskState.Complete);
        var id = (await node.ReachesAsync(few, TaskState.Complete)).Container.ContainerId;

        Assert.That(() => node.LogAsync(none), Throws.TypeOf<ContainerException>().With.Message.EqualTo("configured logging driver does not support reading"));
        Assert.That(Directory.GetFiles(Path.Combine(node.State, "containers", id, "log"), "*.json"), Has.Length.EqualTo(2));
    }

    [Test]
    public async Task A_terminal_is_there_stays_open_and_passes_the_exit_code_on()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("test -t 0 && test -t 1 && echo terminal; exit 7", t => t.Spec.Container.Tty = true);

        // Ends at the end of its input: without a terminal at once.
        var waits = TestNode.Shell("cat; echo ended", t => t.Spec.Container.Tty = true);
        var open = TestNode.Shell("cat; echo ended", t => t.Spec.Container.OpenStdin = true);
        await node.AssignAsync(task, waits, open);

        Assert.That((await node.ReachesAsync(task, TaskState.Failed)).Err, Is.EqualTo("task: non-zero exit (7)"));
        Assert.That(await node.LogAsync(task), Is.EqualTo("terminal\r\n"));
        foreach (var waiting in new[] { waits, open })
        {
            await node.ReachesAsync(waiting, TaskState.Running);
            waiting.DesiredState = TaskState.Shutdown;
            await node.AssignAsync(waiting);
            await node.ReachesAsync(waiting, TaskState.Shutdown);
            Assert.That(await node.LogAsync(waiting), Is.Empty);
        }
    }

    private static NetworkAttachment HostNetwork => new()
    {
        Network = new Protocol.Network { Id = "h", Spec = new NetworkSpec { Annotations = new Annotations { Name = "host" }, DriverConfig = new Driver { Name = "host" } } },
    };

    private static Mount Part(string target, string path) =>
        new() { Type = MountType.Volume, Source = "parts", Target = target, VolumeOptions = new Mount.Types.VolumeOptions { Subpath = path } };

    private static Mount Device(string target, string folder) => new()
    {
        Type = MountType.Volume,
        Source = "dev",
        Target = target,
        VolumeOptions = new Mount.Types.VolumeOptions { DriverConfig = new Driver { Options = { ["type"] = "none", ["o"] = "bind", ["device"] = folder } } },
    };
}
