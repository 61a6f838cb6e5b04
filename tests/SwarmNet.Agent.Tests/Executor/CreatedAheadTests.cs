using System.Diagnostics;
using Google.Protobuf;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>The runtime creates the container of a task that waits. Whatever happens meanwhile, it starts once and as it should.</summary>
[Category("Kernel")]
public sealed class CreatedAheadTests
{
    public enum Meanwhile
    {
        Nothing,
        SecretChanges,
        LimitChanges,
        FilesAreOpened,
        ShimIsKilled,
        DaemonRestarts,
    }

    [Test]
    public async Task A_waiting_task_starts_once_with_what_is_current([Values] Meanwhile meanwhile, [Values] bool isEarly)
    {
        await using var node = await TestNode.StartAsync();
        var task = Waiting("cat /run/secrets/key /etc/resolv.conf; exec sleep 99", isEarly);
        await GiveSecretAsync(node, "old\n");
        var (id, created) = await CreateAsync(node, task);
        Assert.That(node.Engine.Find(id)!.State, Is.EqualTo(ContainerState.Created));
        Assert.That(await node.LogAsync(task), Is.Empty);

        await DisturbAsync(node, id, meanwhile);
        task.DesiredState = TaskState.Running;
        await node.AssignAsync(task);

        var pid = (await node.ReachesAsync(task, TaskState.Running)).Container.Pid;
        await TestNode.UntilAsync(() => node.LogAsync(task).Result.Contains("nameserver", StringComparison.Ordinal));
        var secret = meanwhile == Meanwhile.SecretChanges ? "new" : "old";
        Assert.That(await node.LogAsync(task), Is.EqualTo($"{secret}\nnameserver 127.0.0.11\n"));
        Assert.That(pid == created, Is.EqualTo(meanwhile == Meanwhile.Nothing), "whether the created process runs the program");
        Assert.That(pid == created || HasEnded(created), "the dismissed process has ended");
    }

    [Test]
    public async Task A_task_that_never_starts_leaves_no_process([Values] bool isEarly)
    {
        await using var node = await TestNode.StartAsync();
        var task = Waiting("true", isEarly);
        await GiveSecretAsync(node, "old\n");
        var (id, created) = await CreateAsync(node, task);

        task.DesiredState = TaskState.Shutdown;
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Shutdown);

        Assert.That(HasEnded(created));
        Assert.That(TestNode.Processes(id), Is.Empty);
    }

    [Test]
    public async Task A_missing_program_fails_the_start_and_not_the_preparation()
    {
        await using var node = await TestNode.StartAsync();
        var task = Waiting("", isEarly: true);
        task.Spec.Container.Command.Add("/missing");
        await GiveSecretAsync(node, "old\n");
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Ready);

        task.DesiredState = TaskState.Running;
        await node.AssignAsync(task);

        Assert.That((await node.ReachesAsync(task, TaskState.Failed)).Err, Does.Contain("/missing"));
    }

    [Test]
    public async Task A_task_with_a_volume_is_not_created_beside_its_predecessor()
    {
        await using var node = await TestNode.StartAsync();
        var task = Waiting("true", isEarly: false);
        task.Spec.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Volume, Source = "rows", Target = "/data" });
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Ready);

        Assert.That(node.Engine.CanCreateAhead(node.Engine.OwnedBy(task.Id)!.Id), Is.False);
    }

    private static SwarmTask Waiting(string line, bool isEarly) => TestNode.Shell(line, task =>
    {
        (task.DesiredState, task.Identity) = (TaskState.Ready, new TaskIdentity { IsPreparedEarly = isEarly });
        task.Lineage = new TaskLineage();
        task.Spec.Container.StopSignal = "SIGKILL";
        task.Spec.Container.Secrets.Add(new SecretReference { SecretId = "s", File = new FileTarget { Name = "key", Mode = 0x100 } });
    });

    private static async Task GiveSecretAsync(TestNode node, string value)
    {
        var secret = new Secret { Id = "s", Spec = new SecretSpec { Data = ByteString.CopyFromUtf8(value) } };
        var message = new AssignmentsMessage { Type = AssignmentsMessage.Types.Type.Incremental };
        message.Changes.Add(new AssignmentChange { Assignment = new Assignment { Secret = secret } });
        await node.Worker.ApplyAsync(message, CancellationToken.None);
    }

    private static async Task<(string Id, int Pid)> CreateAsync(TestNode node, SwarmTask task)
    {
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Ready);
        var id = node.Engine.OwnedBy(task.Id)!.Id;
        await TestNode.UntilAsync(() => PidIn(node, id, "pid") > 0);
        return (id, PidIn(node, id, "pid"));
    }

    private static async Task DisturbAsync(TestNode node, string id, Meanwhile meanwhile)
    {
        switch (meanwhile)
        {
            case Meanwhile.SecretChanges:
                await GiveSecretAsync(node, "new\n");
                break;
            case Meanwhile.LimitChanges:
                await node.Engine.UpdateAsync(id, null, host => host with { PidsLimit = 77 }, CancellationToken.None);
                break;
            case Meanwhile.FilesAreOpened:
                (await node.Engine.OpenFilesAsync(id, FileAccess.Write, CancellationToken.None)).Dispose();
                break;
            case Meanwhile.ShimIsKilled:
                var pid = PidIn(node, id, "shim");
                using (var shim = Process.GetProcessById(pid))
                {
                    shim.Kill();
                }

                await TestNode.UntilAsync(() => !Directory.Exists($"/proc/{pid}"));
                break;
            case Meanwhile.DaemonRestarts:
                await node.RestartAsync();
                await GiveSecretAsync(node, "old\n");
                break;
        }
    }

    private static int PidIn(TestNode node, string id, string name) =>
        Path.Combine(node.State, "containers", id, "io", name) is var file && File.Exists(file)
        && int.TryParse(File.ReadAllText(file).Split(' ')[0], out var pid) ? pid : 0;

    private static bool HasEnded(int pid)
    {
        using var process = Linux.PidFd.TryOpen(pid);
        return process?.HasExited != false;
    }
}
