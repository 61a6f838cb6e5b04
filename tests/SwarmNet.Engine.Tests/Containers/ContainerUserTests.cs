using SwarmNet.Engine.Containers;

namespace SwarmNet.Engine.Tests.Containers;

public sealed class ContainerUserTests
{
    private const string Users = "\uFEFFroot:x:0:0::/root:\r\n1000:x:0:0::/trap:\r\nweb:x:33:34::/srv:\r\n";
    private const string Groups = "2000:x:0:\nstaff:x:50:web\n";

    [TestCase("", "0:0 0 /root")]
    [TestCase("root", "0:0 0 /root")]
    [TestCase("web", "33:34 34,50 /srv")]
    [TestCase("web:", "33:34 34,50 /srv")]
    [TestCase("033", "33:34 34,50 /srv")]
    [TestCase(":staff", "0:50 50 /root")]
    [TestCase("1000", "1000:0 0 /")]
    [TestCase("web:2000", "33:2000 2000 /srv")]
    public void A_user_is_resolved_as_in_Docker(string name, string expected)
    {
        var user = ContainerUser.Resolve(path => path == "/etc/passwd" ? Users : Groups, name, []);
        Assert.That($"{user.Uid}:{user.Gid} {string.Join(',', user.Groups)} {user.Home}", Is.EqualTo(expected));
    }
}
