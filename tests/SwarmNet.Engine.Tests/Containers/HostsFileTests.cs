using System.Net;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Tests.Containers;

public sealed class HostsFileTests
{
    [Test]
    public void An_own_address_has_one_line_that_starts_with_the_full_name()
    {
        var spec = new ContainerSpec { Hosts = { "10.0.1.2 shop-mail-1 mail mail", "192.0.2.9 far" } };
        var sandbox = new Sandbox("/run/netns/task", [IPAddress.Parse("10.0.1.2")], "");

        Assert.That(
            sandbox.HostsFile(spec, "mail.example.com mail"),
            Does.EndWith("ip6-allrouters\n192.0.2.9\tfar\n10.0.1.2\tmail.example.com mail shop-mail-1\n"));
    }
}
