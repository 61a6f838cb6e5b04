using SwarmNet.Engine.Containers;

namespace SwarmNet.Engine.Tests.Containers;

public class ContainerFolderTests
{
    [Test]
    public void A_creation_that_the_disk_refuses_leaves_no_folder([Values("io", "container.json")] string refused)
    {
        using var folder = new TemporaryFolder();

        // An entry of the other kind makes that one write fail, as a full disk does.
        Directory.CreateDirectory(Path.Combine(folder["c"], refused == "io" ? "" : refused));
        File.WriteAllText(Path.Combine(folder["c"], refused, refused == "io" ? "" : "file"), "");
        var file = new ContainerFile { Id = "id", Config = new(), ImageId = "i", Created = DateTimeOffset.UnixEpoch, Cgroup = "" };

        Assert.That(() => Container.Create(folder["c"], file), Throws.InstanceOf<IOException>());
        Assert.That(Directory.Exists(folder["c"]), Is.False);
    }
}
