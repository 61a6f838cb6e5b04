using System.Net;
using System.Net.Sockets;
using SwarmNet.Engine.Networks;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Tests.Networks;

[TestFixture]
public sealed class IPv6BindingsTests
{
    [Test]
    public void Bindings_of_a_number_with_an_ipv6_address_become_one_scope()
    {
        var ports = IPv6Bindings.AsScopes([Port("192.0.2.1", 80), Port("::1", 80), Port("192.0.2.1", 81), Port("::1", 82), Port(null, 82)]);

        Assert.That(
            ports.Select(port => $"{port.Port} {port.HostIp} {string.Join(',', port.Scope?.HostIps ?? [])}"),
            Is.EqualTo(["80  192.0.2.1/32,::1/128", "81 192.0.2.1 ", "82  "]));
    }

    [Test]
    public void What_a_scope_cannot_express_is_refused()
    {
        Assert.That(
            () => IPv6Bindings.AsScopes([Port("::1", 53, protocol: ProtocolType.Udp)]),
            Throws.TypeOf<ContainerException>().With.Message.StartsWith("only TCP"));
        Assert.That(
            () => IPv6Bindings.AsScopes([Port("::1", 80), Port("127.0.0.1", 80, target: 81)]),
            Throws.TypeOf<ContainerException>().With.Message.Contains("the same container port"));
    }

    private static PublishedPort Port(string? address, ushort number, ushort target = 80, ProtocolType protocol = ProtocolType.Tcp) =>
        new(protocol, number, [new PortBackend(IPAddress.Parse("172.18.0.2"), target)])
        {
            HostIp = address is null ? null : IPAddress.Parse(address),
        };
}
