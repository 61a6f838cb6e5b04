using SwarmNet.Features.Diagnostics;
using SwarmNet.Features.Subnets;
using SwarmNet.Features.Tests.Diagnostics;
using SwarmNet.Manager;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Subnets;

internal sealed class SubnetsTests : WhyFixture
{
    private const string Add = SubnetsFeature.PoolAddLabel;
    private const string Reserve = SubnetsFeature.ReservedLabel;

    [SetUp]
    public void AllocateIngress() => Pass(1);

    [Test]
    public async Task Subnets_keep_clear_of_the_routes_of_every_node()
    {
        Route("n1", "10.0.1.0/24", "10.0.4.77/32");
        Route("n2", "10.0.2.0/23");
        Assert.That(await NetworkAsync("a"), Is.EqualTo(("10.0.5.0/24", "")));

        Swarm.Elect();
        Route("n2");
        Assert.That(await NetworkAsync("b"), Is.EqualTo(("10.0.2.0/24", "")));
        Assert.That(AddressSupply.NextSubnets(Swarm.View, 2).Select(subnet => $"{subnet}"), Is.EqualTo(new[] { "10.0.3.0/24", "10.0.6.0/24" }), "the doctor's forecast");
    }

    [Test]
    public async Task So_do_those_of_ipv6()
    {
        await LabelAsync(Add, "fd00:20::/48");
        Route("n1", "fd00:20::/63");
        var id = Swarm.AddNetwork("dual", ipv6: true);
        Pass(1);
        Assert.That(Swarm.View.Networks.Get(id)!.Ipam.Configs.Select(config => config.Subnet), Is.EqualTo(new[] { "10.0.1.0/24", "fd00:20:0:2::/64" }));
    }

    [Test]
    public async Task The_ingress_network_keeps_clear_of_the_first_host()
    {
        using var folder = new TempFolder();
        var spec = new ClusterSpec { Annotations = new() { Labels = { [Reserve] = "10.0.1.0/24", [Add] = "172.30.0.0/16" } } };
        await using var manager = await ManagerFactory.BootstrapAsync(
            new()
            {
                StateDirectory = folder.Path,
                AdvertiseAddr = "127.0.0.1:2377",
                Routes = ["10.0.0.0/24"],
                ClusterSpec = spec,
                Features = TestFeatures.All,
            },
            default);
        await Wait.Until(manager.Store, view => view.Networks.FindByName("ingress")!.Ipam is not null, "the ingress network has its subnet");
        Assert.That(manager.Store.View.Networks.FindByName("ingress")!.Ipam.Configs[0].Subnet, Is.EqualTo("10.0.2.0/24"));
        Assert.That(manager.Store.View.Cluster!.DefaultAddressPool, Is.EqualTo(new[] { "10.0.0.0/8", "172.30.0.0/16" }));
    }

    [Test]
    public async Task A_node_that_claims_the_whole_pool_blocks_nothing_and_hides_no_other()
    {
        Route("n1", "10.0.1.0/24");
        Route("n2", "10.0.0.0/8", "0.0.0.0/0", "nonsense");
        var (subnet, warning) = await NetworkAsync("a");
        Assert.That(subnet, Is.EqualTo("10.0.2.0/24"));
        Assert.That(warning, Does.StartWith("its subnet 10.0.2.0/24 overlaps the route 10.0.0.0/8 of n2,").And.Contain("--default-addr-pool-add"));

        await LabelAsync(Add, "172.30.0.0/16");
        Assert.That(await NetworkAsync("b"), Is.EqualTo(("172.30.0.0/24", "")));
    }

    [Test]
    public async Task Only_so_many_routes_of_a_node_count()
    {
        Route("n1", [.. Enumerable.Range(1, 200).Select(third => $"10.0.{third}.0/24")]);
        Assert.That((await NetworkAsync("a")).Subnet, Is.EqualTo($"10.0.{NodeRoutes.MaxCount + 1}.0/24"));
    }

    [Test]
    public async Task A_named_subnet_that_collides_is_given_and_told_as_is_a_later_collision()
    {
        Route("n1", "192.168.1.0/24");
        var (subnet, warning) = await NetworkAsync("a", "192.168.0.0/16");
        Assert.That(subnet, Is.EqualTo("192.168.0.0/16"));
        Assert.That(warning, Does.Contain("overlaps the route 192.168.1.0/24 of n1").And.Not.Contain("pool"));

        Swarm.AddNode("n3");
        Route("n3", "10.0.0.128/25");
        Assert.That(Page(Ask.Of(Swarm.View.Nodes.Get("n3")!)), Does.Contain("its route 10.0.0.128/25 overlaps 10.0.0.0/24 of network ingress"));
        Assert.That(Page(Ask.Of(Swarm.View.Networks.FindByName("ingress")!)), Does.Contain("overlaps the route 10.0.0.128/25 of n3"));
        Assert.That(Page(Ask.Of(Swarm.View.Nodes.Get("n2")!)), Does.Not.Contain("route"));
    }

