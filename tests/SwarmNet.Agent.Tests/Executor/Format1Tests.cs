using System.Text.Json.Nodes;
using Google.Protobuf;
using SwarmNet.Protocol;
using MountType = SwarmNet.Protocol.Mount.Types.MountType;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>Containers of state format 1 at an upgrade. Their files are rewritten into that format while no daemon runs.</summary>
[Category("Kernel")]
public sealed class Format1Tests
{
    private const string Loop = "trap 'exit 3' TERM; echo up; while true; do sleep 0.1; done";

    private static readonly string[] _fields =
    [
        "Id", "ImageId", "Created", "Command", "Environment", "Hostname", "WorkingFolder", "User", "Lower", "NetworkNamespace", "BootId",
        "StartedAt", "FinishedAt", "ExitCode", "Error",
    ];

    [Test]
    public async Task A_running_container_is_adopted_and_can_be_stopped()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell(
            Loop, t => t.Spec.Container.Mounts.Add(new Mount { Type = MountType.Volume, Source = "data", Target = "/v" }));
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Running);
        var before = node.Engine.OwnedBy(task.Id)!;
        var stored = task.Clone();
        stored.LogDriver = new Driver { Name = "json-file", Options = { ["max-size"] = "1m", ["ignored-in-format-1"] = "x" } };
        await node.RestartAsync(() => DowngradeAsync(node, before.Id, stored));

        var after = node.Engine.OwnedBy(task.Id)!;
        Assert.That((after.Id, after.Name, after.Pid, after.IsRunning), Is.EqualTo((before.Id, before.Name, before.Pid, true)));
        Assert.That(after.Labels, Is.EquivalentTo(before.Labels));
        Assert.That(after.MountPoints, Is.EqualTo(before.MountPoints));
        Assert.That(after.Config.LogDriver.Options.Keys, Is.EqualTo(new[] { "max-size" }));

        await node.RestartAsync();
        await TestNode.UntilAsync(() => node.LogAsync(task).GetAwaiter().GetResult().Length > 0);
        task.DesiredState = TaskState.Shutdown;
        await node.AssignAsync(task);
        Assert.That((await node.ReachesAsync(task, TaskState.Shutdown)).Container.ExitCode, Is.EqualTo(3));
        Assert.That(await node.LogAsync(task), Is.EqualTo("up\n"));
        Assert.That(Directory.GetFiles(node.State, "*.damaged", SearchOption.AllDirectories), Is.Empty);
    }

    [Test]
    public async Task A_container_that_was_only_prepared_starts_with_a_current_bundle()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell(
            "cat /data/seed", t => t.Spec.Container.Mounts.Add(new Mount { Type = MountType.Volume, Source = "data", Target = "/data" }));
        task.DesiredState = TaskState.Ready;
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Ready);
        var id = node.Engine.OwnedBy(task.Id)!.Id;
        await node.RestartAsync(() =>
        {
            // Format 1 filled volumes at the start.
            File.Delete(Path.Combine(node.State, "volumes", "data", "_data", "seed"));
            return DowngradeAsync(node, id, task);
        });

        task.DesiredState = TaskState.Running;
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);
        Assert.That((node.Engine.OwnedBy(task.Id)!.Id, await node.LogAsync(task)), Is.EqualTo((id, "from the image\n")));
    }

    [Test]
    public async Task A_running_container_whose_files_are_damaged_is_ended()
    {
        await using var node = await TestNode.StartAsync();
        var mark = Guid.NewGuid().ToString();
        var task = TestNode.Shell(Loop, t => t.Spec.Container.Args.Add(mark));
        await node.AssignAsync(task);
        var id = (await node.ReachesAsync(task, TaskState.Running)).Container.ContainerId;
        await node.RestartAsync(async () =>
        {
            await DowngradeAsync(node, id, task);
            await File.WriteAllTextAsync(Path.Combine(node.State, "containers", id, "task.pb"), "");
        });
        await node.ReachesAsync(task, TaskState.Failed);
        await TestNode.UntilAsync(() => TestNode.Processes(mark).Count == 0);
    }

    private static async Task DowngradeAsync(TestNode node, string id, SwarmTask task)
    {
        var folder = Path.Combine(node.State, "containers", id);
        var path = Path.Combine(folder, "container.json");
        var current = JsonNode.Parse(await File.ReadAllTextAsync(path))!;
        var old = new JsonObject(_fields.Select(name => KeyValuePair.Create(name, current[name]?.DeepClone()))) { ["TaskId"] = task.Id };
        await File.WriteAllTextAsync(path, old.ToJsonString());
        await File.WriteAllBytesAsync(Path.Combine(folder, "task.pb"), task.ToByteArray());
        if (current["StartedAt"] is not null)
        {
            File.Delete(Path.Combine(folder, "io", "started"));
            File.Delete(Path.Combine(folder, "io", "lock"));
            Directory.CreateDirectory(Path.Combine(folder, "io", "lock"));
        }
    }
}
