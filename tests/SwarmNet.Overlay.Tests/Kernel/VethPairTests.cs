using System.Net;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Kernel;

[TestFixture]
[Category("Kernel")]
public sealed class VethPairTests
{
    /// <summary>Two new namespaces count their links alike.</summary>
    [Test]
    public void The_ends_never_have_the_same_index_with_which_their_carrier_would_be_late()
    {
        using var net = new TestNet();
        net.Add("a");
        net.Add("b");
        using Rtnetlink portSide = Rtnetlink.Open(net["a"]), targetSide = Rtnetlink.Open(net["b"]);
        var address = IPAddress.Parse("10.9.0.2");
        var pair = new VethPair { PortPrefix = "p", PortNamespace = net["a"], Target = net["b"], InterfaceName = "eth0", Address = address, PrefixLength = 24, Mac = OverlayNetwork.MacOf(address) };
        Assert.That(pair.Ensure(portSide, targetSide), Is.Not.EqualTo(portSide.GetLink(pair.PortName).Index));
    }
}
