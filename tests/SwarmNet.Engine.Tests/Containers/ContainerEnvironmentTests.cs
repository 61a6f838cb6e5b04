using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Tests.Containers;

public class ContainerEnvironmentTests
{
    [Test]
    public void An_empty_home_is_the_users()
    {
        var file = new ContainerFile { Id = "i", Config = new(), ImageId = "", Created = default, Cgroup = "", Environment = ["HOME="] };

        Assert.That(ContainerEnvironment.Of(file, "/root"), Does.Contain("HOME=/root"));
    }

    [Test]
    public void A_name_alone_is_kept_and_takes_the_images_variable_away()
    {
        var spec = new ContainerSpec { Env = { "A=1", "B" } };
        var asked = ContainerEnvironment.Asked(spec, new ImageConfig { Env = ["B=2", "C=3"] });
        var file = new ContainerFile { Id = "i", Config = new ContainerConfig { Spec = spec }, ImageId = "", Created = default, Cgroup = "", Hostname = "h", Environment = asked };

        Assert.That(asked, Is.EqualTo(new[] { "A=1", "B", "C=3" }));
        Assert.That(ContainerEnvironment.Of(file, "/root").Skip(1), Is.EqualTo(new[] { "HOSTNAME=h", "HOME=/root", "A=1", "C=3" }));
    }
}
