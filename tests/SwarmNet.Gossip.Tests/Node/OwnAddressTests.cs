using System.Net;
using SwarmNet.Gossip.Node;

namespace SwarmNet.Gossip.Tests;

public sealed class OwnAddressTests
{
    private const string Unusable = "127.0.0.1 ::1 fe80::1 169.254.3.4";

    [TestCase("0.0.0.0", "10.0.0.5", "10.0.0.5")]
    [TestCase("0.0.0.0", "fd00::5 10.0.0.5 10.0.0.5", "10.0.0.5")]
    [TestCase("::", "10.0.0.5", "10.0.0.5")]
    [TestCase("::", "fd00::5", "fd00::5")]
    public void The_only_address_that_others_can_reach_is_chosen(string wildcard, string addresses, string chosen) =>
        Assert.That(Choose(wildcard, $"{addresses} {Unusable}"), Is.EqualTo(IPAddress.Parse(chosen)));

    [TestCase("0.0.0.0", "10.0.0.5 172.18.0.2", "10.0.0.5 on eth0, 172.18.0.2 on eth1; set AdvertiseAddress")]
    [TestCase("::", "10.0.0.5 fd00::5", "10.0.0.5 on eth0, fd00::5 on eth1; set AdvertiseAddress")]
    [TestCase("0.0.0.0", "fd00::5", "bind to :: for IPv6, or set AdvertiseAddress")]
    public void Several_addresses_are_named_and_none_is_guessed(string wildcard, string addresses, string message) =>
        Assert.That(() => Choose(wildcard, $"{addresses} {Unusable}"), Throws.ArgumentException.With.Message.Contains(message));

    private static IPAddress Choose(string wildcard, string addresses) =>
        OwnAddress.Choose(IPAddress.Parse(wildcard), addresses.Split(' ').Select((text, index) => ($"eth{index}", IPAddress.Parse(text))));
}
