using System.Net;
using Google.Protobuf;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Network.Ports;
using SwarmNet.Gossip.Tables;
using PortScope = SwarmNet.Overlay.Mesh.PortScope;

namespace SwarmNet.Agent.Tests.Network;

public sealed class ScopedPortTests
{
    private static readonly PortScope s_scope = new([IPNetwork.Parse("10.1.0.0/16"), IPNetwork.Parse("fd00::/8")], null);

    [Test]
    public void A_port_of_a_task_has_its_scope()
    {
        var port = new Protocol.PortConfig { HostIps = { "10.1.0.0/16", "fd00::/8" }, Clients = { "192.0.2.7/32" } };
        Assert.That(ScopeCodec.Of(port), Is.EqualTo(s_scope with { Clients = [IPNetwork.Parse("192.0.2.7/32")] }));
        Assert.That(ScopeCodec.Of(new Protocol.PortConfig()), Is.Null);
    }

    [Test]
    public void Who_does_not_know_scopes_does_not_hear_of_the_port()
    {
        var endpoint = Endpoint(2, new(6, 80, 80), new(6, 8080, 80) { Scope = s_scope }, new(17, 53, 53) { Scope = new(null, []) });
        var bytes = EndpointRecords.ToBytes(endpoint);
        Assert.That(EndpointRecord.Parser.ParseFrom(bytes).IngressPorts.Select(port => port.PublishedPort), Is.EqualTo(new[] { 80 }));
        Assert.That(EndpointRecords.ParseEndpoint("key", bytes)!.Ports, Is.EqualTo(endpoint.Ports));
    }

    [Test]
    public void A_prefix_that_cannot_be_read_allows_nothing()
    {
        var record = new ScopedPorts { Clients = { ByteString.CopyFrom(10, 0, 0, 0, 33), ByteString.CopyFrom(1, 2) } };
        Assert.That(ScopeCodec.Of(record), Is.EqualTo(new PortScope(null, [])));
    }

    [Test]
    public void A_task_of_before_an_update_does_not_keep_the_port_open()
    {
        var names = NetworkNames.Of([Endpoint(2, new PublishedPort(6, 8080, 80)), Endpoint(3, new PublishedPort(6, 8080, 80) { Scope = s_scope }), Endpoint(4, new PublishedPort(6, 8080, 80))]);
        Assert.That(ServiceClaims.Of(names.Endpoints).Single().Port.Scope, Is.EqualTo(s_scope));
    }

    private static NetworkEndpoint Endpoint(int number, params PublishedPort[] ports) =>
        new($"key{number}", $"web.{number}", "web", "id", IPAddress.Parse("10.0.0.99"), IPAddress.Parse($"10.0.0.{number}"), ports, [], [], IsDisabled: false);
}
