using SwarmNet.Engine.Containers;

namespace SwarmNet.Engine.Tests.Containers;

[TestFixture]
public sealed class DefaultModeTests
{
    [TestCase(0, ExpectedResult = 7)]
    [TestCase(5, ExpectedResult = 5)]
    public long The_engine_sets_the_size_of_shared_memory_that_a_container_leaves_open(long size) => ContainerMaker.WithDefaultModes(
        new HostOptions { ShmSize = size }, new() { StateFolder = "/a", RunFolder = "/b", ShmSize = () => 7 }, isCgroup2: true).ShmSize;

    [TestCase("a/b/", ExpectedResult = "/a/b/id")]
    [TestCase("/", ExpectedResult = "/id")]
    [TestCase("../../a/./b/..", ExpectedResult = "/a/id")]
    public string A_cgroup_parent_stays_in_the_hierarchy(string parent) => ContainerMaker.CgroupIn(parent, "id");

    [TestCase("", ExpectedResult = "nosuid,nodev,noexec")]
    [TestCase("""[["exec"],["size","1m"],["noexec"]]""", ExpectedResult = "nosuid,nodev,size=1m,noexec")]
    [TestCase("""[["noexec"],["exec"],["defaults"]]""", ExpectedResult = "nosuid,nodev,exec")]
    [TestCase("""[["slave"],["shared"],["suid"]]""", ExpectedResult = "nodev,noexec,suid,shared")]
    public string The_last_option_of_a_tmpfs_wins(string wire) => string.Join(',', MountPlan.TmpfsFlags(wire));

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
