using System.Net;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Ports;

namespace SwarmNet.Engine.Tests.Networks;

/// <summary>The daemon's setting <c>ip</c>. The host is only read.</summary>
[TestFixture]
public sealed class DefaultBridgePortTests
{
    private static readonly PortBinding[] s_wanted = [new(80, "tcp", "127.0.0.9", 8080), new(80, "tcp", "", 8081)];

    [TestCase(null, null, "")]
    [TestCase("127.0.0.2", null, "127.0.0.2")]
    [TestCase("127.0.0.2", "", "")]
    [TestCase(null, "127.0.0.1", "127.0.0.1")]
    [TestCase("198.19.64.7", "127.0.0.1", "127.0.0.1")]
    public void A_published_port_keeps_its_address_and_a_new_one_gets_the_setting(string? setting, string? published, string expected)
    {
        PortBinding[] bound = published is null ? [] : [s_wanted[0], s_wanted[1] with { HostIp = published }];
        var address = setting is null ? null : IPAddress.Parse(setting);
        Assert.That(ContainerPorts.DefaultIpOnBridge(s_wanted, bound, address), Is.EqualTo(expected));
    }

    [Test]
    public void An_address_that_the_host_lacks_is_refused_where_a_port_needs_it()
    {
        var missing = IPAddress.Parse("198.19.64.7");
        Assert.That(() => ContainerPorts.DefaultIpOnBridge(s_wanted, [], missing), Throws.Exception.Message.Contains("setting \"ip\""));
        Assert.That(ContainerPorts.DefaultIpOnBridge(s_wanted[..1], [], missing), Is.Empty);
    }
}
