using SwarmNet.Engine.Containers;

namespace SwarmNet.Engine.Tests.Containers;

[TestFixture]
public sealed class DefaultModeTests
{
    [TestCase("", "", false, false, "shareable", "private")]
    [TestCase("none", "host", false, true, "none", "host")]
    [TestCase("", "", true, true, "shareable", "private")]
    [TestCase("", "", true, false, "shareable", "")]
    public void The_engine_sets_the_modes_that_a_container_leaves_open(
        string ipc, string cgroup, bool isPrivileged, bool isCgroup2, string expectedIpc, string expectedCgroup)
    {
        var options = new ContainerEngineOptions { StateFolder = "/a", RunFolder = "/b", IpcMode = "shareable", CgroupnsMode = "private" };

        var host = ContainerMaker.WithDefaultModes(
            new HostOptions { IpcMode = ipc, CgroupnsMode = cgroup, Privileged = isPrivileged }, options, isCgroup2);

        Assert.That((host.IpcMode, host.CgroupnsMode), Is.EqualTo((expectedIpc, expectedCgroup)));
    }
}
