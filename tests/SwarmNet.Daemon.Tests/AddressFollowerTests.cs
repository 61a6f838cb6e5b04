using System.Net;

namespace SwarmNet.Daemon.Tests;

public sealed class AddressFollowerTests
{
    private const string Before = "eth0=10.1.0.5 eth1=10.2.0.5";
    private const string Renumbered = "eth0=10.1.0.9 eth1=10.2.0.9";

    // The results are the listening, advertised, data path and local addresses.
    [TestCase("", "", "", "0.0.0.0:2377 10.1.0.9:2377 10.1.0.9 10.1.0.9")]
    [TestCase("0.0.0.0:4000", "eth1:5000", "", "0.0.0.0:4000 10.2.0.9:5000 10.2.0.9 10.2.0.9")]
    [TestCase("eth0:4000", "", "eth1", "10.1.0.9:4000 10.1.0.9:4000 10.2.0.9 10.2.0.9")]
    [TestCase("", "10.1.0.5", "", "0.0.0.0:2377 10.1.0.5:2377 10.1.0.5 10.1.0.5")]
    [TestCase("10.1.0.5", "", "", "10.1.0.5:2377 10.1.0.5:2377 10.1.0.5 10.1.0.5")]
    [TestCase("", "eth0", "10.2.0.5", "0.0.0.0:2377 10.1.0.9:2377 10.2.0.5 10.2.0.5")]
    [TestCase("", "192.0.2.77", "", "0.0.0.0:2377 192.0.2.77:2377 192.0.2.77 10.1.0.9")]
    public void Addresses_follow_their_interfaces_unless_the_user_gave_them(
        string listen, string advertise, string dataPath, string expected)
    {
        var file = Join(listen, advertise, dataPath);
        Assert.That(Follow(file, Before), Is.SameAs(file));
        var moved = Follow(file, Renumbered);
        Assert.That(Text(moved), Is.EqualTo(expected));
        Assert.That(moved.HasMoved, Is.EqualTo(moved.AdvertiseAddr != file.AdvertiseAddr));
        Assert.That(Follow(moved, Renumbered), Is.SameAs(moved));
    }

    [TestCase("eth0=10.1.0.4 eth0=10.1.0.5", TestName = "a second address changes nothing")]
    [TestCase("br0=10.1.0.5 eth0=10.9.0.1", TestName = "an address may move to a bridge")]
    [TestCase("eth0=169.254.1.1 eth0=fd00::5", TestName = "neither a link-local address nor the other family replaces it")]
    public void The_address_stays(string host)
    {
        var file = Join("", "", "");
        Assert.That(Follow(file, host), Is.SameAs(file));
    }

    [TestCase("eth0=10.1.0.5", "10.1.0.5")]
    [TestCase("eth0=10.1.0.9", "10.1.0.9")]
    public void The_route_to_the_managers_substitutes_only_until_the_interface_is_back(string back, string expected)
    {
        var away = Follow(Join("", "", ""), "eth1=10.2.0.5", toward: "10.2.0.5");
        Assert.That(away.LocalAddr, Is.EqualTo("10.2.0.5"));
        Assert.That(Follow(away, "eth1=10.2.0.5"), Is.SameAs(away));
        Assert.That(Follow(away, $"{back} eth1=10.2.0.5").LocalAddr, Is.EqualTo(expected));

        var named = Join("", "eth0", "");
        Assert.That(Follow(named, "eth1=10.2.0.5", toward: "10.2.0.5"), Is.SameAs(named), "the user has ruled other interfaces out");
    }

    [Test]
    public void The_configured_address_replaces_a_fixed_advertised_one_that_is_gone_but_never_the_data_path()
    {
        var file = Join("10.1.0.5", "10.1.0.5", "10.2.0.5");
        Assert.That(Follow(file, Before, configured: "10.2.0.5"), Is.SameAs(file));
        Assert.That(Text(Follow(file, Renumbered, configured: "10.1.0.9")), Is.EqualTo("10.1.0.9:2377 10.1.0.9:2377 10.2.0.5 10.2.0.5"));
    }

    [TestCase("10.1.0.5", Before, "0.0.0.0:2377 10.1.0.9:2377 10.1.0.9 10.1.0.9")]
    [TestCase("10.1.0.5", Renumbered, "0.0.0.0:2377 10.1.0.9:2377 10.1.0.9 10.1.0.9")]
    [TestCase("192.0.2.77", Before, "0.0.0.0:2377 192.0.2.77:2377 10.1.0.9 10.1.0.9")]
    public void A_file_of_an_earlier_release_keeps_its_tunnel_end_and_follows(string advertise, string hostAtUpgrade, string expected)
    {
        var folder = Directory.CreateTempSubdirectory("swarmnet-membership").FullName;
        try
        {
            File.WriteAllText(MembershipFile.PathIn(folder), $$"""
                { "ListenAddr": "0.0.0.0:2377", "AdvertiseAddr": "{{advertise}}:2377", "DataPathAddr": "{{advertise}}",
                  "LocalAddr": "10.1.0.5", "IsManager": false }
                """);
            Follow(MembershipFile.Load(folder)!, hostAtUpgrade, toward: "10.1.0.9").Save(folder);
            Assert.That(Text(Follow(MembershipFile.Load(folder)!, Renumbered)), Is.EqualTo(expected));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static MembershipFile Join(string listen, string advertise, string dataPath) =>
        NodeAddresses.Resolve(listen, advertise, dataPath, Host(Before), IPAddress.Parse("10.1.0.5")).ToFile(isManager: false);

    private static MembershipFile Follow(MembershipFile file, string host, string? toward = null, string? configured = null) =>
        new AddressFollower(Host(host), address => Host(host).Exists(h => h.Address.Equals(address)))
        {
            TowardsManager = toward is null ? null : IPAddress.Parse(toward),
            Configured = configured is null ? null : IPAddress.Parse(configured),
        }.Follow(file);

    private static List<HostAddress> Host(string text) =>
        [.. text.Split(' ').Select(entry => entry.Split('=')).Select(parts => new HostAddress(parts[0], IPAddress.Parse(parts[1])))];

    private static string Text(MembershipFile file) => $"{file.ListenAddr} {file.AdvertiseAddr} {file.DataPathAddr} {file.LocalAddr}";
}
