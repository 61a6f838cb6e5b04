using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Agent.Tests.Executor;
using SwarmNet.EngineApi;
using SwarmNet.Features.SlotVolumes;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.SlotVolumes;

/// <summary>Real containers of an image that has the file <c>/data/seed</c>, and declares <c>/data</c> and <c>/tmp</c> volumes.</summary>
[Category("Kernel")]
public sealed class SlotVolumeNodeTests
{
    [Test]
    public async Task A_volume_outlives_its_task_only_if_that_has_written_to_it()
    {
        await using var node = await StartAsync();
        var idle = Shell("busybox chown -R 33 /data", keeps: true);
        var crashing = Shell("echo row >/data/rows; exit 1", keeps: true);
        await node.AssignAsync(idle, crashing);
        Assert.That((await node.ReachesAsync(idle, TaskState.Complete)).WrittenVolumes, Is.Empty);
        var volume = (await node.ReachesAsync(crashing, TaskState.Failed)).WrittenVolumes.Single();
        Assert.That((volume.Path, volume.IsOfImage), Is.EqualTo(("/data", true)));

        await node.Worker.RemoveAllAsync(CancellationToken.None);
        Assert.That(node.Engine.Volumes.List().Select(one => one.Name), Is.EqualTo([volume.Name]));
        Assert.That(node.Engine.Volumes.IsProtected(volume.Name), Is.True);

        var next = Shell("cat /data/rows /data/seed", keeps: true);
        next.SlotVolumes.Volumes.Add(volume);
        await node.AssignAsync(next);
        await node.ReachesAsync(next, TaskState.Complete);
        Assert.That(await node.LogAsync(next), Is.EqualTo("row\nfrom the image\n"));
    }

    [Test]
    public async Task A_running_task_gets_its_volume_without_a_restart()
    {
        await using var node = await StartAsync();
        var task = Shell("exec sleep 1000", keeps: false);
        await node.AssignAsync(task);
        var container = (await node.ReachesAsync(task, TaskState.Running)).Container;
        task.SlotVolumes = new();
        await node.AssignAsync(task);

        var mount = node.Engine.OwnedBy(task.Id)!.MountPoints.Single(point => point.Destination == "/data");
        File.Delete(Path.Combine(mount.Source, "seed"));
        await TestNode.UntilAsync(() => node.Worker.TaskStatuses.Single().Value.WrittenVolumes.Count > 0);
        var status = await node.ReachesAsync(task, TaskState.Running);
        Assert.That((status.WrittenVolumes.Single().Name, status.Container), Is.EqualTo((mount.Volume, container)));
    }

    [TestCase("echo 1 >/tmp/app.lock; echo 1 >/data/app.pid", null)]
    [TestCase("busybox cp /bin/busybox /data/", null)]
    [TestCase("busybox cp /bin/busybox /data/; echo cat >/data/upload", true)]
    [TestCase("echo cat >/data/upload", false)]
    public async Task Only_data_is_reported_and_with_it_the_image_whose_program_lies_beside_it(string line, bool? hasCopies)
    {
        await using var node = await StartAsync();
        var task = Shell(line, keeps: true);
        await node.AssignAsync(task);
        var written = (await node.ReachesAsync(task, TaskState.Complete)).WrittenVolumes;
        Assert.That(written.Select(volume => (bool?)(volume.CopiedImage == "declared")).SingleOrDefault(), Is.EqualTo(hasCopies));

        await node.Worker.RemoveAllAsync(CancellationToken.None);
        Assert.That(node.Engine.Volumes.List(), Has.Count.EqualTo(written.Count));
    }

    [Test]
    public async Task A_task_does_not_start_on_the_program_of_the_image_that_its_tag_had_before()
    {
        await using var node = await StartAsync();
        var first = Shell("busybox cp /bin/busybox /data/; echo cat >/data/upload", keeps: true);
        await node.AssignAsync(first);
        var volume = (await node.ReachesAsync(first, TaskState.Complete)).WrittenVolumes.Single();
        await node.Images.ImportAsync(TestNode.BusyboxTar(), "declared", null, ["VOLUME /data", "ENV V=2"], null, CancellationToken.None);

        var next = Shell("true", keeps: true);
        next.SlotVolumes.Volumes.Add(volume);
        await node.AssignAsync(next);
        Assert.That((await node.ReachesAsync(next, TaskState.Failed)).Err, Does.Contain("would hide the new image's"));
    }

    [Test]
    public async Task No_prune_deletes_a_named_volume_from_the_start_of_its_task([Values] bool isProtected)
    {
        await using var node = await StartAsync();
        var task = Shell("echo row >/rows/1", keeps: true);
        (task.Slot, task.ProtectsVolumes) = (1, isProtected);
        task.Spec.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Volume, Source = "rows", Target = "/rows" });
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);
        await node.Worker.RemoveAllAsync(CancellationToken.None);
        Assert.That(node.Engine.Volumes.IsProtected("rows"), Is.EqualTo(isProtected));
    }

    private static async Task<TestNode> StartAsync()
    {
        var node = await TestNode.StartAsync(configure: (engine, options) =>
        {
            var host = new NodeHost("node1", engine, new(), NullLoggerFactory.Instance)
            {
                DataRoot = "",
                SwarmState = "",
                TunnelSocket = "",
                Volumes = engine.Volumes,
            };
            return new SlotVolumeNode(host, TimeProvider.System).Configure(options, null!);
        });
        await node.Images.ImportAsync(TestNode.BusyboxTar(), "declared", null, ["VOLUME /data /tmp"], null, CancellationToken.None);
        return node;
    }

    private static SwarmTask Shell(string line, bool keeps) => TestNode.Shell(line, task =>
    {
        task.Spec.Container.Image = "declared";
        task.Spec.Container.StopSignal = "SIGKILL";
        task.SlotVolumes = keeps ? new() : null;
    });
}