    [Test]
    public async Task Reserved_ranges_are_neither_chosen_nor_given()
    {
        await LabelAsync(Reserve, "10.0.0.0/9, 192.168.0.0/16");
        Route("n1", "10.128.0.0/9");
        Assert.That((await NetworkAsync("a")).Subnet, Is.EqualTo("10.128.0.0/24"), "a collision rather than a reserved range");
        Assert.That(() => NetworkAsync("b", "192.168.7.0/24"), Throws.TypeOf<ControlException>().With.Message.Contains("overlaps 192.168.0.0/16, which is reserved"));
        Assert.That(Page(Ask.Of(Swarm.View.Networks.FindByName("ingress")!)), Does.Contain("which was reserved later"));
    }

    [TestCase(Add, "172.30.0.0/16", "172.30.0.0/24")]
    [TestCase(Reserve, "10.0.0.0/16", "10.1.0.0/24")]
    public async Task A_network_that_waits_gets_its_subnet_as_soon_as_there_is_one(string label, string value, string expected)
    {
        await LabelAsync(Reserve, "10.0.0.0/8");
        Assert.That((await NetworkAsync("a")).Warning, Does.Contain("the address pool is used up: add a pool (`swarm update --default-addr-pool-add CIDR`)"));
        await CreateAsync(Specs.Replicated("web", 1, Swarm.View.Networks.FindByName("a")!.Id));
        Assert.That(Swarm.View.Tasks.All.Single().Status.Err, Does.StartWith("no free subnet for network a: add a pool"));

        await LabelAsync(label, value);
        Pass(2);
        Assert.That(Swarm.Running(Named("web").Id).Single().Networks.Single().Network.Ipam.Configs[0].Subnet, Is.EqualTo(expected));
    }

    [Test]
    public async Task Pools_add_up_and_leave_no_label()
    {
        await LabelAsync(Add, "172.30.0.0/16");
        await LabelAsync(Add, "172.30.0.0/16,172.31.0.0/16");
        Assert.That(Swarm.View.Cluster!.DefaultAddressPool, Is.EqualTo(new[] { "10.0.0.0/8", "172.30.0.0/16", "172.31.0.0/16" }));
        Assert.That(Swarm.View.Cluster.Spec.Annotations.Labels, Is.Empty);
    }

    [TestCase(Add, "172.30.0.0/16,10.9.0.0/16", "10.9.0.0/16: it overlaps with another one")]
    [TestCase(Add, "172.30.0.0/25", "smaller than a subnet of size 24")]
    [TestCase(Add, "172.30.0.1/16", "a list of subnets such as")]
    [TestCase(Reserve, "10/8", "a list of subnets such as")]
    [TestCase(Reserve, "", "a list of subnets such as")]
    public void What_makes_no_sense_changes_nothing(string label, string value, string error)
    {
        var before = Swarm.View.Cluster;
        Assert.That(() => LabelAsync(label, value), Throws.TypeOf<ControlException>().With.Message.Contains(error));
        Assert.That(Swarm.View.Cluster, Is.SameAs(before));
    }

    [Test]
    public async Task The_number_of_pools_is_bounded()
    {
        await LabelAsync(Add, string.Join(',', Enumerable.Range(1, SubnetsFeature.MaxPrefixes - 1).Select(third => $"172.30.{third}.0/24")));
        Assert.That(() => LabelAsync(Add, "172.31.0.0/16"), Throws.TypeOf<ControlException>().With.Message.Contains("can have 256"));
    }

    private void Route(string node, params string[] routes) => Swarm.UpdateNode(node, stored =>
    {
        stored.Description.Routes.Clear();
        stored.Description.Routes.Add(routes);
    });

    private async Task LabelAsync(string label, string value)
    {
        var cluster = Swarm.View.Cluster!.Clone();
        cluster.Spec.Annotations.Labels[label] = value;
        await new ControlApi(Swarm.Store).UpdateClusterAsync(null, cluster.Meta.Version.Index, cluster.Spec, new(), default);
    }

    private async Task<(string? Subnet, string Warning)> NetworkAsync(string name, string subnet = "")
    {
        var spec = new NetworkSpec { Annotations = new() { Name = name }, Ipam = new() { Configs = { new IPAMConfig { Subnet = subnet } } } };
        var before = Swarm.View;
        var created = await new ControlApi(Swarm.Store).CreateNetworkAsync(spec, default);
        Pass(1);
        return (Swarm.View.Networks.Get(created.Id)!.Ipam?.Configs[0].Subnet, AddressSupply.Warning(before, spec));
    }
}
