using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine;
using SwarmNet.Engine.Volumes;
using static SwarmNet.Agent.Tests.Executor.MountedVolumeTests;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>Volumes with a size, in the guest, whose <c>/run</c> goes with it: many a host's kernel has no quotas.</summary>
[GuestFixture]
[Category("Long")]
public sealed class VolumeSizeTests
{
    [Test]
    public void Each_holds_its_size_where_the_file_system_sees_to_that()
    {
        Shell("mkdir /run/sized && mkfs.ext4 -q -I 256 -O quota,project /run/sized.disk 16M && modprobe loop && mount -o loop /run/sized.disk /run/sized");
        var store = new VolumeStore("/run/sized/volumes", TimeProvider.System, NullLogger.Instance);
        Assert.That(() => Create("one", "1m"), Throws.TypeOf<ContainerException>().With.Message.StartsWith("create one: quota size requested but no quota support"), "it only counts");
        Assert.That(Directory.GetFileSystemEntries("/run/sized/volumes"), Is.Empty);

        Shell("umount /run/sized && mount -o loop,prjquota /run/sized.disk /run/sized");
        string[] files = [Create("one", "1m") + "/file", Create("two", "2m") + "/file"];

        // As root in a container, who may not go beyond quotas.
        Shell($"for f in {string.Join(' ', files)}; do ! setpriv --bounding-set -sys_resource dd if=/dev/zero of=$f bs=64k count=64 2>/dev/null; done");
        Assert.That(files.Select(file => new FileInfo(file).Length), Is.EqualTo(new long[] { 1 << 20, 2 << 20 }).Within(64 << 10));
        Assert.That(() => Create("one", "2m"), Throws.TypeOf<ContainerException>().With.Message.Contains("with other options"));
        store.TryRemove("one", () => false);
        Assert.That(store.List().Select(volume => volume.Name), Is.EqualTo(new[] { "two" }));

        string Create(string name, string size) => store.Create(name, new Dictionary<string, string>(), new Dictionary<string, string> { ["size"] = size }).Path;
    }
}
