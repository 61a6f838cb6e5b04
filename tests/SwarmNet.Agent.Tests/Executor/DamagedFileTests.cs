using System.Diagnostics;
using SwarmNet.Engine.Tests;
using SwarmNet.Engine.Volumes;
using SwarmNet.Protocol;
using MountType = SwarmNet.Protocol.Mount.Types.MountType;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>A damaged file, as power cuts and dying disks leave it, costs what it described and never the node.</summary>
[Category("Kernel")]
public sealed class DamagedFileTests
{
    [Test]
    public async Task A_node_starts_whichever_of_its_files_is_damaged([Values] Damage damage)
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("echo x", t => t.Spec.Container.Mounts.Add(new Mount { Type = MountType.Volume, Source = "data", Target = "/v" }));
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);
        using var folder = new TemporaryFolder();
        var sound = folder["sound"];
        await node.RestartAsync(() => CopyAsync(node.State, sound));

        var random = new Random(TestSeed.Next());
        var files = Directory.GetFiles(sound, "*", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(sound, file)).Where(IsTheNodes).Order().ToList();
        Assert.That(files.Select(Path.GetFileName), Is.SupersetOf(new[] { "repositories.json", "volume.json", "container.json", "tasks.log", "position" }));
        foreach (var file in files)
        {
            try
            {
                await node.RestartAsync(async () =>
                {
                    Directory.Delete(node.State, recursive: true);
                    await CopyAsync(sound, node.State);
                    Harm(Path.Combine(node.State, file), damage, random);
                });
            }
            catch (Exception e)
            {
                Assert.Fail($"The node does not start with {file}: {e}");
            }

            var isTheImages = file.StartsWith("images/configs/", StringComparison.Ordinal) || file.StartsWith("layers/", StringComparison.Ordinal);
            Assert.That(node.Images.List(), Has.Count.EqualTo(isTheImages ? 0 : 1), $"images without {file}");
            Assert.That(node.Engine.Volumes.List(), Has.Count.EqualTo(1), $"volumes without {file}");
        }
    }

    [Test]
    public async Task What_runs_ends_when_nothing_says_any_more_for_whom()
    {
        await using var node = await TestNode.StartAsync();
        var mark = Guid.NewGuid().ToString();
        var task = TestNode.Shell("while true; do sleep 1; done", t => t.Spec.Container.Args.Add(mark));
        await node.AssignAsync(task);
        var id = (await node.ReachesAsync(task, TaskState.Running)).Container.ContainerId;

        // For a moment its first process is still the runtime's.
        await TestNode.UntilAsync(() => TestNode.Processes(mark).Count > 0);
        await node.RestartAsync(() => File.WriteAllTextAsync(Path.Combine(node.State, "containers", id, "container.json"), ""));

        Assert.That(TestNode.Processes(mark), Is.Empty);
        await node.ReachesAsync(task, TaskState.Failed);
    }

    [Test]
    public async Task A_container_with_an_unreadable_record_keeps_all_its_data([Values] bool isMissing)
    {
        await using var node = await TestNode.StartAsync();
        var (_, folder, volume) = await RunWriterAsync(node, "true", TaskState.Complete);
        var record = Path.Combine(folder, "container.json");
        var sound = await File.ReadAllBytesAsync(record);
        await node.RestartAsync(() => isMissing ? Task.Run(() => File.Delete(record)) : File.WriteAllTextAsync(record, ""));
        await node.RestartAsync();
        await node.Images.PruneAsync(_ => true, default);

        Assert.That(node.Engine.UnreadableFolders.Single(), Is.EqualTo(folder));
        Assert.That(File.Exists(record) ? new FileInfo(record).Length : -1, Is.EqualTo(isMissing ? -1 : 0), "the record is untouched");
        Assert.That(File.Exists(Path.Combine(folder, "upper", "file")) && File.Exists(Path.Combine(volume.Path, "file")));
        Assert.That((node.Images.List().Count, node.Engine.Volumes.IsProtected(volume.Name)), Is.EqualTo((1, true)));

        await node.RestartAsync(() => File.WriteAllBytesAsync(record, sound));
        Assert.That((node.Engine.List().Count, node.Engine.UnreadableFolders.Count), Is.EqualTo((1, 0)));
    }

    [Test]
    public async Task A_container_whose_bundle_is_unreadable_starts_and_runs_commands(
        [Values("config.json", "process.json")] string name, [Values("", "zeros", "{\"proc", "null", "{}", null)] string? text)
    {
        await using var node = await TestNode.StartAsync();
        var spec = new ContainerSpec { Image = "busybox", Command = { "sleep", "1000" } };
        var id = (await node.Engine.CreateAsync(new Engine.Containers.ContainerConfig { Spec = spec }, default)).Id;
        var bundle = Path.Combine(node.State, "containers", id, name);
        await (text is null ? Task.Run(() => File.Delete(bundle))
            : File.WriteAllTextAsync(bundle, text == "zeros" ? new string('\0', 5000) : text));
        try
        {
            await node.Engine.StartAsync(id, default);
            await using var exec = await node.Engine.StartExecAsync(id, new Engine.Containers.ExecRequest("echo", "ran"), default);
            Assert.That(await new StreamReader(exec.Output).ReadToEndAsync(), Is.EqualTo("ran\n"));
            Assert.That(File.Exists(bundle + ".damaged"), Is.EqualTo(text is not (null or "" or "zeros")));
        }
        finally
        {
            await node.Engine.RemoveAsync(id, force: true, default);
        }
    }

    [Test]
    public async Task A_container_starts_with_its_data_when_a_power_cut_has_left_only_its_record([Values] bool keepsLengths)
    {
        await using var node = await TestNode.StartAsync();
        var spec = new ContainerSpec
        {
            Image = "busybox",
            Command = { "sh", "-c", "echo run >> /data/runs; exit $(wc -l < /data/runs)" },
            Mounts = { new Mount { Type = MountType.Volume, Target = "/data" } },
        };
        var id = (await node.Engine.CreateAsync(new Engine.Containers.ContainerConfig { Spec = spec }, default)).Id;
        try
        {
            Assert.That(await RunAsync(), Is.EqualTo(1));
            var folder = Path.Combine(node.State, "containers", id);
            var unsynced = new[] { "", "io", "log" }.SelectMany(name => new DirectoryInfo(Path.Combine(folder, name)).GetFiles())
                .Where(file => file is { Name: not "container.json", Length: > 0 });
            await node.RestartAsync(() =>
                Task.WhenAll(unsynced.Select(file => File.WriteAllBytesAsync(file.FullName, new byte[keepsLengths ? file.Length : 0]))));
            Assert.That(await RunAsync(), Is.EqualTo(2));
        }
        finally
        {
            await node.Engine.RemoveAsync(id, force: true, default);
        }

        async Task<int> RunAsync()
        {
            await node.Engine.StartAsync(id, default);
            return await node.Engine.WaitAsync(id, Engine.Containers.WaitCondition.NotRunning, default);
        }
    }

    [Test]
    public async Task An_interrupted_removal_is_finished()
    {
        await using var node = await TestNode.StartAsync();
        var (_, folder, _) = await RunWriterAsync(node, "true", TaskState.Complete);
        await node.RestartAsync(() => Task.Run(() => Directory.Move(folder, folder + ".removed")));
        Assert.That(Directory.GetDirectories(Path.GetDirectoryName(folder)!), Is.Empty);
        Assert.That(node.Engine.Volumes.List(), Is.Empty);
    }

    [Test]
    public async Task After_damage_to_the_task_database_the_manager_decides_what_is_removed([Values] bool isAssigned)
    {
        await using var node = await TestNode.StartAsync();
        var (task, _, _) = await RunWriterAsync(node, "trap exit TERM; sleep 999 & wait", TaskState.Running);
        await node.RestartAsync(() => File.WriteAllTextAsync(Path.Combine(node.State, "worker", "tasks.log"), "damaged"));
        await node.RestartAsync();
        Assert.That((node.Engine.OwnedBy(task.Id)?.IsRunning, node.Engine.Volumes.List().Count), Is.EqualTo(((bool?)false, 1)));

        task.Status.State = TaskState.Running;
        await node.AssignOnlyAsync(isAssigned ? [task] : []);
        Assert.That(node.Engine.Volumes.List(), Has.Count.EqualTo(isAssigned ? 1 : 0));
    }

    private static async Task<(SwarmTask Task, string Folder, VolumeRecord Volume)> RunWriterAsync(
        TestNode node, string then, TaskState state)
    {
        var task = TestNode.Shell(
            $"touch /file /v/file; {then}", t => t.Spec.Container.Mounts.Add(new Mount { Type = MountType.Volume, Target = "/v" }));
        await node.AssignAsync(task);
        var id = (await node.ReachesAsync(task, state)).Container.ContainerId;
        return (task, Path.Combine(node.State, "containers", id), node.Engine.Volumes.List().Single());
    }

    /// <summary>Not what is in images, volumes and containers.</summary>
    private static bool IsTheNodes(string file) => !file.Contains("/_data/", StringComparison.Ordinal) && !file.Contains("/upper/", StringComparison.Ordinal)
        && (!file.StartsWith("layers/", StringComparison.Ordinal) || file.EndsWith(".size", StringComparison.Ordinal));

    private static void Harm(string file, Damage damage, Random random)
    {
        var bytes = File.ReadAllBytes(file);
        switch (damage)
        {
            case Damage.Emptied:
                bytes = [];
                break;
            case Damage.CutOff:
                bytes = bytes[..(bytes.Length / 2)];
                break;
            default:
                random.NextBytes(bytes);
                break;
        }

        File.WriteAllBytes(file, bytes);
    }

    private static async Task CopyAsync(string from, string to)
    {
        using var copy = Process.Start("cp", ["-a", from, to]);
        await copy.WaitForExitAsync();
        Assert.That(copy.ExitCode, Is.Zero);
    }

    public enum Damage
    {
        Emptied,
        CutOff,
        Overwritten,
    }
}
