using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Engine.Tests.Networks;

/// <summary>Networks with driver macvlan and ipvlan, and those that are configuration only.</summary>
[TestFixture]
[Category("Kernel")]
public sealed class LanNetworkTests
{
    private TemporaryFolder _folder = null!;
    private LocalNetworks _networks = null!;
    private HostEdge _edge = null!;

    [SetUp]
    public void Open()
    {
        _folder = new TemporaryFolder();
        File.WriteAllText(_folder["resolv.conf"], "");
        _edge = new HostEdge(new HostEdgeOptions(), NullLogger<HostEdge>.Instance);
        _networks = NewNetworks();
    }

    [TearDown]
    public async Task Close()
    {
        await _networks.DisposeAsync();
        await _edge.DisposeAsync();
        _folder.Dispose();
    }

    [TestCase("macvlan", "", "a network with driver macvlan needs a link of this host to be on: -o parent=eth0")]
    [TestCase("macvlan", "parent=lo", "loopback interface is not a valid macvlan parent link")]
    [TestCase("macvlan", "parent=none7", "the requested parent interface none7 was not found on this host")]
    [TestCase("macvlan", "parent=none7.50", "the requested parent interface none7.50 was not found on this host: make it first, for example with \"ip link add link none7 name none7.50 type vlan id 50\"")]
    [TestCase("macvlan", "macvlan_mode=l2", "requested macvlan mode 'l2' is not valid, 'bridge' mode is the macvlan driver default")]
    [TestCase("ipvlan", "ipvlan_mode=bridge", "requested ipvlan mode 'bridge' is not valid, 'l2' mode is the ipvlan driver default")]
    [TestCase("ipvlan", "macvlan_mode=bridge", "option macvlan_mode is not supported by driver ipvlan: parent and ipvlan_mode are")]
    public void Options_that_do_not_fit_are_refused(string driver, string option, string message) =>
        Assert.That(() => _networks.CreateAsync(Lan("pub", driver, option), default), Throws.TypeOf<ContainerException>().With.Message.EqualTo(message));

    [Test]
    public async Task A_configuration_network_gives_others_what_it_has_and_stays_while_they_are_there()
    {
        var config = await _networks.CreateAsync(Lan("lan-config", "null", "parent=lo") with { IsConfigOnly = true, IPRange = "10.9.0.64/28" }, default);
        var more = new LocalNetwork { Id = "", Name = "shop", Driver = "macvlan", ConfigFrom = "lan-config" };
        Assert.That(() => _networks.CreateAsync(more, default), Throws.TypeOf<ContainerException>().With.Message.StartsWith("loopback interface"), "its options are the configuration's");
        Assert.That(() => _networks.CreateAsync(more with { ConfigFrom = "other" }, default), Throws.TypeOf<ContainerException>().With.Message.EqualTo("configuration network \"other\" does not exist"));

        var shop = await _networks.CreateAsync(more with { Driver = "bridge" }, default);
        Assert.That((shop.Name, shop.Driver, shop.Subnet, shop.IPRange, shop.Gateway, shop.IsConfigOnly), Is.EqualTo(("shop", "bridge", "10.9.0.0/24", "10.9.0.64/28", "10.9.0.1", false)));
        Assert.That(() => _networks.JoinAsync(Container('a', "lan-config"), default), Throws.TypeOf<ContainerException>().With.Message.EqualTo("cannot create endpoint on configuration-only network"));
        Assert.That(() => _networks.RemoveAsync(config.Id, default), Throws.TypeOf<ContainerException>().With.Message.EqualTo("configuration network \"lan-config\" is in use"));
        await _networks.RemoveAsync(shop.Id, default);
        await _networks.RemoveAsync(config.Id, default);
    }

