using SwarmNet.Engine.Networks;

namespace SwarmNet.Engine.Tests.Networks;

public sealed class SysctlFilesTests
{
    [TestCase(false)]
    [TestCase(false, "etc/sysctl.conf:#net.ipv4.ip_forward=1", "etc/sysctl.d/a.conf.bak:net.ipv4.ip_forward=1")]
    [TestCase(true, "etc/sysctl.d/a.conf:\uFEFF  -net/ipv4/ip_forward\t= 1 \r\n")]
    [TestCase(false, "usr/lib/sysctl.d/a.conf:net.ipv4.ip_forward=1", "run/sysctl.d/b.conf:net.ipv4.ip_forward=0")]
    [TestCase(true, "usr/lib/sysctl.d/b.conf:net.ipv4.ip_forward=1", "etc/sysctl.d/a.conf:net.ipv4.ip_forward=0")]
    [TestCase(false, "usr/lib/sysctl.d/a.conf:net.ipv4.ip_forward=1", "etc/sysctl.d/a.conf:")]
    [TestCase(true, "etc/sysctl.d/z.conf:net.ipv4.ip_forward=0", "etc/sysctl.conf:net.ipv4.ip_forward=1")]
    [TestCase(false, "etc/sysctl.d/a.conf:net.ipv4.ip_forward = 0  # no router")]
    [TestCase(true, "etc/sysctl.d/a.conf:net.ipv4.ip_forward = 1 # router")]
    [TestCase(true, "etc/sysctl.d/a.conf:net.ipv4.ip_forward = 0x1")]
    [TestCase(false, "etc/sysctl.d/a.conf:net.ipv4.ip_forward = 00")]
    [TestCase(false, "etc/sysctl.d/a.conf:net.ipv4.ip_forward = \"0\"")]
    [TestCase(false, "etc/sysctl.d/a.conf:net.ipv4.ip_forward = 1#router")]
    [TestCase(false, "etc/sysctl.d/a.conf:net.ipv4.ip_forward = 1", "etc/sysctl.d/b.conf:net.ipv4.ip_forward = yes")]
    [TestCase(true, "etc/sysctl.d/a.conf:net.*.ip_forward = 1")]
    [TestCase(false, "etc/sysctl.d/a.conf:-net.ipv4.ip_forward\nnet.*.ip_forward = 1")]
    public void The_last_file_that_is_not_replaced_decides(bool expected, params string[] files)
    {
        using var root = new TemporaryFolder();
        foreach (var parts in files.Select(file => file.Split(':')))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(root[parts[0]])!);
            File.WriteAllText(root[parts[0]], parts[1]);
        }

        Assert.That(SysctlFiles.TurnsOn(["net.ipv4.ip_forward"], root.Path), Is.EqualTo(expected));
    }
}
