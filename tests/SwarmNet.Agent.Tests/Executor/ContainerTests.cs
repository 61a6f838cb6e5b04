using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

[Category("Kernel")]
public class ContainerTests
{
    [Test]
    public async Task A_task_runs_ends_and_is_removed()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("echo out; echo err >&2; exit 0");
        await node.AssignAsync(task);

        var status = await node.ReachesAsync(task, TaskState.Complete);

        Assert.That(status.Message, Is.EqualTo("finished"));
        Assert.That((await node.LogAsync(task), await node.LogAsync(task, error: true)), Is.EqualTo(("out\n", "err\n")));
        Assert.That(node.Engine.List().Single().State, Is.EqualTo(ContainerState.Exited));
        Assert.That(node.Network.Calls, Does.Contain("create " + task.Id).And.Contains("remove " + task.Id));
    }

    [Test]
    public async Task Who_opens_standard_output_again_cuts_nothing_off([Values("", "web")] string user)
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell(
            "i=0; while [ $i -lt 50 ]; do echo $i; echo again >/dev/stdout; echo error >/dev/stderr; i=$((i + 1)); done", t => t.Spec.Container.User = user);
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);

        Assert.That(await node.LogAsync(task), Is.EqualTo(string.Concat(Enumerable.Range(0, 50).Select(i => $"{i}\nagain\n"))));
        Assert.That(await node.LogAsync(task, error: true), Is.EqualTo(string.Concat(Enumerable.Repeat("error\n", 50))));
    }

    [Test]
    public async Task A_code_other_than_zero_fails_the_task_with_Dockers_words()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("exit 7");
        await node.AssignAsync(task);

        var status = await node.ReachesAsync(task, TaskState.Failed);

        Assert.That((status.Err, status.Message, status.Container.ExitCode, status.Container.Pid), Is.EqualTo(("task: non-zero exit (7)", "started", 7, 0)));
    }

    [Test]
    public async Task A_program_that_is_not_there_fails_at_starting()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("", t =>
        {
            t.Spec.Container.Command.Add("/no/such/cmd");
        });
        await node.AssignAsync(task);

        var status = await node.ReachesAsync(task, TaskState.Failed);

        Assert.That(status.Err, Does.StartWith("starting container failed: ").And.Contain("/no/such/cmd"));
        Assert.That((status.Message, status.Container.ExitCode), Is.EqualTo(("starting", 127)));
    }

    [Test]
    public async Task What_cannot_be_prepared_is_rejected()
    {
        await using var node = await TestNode.StartAsync();
        var image = TestNode.Shell("", t => t.Spec.Container.Image = "busybox:9.9");
        var mount = TestNode.Shell("", t => t.Spec.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Bind, Source = "/nowhere", Target = "/x" }));
        var user = TestNode.Shell("", t => t.Spec.Container.User = "nobody");
        var signal = TestNode.Shell("", t => t.Spec.Container.StopSignal = "SIGFROB");
        var pulled = TestNode.Shell("", t => (t.Spec.Container.Image, t.Spec.Container.Labels[PullPolicyLabel.Name]) = ("busybox:9.9", "always"));
        await node.AssignAsync(image, mount, user, signal, pulled);

        Assert.That((await node.ReachesAsync(pulled, TaskState.Rejected)).Err, Does.StartWith("the image busybox:9.9 could not be pulled, which swarmnet.pull-policy=always requires: "));
        Assert.That((await node.ReachesAsync(image, TaskState.Rejected)).Err, Does.StartWith("No such image: busybox:9.9"));
        Assert.That((await node.ReachesAsync(mount, TaskState.Rejected)).Err, Is.EqualTo("invalid mount config for type \"bind\": bind source path does not exist: /nowhere"));
        Assert.That((await node.ReachesAsync(user, TaskState.Rejected)).Err, Is.EqualTo("unable to find user nobody: no matching entries in passwd file"));
        Assert.That((await node.ReachesAsync(signal, TaskState.Rejected)).Err, Is.EqualTo("Invalid signal: SIGFROB"));
        Assert.That(node.Engine.List(), Is.Empty);
    }

    [Test]
    public async Task A_task_that_is_prepared_early_has_no_network_and_fills_no_volume_before_its_start([Values] bool hasVolume)
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("cat /data/seed", t => t.DesiredState = TaskState.Ready);
        task.Identity = new TaskIdentity { IsPreparedEarly = true };
        task.Lineage = new TaskLineage { MovedFrom = "elsewhere" };
        var volume = new Mount { Type = Mount.Types.MountType.Volume, Source = "rows", Target = "/data" };
        task.Spec.Container.Mounts.AddRange(hasVolume ? [volume] : []);
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Ready);
        var prepared = node.Engine.OwnedBy(task.Id)?.Id;
        Assert.That(prepared is null, Is.EqualTo(hasVolume));
        Assert.That(node.Network.Calls, hasVolume ? Is.Empty : Is.EqualTo([$"create {task.Id}", $"remove {task.Id}"]));
        Assert.That(Path.Combine(node.State, "volumes", "rows"), Does.Not.Exist);

        await node.RestartAsync();
        task.DesiredState = TaskState.Running;
        await node.AssignAsync(task);
        var status = await node.ReachesAsync(task, TaskState.Complete);
        Assert.That(status.Container.ContainerId, Is.EqualTo(prepared ?? status.Container.ContainerId));
        Assert.That(await node.LogAsync(task), Is.EqualTo("from the image\n"));
        Assert.That(Directory.Exists(Path.Combine(node.State, "volumes", "rows")), Is.EqualTo(hasVolume));
    }

    [Test]
    public async Task The_container_is_as_the_service_says()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("id; hostname; cat /etc/hosts /etc/resolv.conf; env; cat /run/secrets/key /conf; cat /data/seed; ls -ld /run/secrets/key; touch /tmp/x || echo readonly; echo cwd $PWD", t =>
        {
            var spec = t.Spec.Container;
            spec.User = "web";
            spec.Groups.Add("100");
            spec.Hostname = "h-{{.Service.Name}}-{{.Task.Slot}}-{{.Node.Hostname}}";
            spec.Env.Add(["A=slot {{.Task.Slot}}", "B=two", "FROM_IMAGE"]);
            spec.Dir = "/made/here";
            spec.ReadOnly = true;
            spec.Hosts.Add("10.1.2.3 extra");
            spec.Secrets.Add(new SecretReference { SecretId = "s", SecretName = "key", File = new FileTarget { Name = "key", Uid = "33", Gid = "34", Mode = 0x100 } });
            spec.Configs.Add(new ConfigReference { ConfigId = "c", ConfigName = "conf", File = new FileTarget { Name = "conf", Uid = "0", Gid = "0", Mode = 0x124 } });
            spec.Mounts.Add(new Mount { Type = Mount.Types.MountType.Volume, Source = "vol", Target = "/data" });
        });
        var message = new AssignmentsMessage { Type = AssignmentsMessage.Types.Type.Complete };
        message.Changes.Add(new AssignmentChange { Assignment = new Assignment { Secret = new Secret { Id = "s", Spec = new SecretSpec { Data = ByteString.CopyFromUtf8("secret-value\n") } } } });
        message.Changes.Add(new AssignmentChange { Assignment = new Assignment { Config = new Config { Id = "c", Spec = new ConfigSpec { Data = ByteString.CopyFromUtf8("{{if eq (secret `key`) \"secret-value\\n\"}}{{.Service.Name}} config {{env `B`}}{{end}}\n"), Templating = new Driver { Name = "golang" } } } } });
        message.Changes.Add(new AssignmentChange { Assignment = new Assignment { Task = task } });
        await node.Worker.ApplyAsync(message, CancellationToken.None);
        await node.ReachesAsync(task, TaskState.Complete);

        var log = await node.LogAsync(task);

        Assert.That(log, Does.Contain("uid=33(web) gid=34(web) groups=34(web),50(staff),100"));
        Assert.That(log, Does.Contain("h-web-2-node-one\n"));
        Assert.That(log, Does.Contain("10.1.2.3\textra").And.Contain("10.9.8.7\th-web-2-node-one").And.Contain("nameserver 127.0.0.11"));
        Assert.That(log, Does.Contain("A=slot 2").And.Not.Contain("FROM_IMAGE").And.Contain("PATH=/usr/local/sbin:"));
        Assert.That(log, Does.Contain("secret-value").And.Contain("web config two\n").And.Contain("from the image"));
        Assert.That(log, Does.Contain("-r--------    1 web      web").And.Contain("readonly").And.Contain("cwd /made/here"));
        Assert.That(File.ReadAllText(Path.Combine(node.State, "volumes/vol/_data/seed")), Is.EqualTo("from the image\n"));
    }

    [Test]
    public async Task Shutdown_sends_the_stop_signal_and_kills_after_the_grace_period()
    {
        await using var node = await TestNode.StartAsync(options => options with { DefaultStopGrace = TimeSpan.Zero });
        var polite = TestNode.Shell("trap 'echo stopped; exit 3' INT; echo ready; while :; do sleep 0.05; done", t => t.Spec.Container.StopSignal = "SIGINT");
        var deaf = TestNode.Shell("trap '' TERM; echo ready; while :; do sleep 1; done", t => t.Spec.Container.StopGracePeriod = Duration.FromTimeSpan(TimeSpan.FromMilliseconds(300)));
        await node.AssignAsync(polite, deaf);
        foreach (var task in new[] { polite, deaf })
        {
            await node.ReachesAsync(task, TaskState.Running);
            await TestNode.UntilAsync(() => node.LogAsync(task).Result.Contains("ready", StringComparison.Ordinal));
            task.DesiredState = TaskState.Shutdown;
        }

        await node.AssignAsync(polite, deaf);

        Assert.That((await node.ReachesAsync(polite, TaskState.Shutdown)).Container.ExitCode, Is.EqualTo(3));
        Assert.That((await node.ReachesAsync(deaf, TaskState.Shutdown)).Container.ExitCode, Is.EqualTo(137));
        Assert.That(await node.LogAsync(polite), Does.EndWith("stopped\n"));
    }

    [Test]
    public async Task Memory_and_process_limits_hold()
    {
        await using var node = await TestNode.StartAsync();
        var memory = TestNode.Shell("tail /dev/zero", t => t.Spec.Resources = new ResourceRequirements { Limits = new Resources { MemoryBytes = 16 << 20 }, SwapBytes = 0 });
        var pids = TestNode.Shell("for i in $(seq 30); do sleep 20 & done; echo done", t => t.Spec.Container.PidsLimit = 10);
        await node.AssignAsync(memory, pids);

        var status = await node.ReachesAsync(memory, TaskState.Failed);

        Assert.That(status.Err, Is.EqualTo("task: non-zero exit (137): out of memory").Or.EqualTo("task: non-zero exit (1)"), "killed for its memory");
        await TestNode.UntilAsync(() => node.Worker.TaskStatuses.First(s => s.Key == pids.Id).Value.State >= TaskState.Running);
        await TestNode.UntilAsync(() => node.LogAsync(pids, error: true).Result.Contains("can't fork", StringComparison.Ordinal));
    }

    [Test]
    public async Task Each_kill_for_memory_is_reported_also_while_the_task_lives_on()
    {
        await using var node = await TestNode.StartAsync();
        var events = new System.Collections.Concurrent.ConcurrentQueue<string>();
        node.Engine.Happened += happened => events.Enqueue(happened.Action);
        var task = TestNode.Shell(
            "tail /dev/zero; until [ -e /go ]; do sleep 0.1; done; exec tail /dev/zero",
            t => t.Spec.Resources = new ResourceRequirements { Limits = new Resources { MemoryBytes = 16 << 20 }, SwapBytes = 0 });
        await node.AssignAsync(task);
        await TestNode.UntilAsync(() => node.Worker.TaskStatuses.Single().Value is { State: TaskState.Running, OomKills.Count: 1 });
        var container = node.Engine.OwnedBy(task.Id)!;
        Assert.That(container.IsOutOfMemory);

        await File.WriteAllTextAsync($"/proc/{container.Pid}/root/go", "");
        Assert.That((await node.ReachesAsync(task, TaskState.Failed)).OomKills.Count, Is.EqualTo(2));
        Assert.That(events.Where(action => action is "oom" or "die"), Is.EqualTo(["oom", "oom", "die"]));
    }

    [Test]
    public async Task A_killed_process_is_noticed_and_so_is_a_killed_shim()
    {
        await using var node = await TestNode.StartAsync();
        var (first, second) = (TestNode.Shell("sleep 1000"), TestNode.Shell("sleep 1000"));
        await node.AssignAsync(first, second);
        var pid = (await node.ReachesAsync(first, TaskState.Running)).Container.Pid;
        var other = (await node.ReachesAsync(second, TaskState.Running)).Container;
        using (var process = Process.GetProcessById(pid))
        {
            process.Kill();
        }

        var shim = File.ReadAllText(Path.Combine(node.State, "containers", other.ContainerId, "io/shim")).Split(' ')[0];
        using (var process = Process.GetProcessById(int.Parse(shim)))
        {
            process.Kill();
        }

        Assert.That((await node.ReachesAsync(first, TaskState.Failed)).Err, Is.EqualTo("task: non-zero exit (137)"));
        Assert.That((await node.ReachesAsync(second, TaskState.Failed)).Err, Is.EqualTo("task: non-zero exit (137)"));

        // Who reaps it now is the machine's matter.
        Assert.That(File.Exists($"/proc/{other.Pid}/stat") ? File.ReadAllText($"/proc/{other.Pid}/stat") : ") Z ", Does.Contain(") Z "));
    }

    [Test]
    public async Task A_shim_that_does_not_come_up_is_noticed_and_quoted([Values("/bin/sh", "/bin/none")] string program)
    {
        await using var node = await TestNode.StartAsync(options => options with { Shim = [program, "-c", "echo no such luck >&2; exit 3"] });
        var task = TestNode.Shell("true");
        await node.AssignAsync(task);
        Assert.That(
            (await node.ReachesAsync(task, TaskState.Failed)).Err,
            Does.Contain("its shim did not come up: ").And.Contain(program == "/bin/sh" ? "it ended with 3: no such luck" : "No such file"));
    }

    [Test]
    public async Task A_restart_of_the_daemon_loses_nothing_and_restarts_nothing()
    {
        await using var node = await TestNode.StartAsync();
        var lives = TestNode.Shell("echo one; while test ! -e /tmp/go; do sleep 0.05; done; echo two; sleep 1000");
        var ends = TestNode.Shell("while test ! -e /tmp/go; do sleep 0.05; done; echo last; exit 42");
        var dropped = TestNode.Shell("sleep 1000");
        await node.AssignAsync(lives, ends, dropped);
        var before = (await node.ReachesAsync(lives, TaskState.Running)).Container;
        var ending = (await node.ReachesAsync(ends, TaskState.Running)).Container;
        await node.ReachesAsync(dropped, TaskState.Running);
        await TestNode.UntilAsync(() => node.LogAsync(lives).Result.Length > 0);

        await node.RestartAsync(async () =>
        {
            await File.WriteAllTextAsync($"/proc/{before.Pid}/root/tmp/go", "");
            await File.WriteAllTextAsync($"/proc/{ending.Pid}/root/tmp/go", "");
            await TestNode.UntilAsync(() => !Directory.Exists($"/proc/{ending.Pid}"));
        });

        Assert.That((await node.ReachesAsync(ends, TaskState.Failed)).Err, Is.EqualTo("task: non-zero exit (42)"));
        Assert.That((await node.ReachesAsync(lives, TaskState.Running)).Container, Is.EqualTo(before));
        Assert.That(await node.LogAsync(ends), Is.EqualTo("last\n"));
        await TestNode.UntilAsync(() => node.LogAsync(lives).Result == "one\ntwo\n");
        await TestNode.UntilAsync(() => node.Network.Calls.Count(c => c == "enable " + lives.Id) == 2);
        await node.AssignOnlyAsync(lives);
        await TestNode.UntilAsync(() => node.Engine.List().Count == 1);
        Assert.That(node.Engine.List()[0].Pid, Is.EqualTo(before.Pid));
    }

    [Test]
    public async Task A_network_that_is_not_ready_after_a_restart_does_not_fail_what_runs()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("sleep 1000");
        await node.AssignAsync(task);
        var before = (await node.ReachesAsync(task, TaskState.Running)).Container;

        await node.RestartAsync(() =>
        {
            node.Network.FailuresLeft = 1;
            return Task.CompletedTask;
        });
        await TestNode.UntilAsync(() => node.Network.Calls.Count(c => c == "enable " + task.Id) == 2);

        Assert.That((await node.ReachesAsync(task, TaskState.Running)).Container, Is.EqualTo(before));
    }

    [Test]
    public async Task Containers_of_unknown_tasks_are_removed_at_start()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("sleep 1000");
        await node.AssignAsync(task);
        var status = await node.ReachesAsync(task, TaskState.Running);

        await node.RestartAsync(() =>
        {
            File.Delete(Path.Combine(node.State, "worker/tasks.log"));
            return Task.CompletedTask;
        });

        Assert.That(node.Engine.List(), Is.Empty);
        Assert.That(Directory.Exists($"/proc/{status.Container.Pid}"), Is.False);
    }

    [Test]
    public async Task Health_decides_when_it_runs_and_when_it_fails()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("sleep 0.5; touch /tmp/ok; while test ! -e /tmp/bad; do sleep 0.05; done; sleep 1000", t =>
            t.Spec.Container.Healthcheck = new HealthConfig
            {
                Test = { "CMD-SHELL", "test -e /tmp/ok && test ! -e /tmp/bad" },
                Interval = Duration.FromTimeSpan(TimeSpan.FromMilliseconds(100)),
                StartPeriod = Duration.FromTimeSpan(TimeSpan.FromSeconds(30)),
                Retries = 2,
            });
        await node.AssignAsync(task);
        var status = await node.ReachesAsync(task, TaskState.Running);
        Assert.That(node.Engine.List().Single().Health, Is.EqualTo("healthy"));
        Assert.That(File.Exists($"/proc/{status.Container.Pid}/root/tmp/ok"), Is.True);

        await File.WriteAllTextAsync($"/proc/{status.Container.Pid}/root/tmp/bad", "");

        Assert.That((await node.ReachesAsync(task, TaskState.Failed)).Err, Does.EndWith(": dockerexec: unhealthy container"));
    }

    [Test]
    public async Task One_that_may_start_slowly_is_stopped_for_its_health_only_after_a_success()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("sleep 1000", t => t.Spec.Container.Healthcheck =
            new HealthConfig { Test = { "CMD-SHELL", "test -e /tmp/ok" }, Interval = new() { Nanos = 50_000_000 }, Retries = 1 });
        task.Lineage = new() { MayStartSlowly = true };
        await node.AssignAsync(task);
        await TestNode.UntilAsync(() => node.Engine.List().Any(container => container.HealthFailures > 3));
        var flag = $"/proc/{node.Engine.List().Single().Pid}/root/tmp/ok";
        await File.WriteAllTextAsync(flag, "");
        Assert.That((await node.ReachesAsync(task, TaskState.Running)).State, Is.EqualTo(TaskState.Running));

        File.Delete(flag);
        Assert.That((await node.ReachesAsync(task, TaskState.Failed)).Err, Does.EndWith("unhealthy container"));
    }

    [Test]
    public async Task Health_is_probed_early_except_on_new_storage_and_with_a_start_interval()
    {
        await using var node = await TestNode.StartAsync();
        var empty = Directory.CreateDirectory(Path.Combine(node.State, "empty")).FullName;
        var used = Directory.CreateDirectory(Path.Combine(node.State, "used")).FullName;
        await File.WriteAllTextAsync(Path.Combine(empty, ".gitkeep"), "");
        await File.WriteAllTextAsync(Path.Combine(used, "rows"), "");
        await StartAsync(spec => spec.Mounts.Add(new Mount { Type = Mount.Types.MountType.Volume, Source = "filled", Target = "/etc" }));
        await StartAsync(spec => spec.Mounts.Add(new Mount { Source = empty, Target = "/data" }));
        await StartAsync(spec => spec.Healthcheck.StartInterval = spec.Healthcheck.Interval);
        var early = await StartAsync(spec => spec.Mounts.Add(new Mount { Source = used, Target = "/data" }));
        await node.ReachesAsync(early, TaskState.Running);
        Assert.That(node.Engine.List().Count(container => container.Health == "starting"), Is.EqualTo(3));

        async Task<SwarmTask> StartAsync(Action<ContainerSpec> change)
        {
            var task = TestNode.Shell("sleep 1000");
            task.Spec.Container.Healthcheck = new HealthConfig { Test = { "CMD", "true" }, Interval = new() { Seconds = 3600 } };
            change(task.Spec.Container);
            await node.AssignAsync(task);
            await TestNode.UntilAsync(() => node.Engine.OwnedBy(task.Id) is { Health.Length: > 0 });
            return task;
        }
    }

    [Test]
    public async Task One_that_fails_before_it_is_healthy_was_never_running()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("sleep 0.2; exit 3", t => t.Spec.Container.Healthcheck = new HealthConfig { Test = { "CMD", "false" } });
        await node.AssignAsync(task);

        var status = await node.ReachesAsync(task, TaskState.Failed);

        Assert.That((status.Message, status.Err), Is.EqualTo(("starting", "task: non-zero exit (3)")));
    }

    [Test]
    public async Task Sockets_and_devices_can_be_bound_read_only()
    {
        await using var node = await TestNode.StartAsync();
        var path = Path.Combine(node.State, "s");
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        var task = TestNode.Shell("test -S /s && test -c /d && grep ' /s .* ro[, ]' /proc/mounts", t => t.Spec.Container.Mounts.Add(
            [new Mount { Source = path, Target = "/s", Readonly = true }, new Mount { Source = "/dev/null", Target = "/d", Readonly = true }]));
        await node.AssignAsync(task);

        Assert.That((await node.ReachesAsync(task, TaskState.Complete)).State, Is.EqualTo(TaskState.Complete));
    }

    [Test]
    public async Task Its_life_is_told_as_it_goes()
    {
        await using var node = await TestNode.StartAsync();
        var told = new ConcurrentQueue<string>();
        node.Engine.Happened += happened => told.Enqueue($"{happened.Action}{happened.Detail?.Value}");
        var task = TestNode.Shell("trap 'exit 3' TERM; echo >/ready; while :; do sleep 0.1; done", t => t.Spec.Container.Healthcheck = new HealthConfig
        {
            Test = { "CMD-SHELL", "[ -e /ready ]" },
            Interval = Duration.FromTimeSpan(TimeSpan.FromMilliseconds(50)),
            StartPeriod = Duration.FromTimeSpan(TimeSpan.FromMinutes(1)),
        });
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Running);
        await node.AssignOnlyAsync();
        await TestNode.UntilAsync(() => told.Contains("destroy"));
        Assert.That(told, Is.EqualTo(new[] { "create", "start", "health_status: healthy", "kill15", "die3", "stop", "destroy" }));
    }

    [Test]
    public async Task What_it_uses_and_its_processes_are_seen_and_its_end_is_waited_for()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("dd if=/dev/zero of=/dev/shm/x bs=1M count=20 2>/dev/null; sleep 1001 & read x; exit 6", t =>
        {
            t.Spec.Container.OpenStdin = true;
            t.Spec.Resources = new ResourceRequirements { Limits = new Resources { MemoryBytes = 100 << 20 } };
        });
        await node.AssignAsync(task);
        var id = (await node.ReachesAsync(task, TaskState.Running)).Container.ContainerId;
        await TestNode.UntilAsync(() => TestNode.Processes("sleep 1001").Contains("sleep 1001 ") && node.Engine.ReadStats(id) is { MemoryBytes: > 20 << 20, Pids: 2 });
        var stats = node.Engine.ReadStats(id)!;
        Assert.That(stats.MemoryLimitBytes, Is.EqualTo(100 << 20));
        Assert.That(stats.CpuNanoseconds, Is.Positive.And.LessThan(stats.MachineNanoseconds));
        var processes = await node.Engine.ListProcessesAsync(id, ["-eo", "pid,args"], CancellationToken.None);
        Assert.That(processes.Select(row => row[^1]), Is.EqualTo(new[] { "COMMAND", processes[1][^1], "sleep 1001" }));
        await Assert.ThatAsync(() => node.Engine.ListProcessesAsync(id, ["--frob"], CancellationToken.None), Throws.TypeOf<ContainerException>().With.Message.StartsWith("ps: "));

        var end = node.Engine.WaitAsync(id, WaitCondition.NotRunning, CancellationToken.None);
        node.Engine.Kill(id, 9);
        Assert.That(await end, Is.EqualTo(137));
        Assert.That(node.Engine.ReadStats(id), Is.Null);
    }

    [Test]
    public async Task A_process_can_be_run_inside()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("sleep 1000");
        await node.AssignAsync(task);
        var id = (await node.ReachesAsync(task, TaskState.Running)).Container.ContainerId;

        await using var exec = await node.Engine.StartExecAsync(id, new ExecRequest("sh", "-c", "read x; echo $x $B $(hostname); exit 5") { Environment = ["B=b"] }, CancellationToken.None);
        await exec.Input.WriteAsync("hello\n"u8.ToArray());
        using var output = new StreamReader(exec.Output);

        Assert.That(await output.ReadToEndAsync(), Is.EqualTo($"hello b {id[..12]}\n"));
        Assert.That(await exec.WaitAsync(CancellationToken.None), Is.EqualTo(5));
    }

    [Test]
    public async Task A_process_inside_can_have_a_terminal_whose_size_follows_and_all_rights()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("sleep 1000");
        await node.AssignAsync(task);
        var id = (await node.ReachesAsync(task, TaskState.Running)).Container.ContainerId;
        const string Script = "trap 'stty size; exit 7' WINCH; tty; echo $TERM; grep CapEff /proc/self/status; read x; echo got $x; while :; do sleep 0.1; done";

        await using var exec = await node.Engine.StartExecAsync(id, new ExecRequest("sh", "-c", Script) { HasTerminal = true, IsPrivileged = true }, CancellationToken.None);
        await exec.Input.WriteAsync("hello\n"u8.ToArray());
        using var output = new StreamReader(exec.Output);
        var said = new StringBuilder();
        while (!said.ToString().Contains("got hello"))
        {
            said.AppendLine(await output.ReadLineAsync());
        }

        exec.Resize(40, 120);
        Assert.That(await output.ReadLineAsync(), Is.EqualTo("40 120"));
        Assert.That(await exec.WaitAsync(CancellationToken.None), Is.EqualTo(7));
        Assert.That(said.ToString(), Does.Contain("/dev/pts/").And.Contain("\nxterm\n"));
        var everything = File.ReadLines("/proc/1/status").Single(line => line.StartsWith("CapBnd:")).Split('\t')[1];
        Assert.That(said.ToString(), Does.Contain($"CapEff:\t{everything}"));
    }

    [TestCase("/no/such/program", "/no/such/program", 127)]
    [TestCase("/etc", "permission denied", 126)]
    public async Task A_process_inside_that_cannot_start_says_why(string program, string reason, int code)
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("sleep 1000");
        await node.AssignAsync(task);
        var id = (await node.ReachesAsync(task, TaskState.Running)).Container.ContainerId;
        await using var exec = await node.Engine.StartExecAsync(id, new ExecRequest(program), CancellationToken.None);
        Assert.That(await new StreamReader(exec.Error!).ReadToEndAsync(), Does.StartWith("OCI runtime exec failed: ").And.Contain(reason));
        Assert.That(await exec.WaitAsync(CancellationToken.None), Is.EqualTo(code));
    }

    [Test]
    public async Task Twenty_containers_start_and_stop_together()
    {
        await using var node = await TestNode.StartAsync();
        var tasks = Enumerable.Range(0, 20).Select(_ => TestNode.Shell("trap 'exit 0' TERM; while :; do sleep 0.1; done")).ToArray();
        var start = Stopwatch.StartNew();
        await node.AssignAsync(tasks);
        foreach (var task in tasks)
        {
            await node.ReachesAsync(task, TaskState.Running);
        }

        TestContext.Out.WriteLine($"20 running after {start.ElapsedMilliseconds} ms");
        start.Restart();
        await node.AssignOnlyAsync();
        await TestNode.UntilAsync(() => node.Engine.List().Count == 0);
        TestContext.Out.WriteLine($"20 removed after {start.ElapsedMilliseconds} ms");
    }
}