    [Test]
    public async Task Containers_are_on_the_lan_with_addresses_of_the_range_and_keep_them_over_a_restart_of_the_engine()
    {
        using var host = NetworkNamespace.Create(_folder["host"]);
        try
        {
            using (var links = Rtnetlink.Open(host))
            {
                links.Execute(new RtnetlinkBatch().AddLink(new BridgeSpec { Name = "eth0", Up = true }));
            }

            var (first, second, taken) = await host.RunApartAsync(() =>
            {
                _networks.CreateAsync(Lan("pub", "macvlan", "parent=eth0") with { IPRange = "10.9.0.64/28", AuxiliaryAddresses = new Dictionary<string, string> { ["printer"] = "10.9.0.65" } }, default).GetAwaiter().GetResult();
                var one = Join(Container('a', "pub"));
                _networks.DisposeAsync().AsTask().GetAwaiter().GetResult();
                _networks = NewNetworks();
                var again = Join(Container('a', "pub") with { State = ContainerState.Running, Endpoints = one.Endpoints });
                return (one, again, Join(Container('b', "pub")));
            });

            var endpoint = first.Endpoints[0];
            Assert.That((endpoint.Addresses[0], endpoint.Gateway, endpoint.MacAddress, endpoint.Interface), Is.EqualTo(("10.9.0.66/24", "10.9.0.1", "02:42:0a:09:00:42", "eth0")));
            Assert.That(second.Endpoints[0].Addresses, Is.EqualTo(endpoint.Addresses));
            Assert.That(taken.Endpoints[0].Addresses[0], Is.EqualTo("10.9.0.67/24"));
            Assert.That(first.HostAddress, Is.Null, "it does not go through the host");
        }
        finally
        {
            await _networks.LeaveAsync(new string('a', 64), default);
            await _networks.LeaveAsync(new string('b', 64), default);
            NetworkNamespace.Delete(_folder["host"]);
        }
    }

    [Test]
    public async Task A_gateway_priority_that_prefers_a_lan_is_refused()
    {
        using var host = NetworkNamespace.Create(_folder["host"]);
        try
        {
            using var links = Rtnetlink.Open(host);
            links.Execute(new RtnetlinkBatch().AddLink(new BridgeSpec { Name = "eth0", Up = true }));
            var networks = new Dictionary<string, EndpointRequest> { ["pub"] = new() { GatewayPriority = 1 } };
            var container = Container('a', "bridge");
            container = container with { Config = container.Config with { Host = container.Config.Host with { Networks = networks } } };

            Assert.That(
                () => host.RunApartAsync(() =>
                {
                    _networks.CreateAsync(Lan("pub", "macvlan", "parent=eth0"), default).GetAwaiter().GetResult();
                    return Join(container);
                }),
                Throws.TypeOf<ContainerException>().With.Message.Contains("cannot prefer the macvlan or ipvlan network pub"));
        }
        finally
        {
            await _networks.LeaveAsync(new string('a', 64), default);
            NetworkNamespace.Delete(_folder["host"]);
        }
    }

    private static LocalNetwork Lan(string name, string driver, string option) => new()
    {
        Id = "",
        Name = name,
        Driver = driver,
        Subnet = "10.9.0.0/24",
        Options = option.Length == 0 ? new Dictionary<string, string>() : new Dictionary<string, string> { [option.Split('=')[0]] = option.Split('=')[1] },
    };

    private static ContainerRecord Container(char id, string network) => new()
    {
        Id = new string(id, 64),
        Config = new ContainerConfig { Name = $"{id}", Host = new HostOptions { NetworkMode = network, Ports = [new PortBinding(80, "tcp", "", 8080)] } },
        State = ContainerState.Created,
    };

    private Sandbox Join(ContainerRecord container) => _networks.JoinAsync(container, default).GetAwaiter().GetResult();

    private LocalNetworks NewNetworks() => new(
        new LocalNetworksOptions { StateFolder = _folder["networks"], NamespaceFolder = _folder["containers"], ResolvConfPath = _folder["resolv.conf"] },
        _edge,
        TimeProvider.System,
        NullLogger<LocalNetworks>.Instance);
}
