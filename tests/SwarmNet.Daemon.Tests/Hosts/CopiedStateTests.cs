using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;

namespace SwarmNet.Daemon.Tests.Hosts;

public sealed class CopiedStateTests
{
    [Test]
    public void A_container_does_not_start_on_its_volume_in_the_former_data_root()
    {
        var root = Directory.CreateTempSubdirectory().FullName;
        try
        {
            Directory.CreateDirectory($"{root}/old/volumes/db/_data");
            Directory.CreateDirectory($"{root}/new/volumes/db/_data");
            var file = new ContainerFile { Id = "c1", Config = new(), ImageId = "", Created = default, Cgroup = "" };
            using var container = new Container(
                $"{root}/new/containers/c1", file with { MountPoints = [new("volume", "/data", $"{root}/old/volumes/db/_data", "db")] });
            Assert.That(Check, Throws.TypeOf<ContainerException>().With.Message.Contains($"in the former data-root {root}/old"));

            Directory.Move($"{root}/old", $"{root}/aside");
            Directory.CreateSymbolicLink($"{root}/old", $"{root}/new");
            Assert.That(Check, Throws.Nothing);

            void Check() => MountSources.Restore(container, new LayerView([]), isForPolicy: true);
        }
        finally
        {
            Directory.Delete(root, recursive: true);
        }
    }
}
