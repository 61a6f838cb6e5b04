using SwarmNet.Engine.Networks;

namespace SwarmNet.Engine.Tests.Networks;

public sealed class SysctlFilesTests
{
    [TestCase(null)]
    [TestCase(null, "etc/sysctl.conf:#net.ipv4.ip_forward=1", "etc/sysctl.d/a.conf.bak:net.ipv4.ip_forward=1")]
    [TestCase("1", "etc/sysctl.d/a.conf:\uFEFF  -net/ipv4/ip_forward\t= 1 \r\n")]
    [TestCase("0", "usr/lib/sysctl.d/a.conf:net.ipv4.ip_forward=1", "run/sysctl.d/b.conf:net.ipv4.ip_forward=0")]
    [TestCase("1", "usr/lib/sysctl.d/b.conf:net.ipv4.ip_forward=1", "etc/sysctl.d/a.conf:net.ipv4.ip_forward=0")]
    [TestCase(null, "usr/lib/sysctl.d/a.conf:net.ipv4.ip_forward=1", "etc/sysctl.d/a.conf:")]
    [TestCase("1", "etc/sysctl.d/z.conf:net.ipv4.ip_forward=0", "etc/sysctl.conf:net.ipv4.ip_forward=1")]
    public void The_last_file_that_is_not_replaced_decides(string? expected, params string[] files)
    {
        using var root = new TemporaryFolder();
        foreach (var parts in files.Select(file => file.Split(':')))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(root[parts[0]])!);
            File.WriteAllText(root[parts[0]], parts[1]);
        }

        Assert.That(SysctlFiles.ValueOf(["net.ipv4.ip_forward"], root.Path), Is.EqualTo(expected));
    }
}
