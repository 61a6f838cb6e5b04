using System.Net;
using SwarmNet.Agent.Network;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Agent.Tests.Network;

public sealed class IngressNeighboursTests
{
    private static readonly OverlayParameters _ingress = new("id", "ingress", [Range("10.0.0.0/24")], 1450, false, true, false)
    {
        AddressRanges = [Range("10.0.0.0/24"), Range("10.255.0.0/16"), Range("192.168.0.64/26")],
    };

    [TestCase("", ExpectedResult = "")]
    [TestCase("10.0.0.7 10.0.0.3 10.0.0.4 10.0.0.5 10.0.0.6 10.0.0.9 10.0.0.9", ExpectedResult = "10.0.0.3/32 10.0.0.4/30 10.0.0.9/32")]
    [TestCase("10.255.2.9 10.255.3.1 10.255.3.2 10.255.9.1", ExpectedResult = "10.255.2.0/23 10.255.9.0/24")]
    [TestCase("192.168.0.70 10.1.0.1", ExpectedResult = "192.168.0.64/26")]
    public string Routes_cover_the_addresses_in_use(string addresses) =>
        string.Join(' ',
            IngressNeighbours.Cover(addresses.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPAddress.Parse), _ingress));

    [Test]
    public void Five_thousand_tasks_take_few_routes() => Assert.That(
        IngressNeighbours.Cover(Enumerable.Range(2, 5000).Select(n => new IPAddress([10, 255, (byte)(n >> 8), (byte)n])), _ingress)
            .Select(p => $"{p}"),
        Is.EqualTo(new[] { "10.255.0.0/20", "10.255.16.0/22" }));

    private static OverlaySubnet Range(string subnet) => new(4096, IPv4Prefix.Parse(subnet), IPv4Prefix.Parse(subnet).First);
}
