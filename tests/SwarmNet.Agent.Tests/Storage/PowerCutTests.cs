using System.Diagnostics;
using System.Globalization;
using SwarmNet.Agent.Session;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Tests;
using SwarmNet.Engine.Tests.Images;
using SwarmNet.Engine.Volumes;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Storage;

/// <summary>What a power cut would take: whoever deletes a file that is not on the disk yet is charged with what was never written (proc(5), cancelled_write_bytes).</summary>
[Category("Kernel")]
public sealed class PowerCutTests
{
    private TemporaryFolder _image = null!;
    private string _folder = null!;

    // A file system of its own, since this machine's may be kinder than others: by default ext4 writes by itself what File.WriteAllBytes has cut to nothing first.
    [OneTimeSetUp]
    public void MakeDisk()
    {
        _image = new TemporaryFolder();
        using (var disk = File.Create(_image["disk"]))
        {
            disk.SetLength(32 << 20);
        }

        _folder = Directory.CreateDirectory(_image["mounted"]).FullName;
        Run("mkfs.ext4", "-q", _image["disk"]);
        Run("mount", "-o", "loop,noauto_da_alloc", _image["disk"], _folder);
    }

    [OneTimeTearDown]
    public void RemoveDisk()
    {
        Run("umount", _folder);
        _image.Dispose();
    }

    [Test]
    public async Task What_a_node_keeps_is_on_the_disk_when_it_is_there()
    {
        using (var store = new ImageStore(_folder))
        {
            await store.ImportAsync(new MemoryStream(new TarBuilder().File("etc/motd", "hello").ToArray()), "app", "1", [], null, CancellationToken.None);
        }

        new VolumeStore(Path.Combine(_folder, "volumes"), TimeProvider.System, new LogText()).Ensure("data", new Dictionary<string, string>(), "", null);
        RemoteManagersFile.Save(_folder, [new Peer { NodeId = "n1", Addr = "192.0.2.1:2377" }]);
        var record = new ContainerFile { Id = "c1", Config = new(), ImageId = "", Created = default, Cgroup = "" };
        Container.Create(Path.Combine(_folder, "c1"), record).Dispose();
        await File.WriteAllBytesAsync(Path.Combine(_folder, "not flushed"), [0]);

        var files = Directory.GetFiles(_folder, "*", SearchOption.AllDirectories);
        Assert.That(
            files.Select(Path.GetFileName), Is.SupersetOf(["motd", "repositories.json", "volume.json", "state.json", "container.json"]));
        List<string?> lost = [.. files.Where(IsLost).Select(Path.GetFileName)];
        Assert.That(lost, Is.EqualTo(new[] { "not flushed" }));
    }

    [Test]
    public async Task What_the_engine_has_answered_is_there_after_a_power_cut()
    {
        var (disk, state) = (_image["engine.disk"], Directory.CreateDirectory(_image["engine"]).FullName);
        Run("mkfs.ext4", "-q", disk, "32M");
        Run("mount", "-o", "loop,commit=600", disk, state);
        try
        {
            await using var node = await Executor.TestNode.StartAsync(options => options with { StateFolder = state });
            var spec = Executor.TestNode.Shell("sleep 1000").Spec.Container;
            spec.Mounts.Add(new Mount { Type = Mount.Types.MountType.Volume, Source = "data", Target = "/data" });
            var id = (await node.Engine.CreateAsync(new ContainerConfig { Spec = spec }, default)).Id;
            try
            {
                AssertSurvivesCut("create");
                await node.Engine.StartAsync(id, default);
                Assert.That(Contents(state), Has.Some.EndWith("from the image\n"));
                AssertSurvivesCut("start");
                await node.Engine.RenameAsync(id, "other");
                AssertSurvivesCut("rename");
            }
            finally
            {
                await node.Engine.RemoveAsync(id, force: true, default);
            }

            AssertSurvivesCut("rm");
            node.Engine.Volumes.TryRemove("data", () => false);
            AssertSurvivesCut("volume rm");
        }
        finally
        {
            Run("umount", "--lazy", state);
        }

        // A copy of the mounted disk lacks what is only in its file system's page cache.
        void AssertSurvivesCut(string request)
        {
            var cut = Directory.CreateDirectory(_image["cut"]).FullName;
            File.Copy(disk, _image[request]);
            Run("mount", "-o", "loop", _image[request], cut);
            try
            {
                Assert.That(Contents(cut), Is.EqualTo(Contents(state)), request);
            }
            finally
            {
                Run("umount", cut);
            }
        }
    }

    private static List<string> Contents(string state) =>
    [
        .. from name in (string[])["container.json", "volume.json", "seed"]
           from file in Directory.GetFiles(state, name, SearchOption.AllDirectories)
           where !file.Contains(".removed/", StringComparison.Ordinal)
           select $"{Path.GetRelativePath(state, file)}: {File.ReadAllText(file)}",
    ];

    private static void Run(string program, params string[] arguments)
    {
        using var process = Process.Start(program, arguments);
        process.WaitForExit();
        Assert.That(process.ExitCode, Is.Zero, program);
    }

    private static bool IsLost(string file)
    {
        var before = Cancelled();
        File.Delete(file);
        return Cancelled() > before;
    }

    private static long Cancelled() => long.Parse(
        File.ReadLines("/proc/thread-self/io").Single(line => line.StartsWith("cancelled_write_bytes:", StringComparison.Ordinal)).Split(' ')[1], CultureInfo.InvariantCulture);
}
