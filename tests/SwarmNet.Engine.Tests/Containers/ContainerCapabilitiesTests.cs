using SwarmNet.Engine.Containers;

namespace SwarmNet.Engine.Tests.Containers;

public class ContainerCapabilitiesTests
{
    [Test]
    public void Capabilities_start_from_Dockers_set()
    {
        Assert.That(ContainerCapabilities.Of([], []), Has.Count.EqualTo(14).And.Contains("CAP_NET_BIND_SERVICE"));
        Assert.That(ContainerCapabilities.Of(["NET_ADMIN"], ["cap_chown"]), Has.Member("CAP_NET_ADMIN").And.No.Member("CAP_CHOWN"));
        Assert.That(ContainerCapabilities.Of(["KILL"], ["ALL"]), Is.EqualTo(new[] { "CAP_KILL" }));
        Assert.That(ContainerCapabilities.Of(["ALL"], []), Is.EqualTo(ContainerCapabilities.Everything()));
        Assert.That(() => ContainerCapabilities.Of(["NOPE"], []), Throws.TypeOf<ContainerException>());
    }
}
