using System.Net;
using System.Net.Sockets;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Tests;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using static Tmds.Linux.LibC;
using MountType = SwarmNet.Protocol.Mount.Types.MountType;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>Volumes that are folders of an NFS server, which is the guest's kernel: many a host's has no NFS.</summary>
[GuestFixture]
[Category("Long")]
public sealed class RemoteVolumeTests
{
    [Test]
    public async Task A_folder_of_a_server_is_mounted_for_the_containers_that_use_it_and_nobody_else()
    {
        // In memory: overlayfs cannot write to the guest's root, and NFS cannot export it.
        Environment.SetEnvironmentVariable("TMPDIR", "/run");
        using var exported = new TemporaryFolder();
        File.WriteAllText(exported["file"], "from the server\n");
        Serve(exported.Path);
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell(
            "cat /data/file >/data/copy; touch /read/new || sleep 1000",
            t => t.Spec.Container.Mounts.Add([Remote("data", "/data", ":/", "rw"), Remote("read", "/read", ":/", "ro")]));
        var missing = TestNode.Shell("", t => t.Spec.Container.Mounts.Add(Remote("missing", "/data", ":/nope", "rw")));
        await node.AssignAsync(task, missing);

        await node.ReachesAsync(task, TaskState.Running);
        await TestNode.UntilAsync(() => File.Exists(exported["copy"]) && File.ReadAllText(exported["copy"]) == "from the server\n");
        Assert.That(MountTable.List().Select(mount => mount.FileSystemType), Has.None.StartsWith("nfs4"));
        Assert.That(
            (await node.ReachesAsync(missing, TaskState.Failed)).Err,
            Does.Contain("error while mounting volume 'missing': mount nfs on ").And.EndsWith("No such file or directory (ENOENT)."));
        await node.Worker.RemoveAllAsync(CancellationToken.None);
        node.Engine.Volumes.TryRemove("data", () => false);
        Assert.That(
            Directory.GetFiles(exported.Path).Select(Path.GetFileName),
            Is.EquivalentTo(new[] { "file", "copy" }),
            "nothing came from the image or through the read-only mount, and nothing went with the volume");
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task A_server_that_does_not_answer_holds_up_neither_stop_nor_removal([Values] bool isRemoved, CancellationToken cancellationToken)
    {
        Environment.SetEnvironmentVariable("TMPDIR", "/run");
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        await using var node = await TestNode.StartAsync();
        var spec = new ContainerSpec { Image = "busybox", Command = { "true" } };
        spec.Mounts.Add(Remote("data", "/data", ":/", $"port={((IPEndPoint)server.LocalEndpoint).Port}"));
        var id = (await node.Engine.CreateAsync(new ContainerConfig { Spec = spec }, cancellationToken)).Id;
        var start = node.Engine.StartAsync(id, cancellationToken);
        using var mounting = await server.AcceptTcpClientAsync(cancellationToken);

        await (isRemoved ? node.Engine.RemoveAsync(id, force: true, cancellationToken) : node.Engine.StopAsync(id, null, cancellationToken));
        Assert.That(async () => await start, Throws.TypeOf<ContainerException>().With.Message.Contains("it was stopped before it ran"));
        if (!isRemoved)
        {
            await node.Engine.RemoveAsync(id, force: false, cancellationToken);
        }
    }

    private static Mount Remote(string name, string target, string device, string option) => new()
    {
        Type = MountType.Volume,
        Source = name,
        Target = target,
        VolumeOptions = new Mount.Types.VolumeOptions
        {
            DriverConfig = new Driver { Options = { ["type"] = "nfs", ["o"] = $"addr=localhost,nfsvers=4.2,{option}", ["device"] = device } },
        },
    };

    private static void Serve(string folder)
    {
        using var setup = System.Diagnostics.Process.Start("sh", ["-c", NfsServer.Script, folder, "127.0.0.1"]);
        setup.WaitForExit();
        Assert.That(setup.ExitCode, Is.Zero);
    }
}
