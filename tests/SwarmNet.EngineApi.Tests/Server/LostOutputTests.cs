using SwarmNet.Engine.Tests;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Linux;

namespace SwarmNet.EngineApi.Tests.Server;

[TestFixture]
[Category("Kernel")]
[Category("Peers")]
internal sealed class LostOutputTests : EmbeddedRuntime
{
    [Test]
    public async Task Output_that_a_full_disk_has_lost_fails_the_attached_command_and_not_the_next()
    {
        // The first run prints while the disk is full, and leaves it empty again.
        const string Dump = $"test -e /ran || {Busybox} cat /dev/zero >/fill; {Busybox} seq 100000; {Busybox} rm -f /fill; : >/ran";
        using var disk = new TemporaryFolder();
        MountTable.Mount("tmpfs", disk.Path, "tmpfs", data: "size=32m");
        try
        {
            await RestartEngineAsync(options => options with { StateFolder = disk["state"] });
            await DockerAsync("create", "--name", "dump", "--network", "none", "box:1", Busybox, "sh", "-c", Dump);

            Assert.That(await DockerCommand.FailAsync(Engine, "start", "-a", "dump"), Does.Contain("output may be missing"));
            Assert.That(await DockerAsync("wait", "dump"), Is.EqualTo("0\n"));
            Assert.That((await DockerAsync("start", "-a", "dump")).Count(c => c == '\n'), Is.EqualTo(100_000));
        }
        finally
        {
            await DockerCommand.TryAsync(Engine, null, "rm", "-f", "dump");
            await RestartEngineAsync(options => options);
            MountTable.Unmount(disk.Path);
        }
    }
}
