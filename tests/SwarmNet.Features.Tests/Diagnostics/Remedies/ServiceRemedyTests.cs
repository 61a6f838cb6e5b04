using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Upgrades;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Diagnostics.Remedies;

/// <summary>The advice for services, names and networks, followed in the simulation.</summary>
internal sealed class ServiceRemedyTests : SimulatedOperator
{
    private Explanation Web => Ask.Of(Named("web"));

    private Explanation Db => Ask.OfName("db", Named("web"));

    [SetUp]
    public void Upgrade() => Swarm.Nodes.ForEach(sim => Swarm.UpdateNode(sim.Id, node =>
    {
        Releases.Run(node, FeatureLevel.Current);
        node.Description.Resources = new() { MemoryBytes = 1L << 30 };
        node.Description.Platform = new() { Os = "linux", Architecture = "amd64" };
    }));

    [TestCase("", "FailureReason: swarm service update --restart-condition")]
    [TestCase("out of memory at its limit", "FailureReason: swarm service update --limit-memory")]
    [TestCase("out of memory", "FailureReason: swarm service update --reserve-memory")]
    [TestCase("dockerexec: unhealthy container", "FailureReason: swarm service update --health-start-period")]
    [TestCase("manifest for web:1 not found", "FailureReason: swarm service update --image")]
    [TestCase("pull access denied", "FailureReason: swarm login", "FailureReason: swarm service update --with-registry-auth")]
    [TestCase("the registry answered 429", "FailureReason: swarm login", "FailureReason: swarm service update --with-registry-auth")]
    public async Task A_task_that_ends_is_replaced_by_a_changed_one(string error, params string[] kinds)
    {
        var limit = error.EndsWith("limit", StringComparison.Ordinal) ? 8 << 20 : 0;
        await CreateAsync(Specs.Replicated("web", 1), spec => spec.Task.Resources = new() { Limits = new() { MemoryBytes = limit } });
        var details = new TaskDetails { OutOfMemory = error.StartsWith("out", StringComparison.Ordinal) };
        var ended = End("web", error, details, error.Length == 0 ? TaskState.Complete : TaskState.Failed);
        await FollowAsync(Web, kinds);
        Assert.That(Swarm.Running(Named("web").Id).Single().Spec, Is.Not.EqualTo(ended.Spec));
        Assert.That(Why("web"), Does.StartWith("ok"));
    }

    [Test]
    public Task A_missing_resource() => WaitsUntilAsync(
        "NodeRefusal: swarm service update --generic-resource-rm",
        spec => spec.Task.Resources = new()
        {
            Reservations = new() { Generic = { new GenericResource { DiscreteResourceSpec = new() { Kind = "gpu", Value = 1 } } } },
        });

    [Test]
    public async Task A_fixed_address_that_has_become_free()
    {
        var network = Swarm.AddNetwork("back");
        foreach (var name in (string[])["db", "web"])
        {
            await CreateAsync(
                Specs.Replicated(name, 1, network), spec => spec.Task.Container.Labels["swarmnet.fixed-address"] = "10.0.1.9");
        }

        Swarm.RemoveService(Named("db").Id);
        Pass(5);
        Assert.That(Features.Identities.IdentityWarnings.Of(Swarm.View, Swarm.View.Services.All.Single().Spec), Has.One.Contain("--force"));
        await FollowAsync(Web, "IdentityWarnings: swarm service update --force");
        Assert.That(Swarm.Running(Named("web").Id).Single().Networks[0].Addresses, Is.EqualTo(["10.0.1.9/24"]));
    }

    [Test]
    public Task Another_platform() => WaitsUntilAsync(
        "NodeRefusal: swarm service update --image",
        spec => spec.Task.Placement = new() { Platforms = { new Platform { Os = "linux", Architecture = "riscv64" } } });

    [Test]
    public Task No_active_node()
    {
        Swarm.Nodes.ForEach(sim => Swarm.UpdateNode(sim.Id, node => node.Spec.Availability = NodeAvailability.Pause));
        return WaitsUntilAsync("NodeRefusal: swarm node update --availability", _ => { });
    }

    [Test]
    public Task A_dependency_that_does_not_exist() => WaitsUntilAsync(
        "TaskReasons: swarm service update --label-rm", spec => spec.Annotations.Labels[ServiceDependency.Label] = "db");

    [Test]
    public async Task A_paused_update_goes_on()
    {
        await CreateAsync(Specs.Replicated("web", 2));
        Swarm.Nodes.ForEach(node => node.Fails = task => task.Spec.Container.Image == "web:2");
        await UpdateAsync("web", spec => spec.Task.Container.Image = "web:2");
        Pass(10);
        Swarm.Nodes.ForEach(node => node.Fails = _ => false);
        await FollowAsync(Web, "ServiceReasons: swarm service update");
        Pass(150);
        Assert.That(Swarm.Running(Named("web").Id).Select(task => task.Spec.Container.Image), Is.EqualTo(["web:2", "web:2"]));
    }

    [Test]
    public async Task Replicas_stop_sharing_a_host()
    {
        Swarm.UpdateNode("n2", node => node.Spec.Availability = NodeAvailability.Pause);
        await CreateAsync(Specs.Replicated("web", 2));
        await RunAsync("swarm", "node", "update", "--availability", "active", "n2");
        await FollowAsync(Web, "SharedHosts: swarm service rebalance");
        Assert.That(Swarm.Running(Named("web").Id).Select(task => task.NodeId), Is.EquivalentTo(["n1", "n2"]));
    }

    [Test]
    public async Task Rebalancing_starts_again()
    {
        Swarm.UpdateNode("n2", node => node.Spec.Availability = NodeAvailability.Pause);
        await CreateAsync(Specs.Replicated("web", 2));
        await RunAsync("swarm", "node", "update", "--availability", "active", "n2");
        Swarm.Nodes[1].Fails = _ => true;
        await RunAsync("swarm", "service", "rebalance", "web");
        Pass(30);
        Swarm.Nodes[1].Fails = _ => false;
        await FollowAsync(Web, "RebalancingFeature: swarm service rebalance");
        Assert.That(Swarm.Running(Named("web").Id).Select(task => task.NodeId), Is.EquivalentTo(["n1", "n2"]));
    }

    [Test]
    public async Task The_labels_of_a_cron_job_take_effect()
    {
        await CreateAsync(Specs.Replicated("web", 0), spec =>
            (spec.Annotations.Labels["swarm.cronjob.enable"], spec.Annotations.Labels["swarm.cronjob.schedule"]) = ("true", "@hourly"));
        await FollowAsync(Web, "SchedulesFeature: swarm service update --restart-condition");
        Assert.That(Why("web"), Does.Contain("runs by the schedule"));
    }

    [Test]
    public async Task A_secret_gets_its_data_back()
    {
        Swarm.Commit(t => t.Create(new Secret { Id = "lost", Spec = new() { Annotations = new() { Name = "key" } } }));
        var reference = new SecretReference { SecretId = "lost", SecretName = "key", File = new() { Name = "key" } };
        await WaitsUntilAsync("EmptyFiles: swarm secret update", spec => spec.Task.Container.Secrets.Add(reference));
    }

    [TestCase("db", "NameReasons: swarm service update --network-add")]
    [TestCase("web", "NameReasons: swarm service update --network-add")]
    [TestCase("neither", "NameReasons: swarm network create", "NameReasons: swarm service update --network-add")]
    public async Task Two_services_get_a_network_in_common(string attached, params string[] kinds)
    {
        var back = Swarm.AddNetwork("back");
        await CreateAsync(Specs.Replicated("web", 1, attached == "web" ? [back] : []));
        await CreateAsync(Specs.Replicated("db", 1, attached == "db" ? [back] : []));
        await FollowAsync(Db, kinds);
        await (attached == "neither" ? RunAsync("swarm", "service", "update", "--network-add", "shared", "db") : Task.CompletedTask);
        Pass(10);
        Assert.That(Page(Db), Does.StartWith("ok"));
    }

    [TestCase(0UL, "web", "NameReasons: swarm service scale")]
    [TestCase(1UL, "none", "PolicyReasons: swarm service update --accept-from")]
    public async Task A_name_leads_to_a_task(ulong replicas, string clients, string kind)
    {
        var back = Swarm.AddNetwork("back");
        await CreateAsync(Specs.Replicated("web", 1, back));
        await CreateAsync(Specs.Replicated("db", replicas, back), spec => spec.Annotations.Labels["swarmnet.accept-from"] = clients);
        await FollowAsync(Db, kind);
        Assert.That(Page(Db), Does.StartWith("ok"));
    }

    [Test]
    public async Task A_rule_that_cannot_be_read_is_written_again()
    {
        var spec = Specs.Replicated("web", 1);
        spec.Annotations.Labels["swarmnet.egress-to"] = "no address";
        Swarm.AddService(spec);
        await FollowAsync(Web, "PolicyReasons: swarm service update");
        Assert.That(Why("web"), Does.StartWith("ok"));
    }

    [TestCase("SubnetsFeature: swarm update --default-addr-pool-add")]
    [TestCase("AddressShortage: swarm network prune")]
    public async Task A_network_gets_a_subnet(string kind)
    {
        UsePool("10.0.0.0/23");
        Swarm.AddNetwork("unused");
        Pass(1);
        await CreateAsync(Specs.Replicated("web", 1, Swarm.AddNetwork("back")));
        await FollowAsync(Web, kind);
        Assert.That(Why("web"), Does.StartWith("ok 1/1"));
    }

    [Test]
    public async Task A_network_leaves_the_range_of_a_route()
    {
        Swarm.UpdateNode("n1", node => node.Description.Routes.Add("10.0.0.0/8"));
        var first = Swarm.AddNetwork("first");
        Pass(1);
        await FollowAsync(Ask.Of(Swarm.View.Networks.Get(first)!), "SubnetsFeature: swarm update --default-addr-pool-add");
        var again = Swarm.AddNetwork("again");
        Pass(1);
        Assert.That(Ask.Of(Swarm.View.Networks.Get(again)!).Reasons, Is.Empty);
    }

    [Test]
    public async Task The_ingress_network_grows()
    {
        UsePool("10.0.0.0/24");
        await CreateAsync(Specs.Replicated("web", 300).Publish(Specs.Port(80, 8080)));
        await FollowAsync(Web, "IngressGrowth: swarm update --default-addr-pool-add");
        Assert.That(Why("web"), Does.StartWith("ok 300/300"));
    }

    private void UsePool(string pool) => Swarm.Commit(t =>
    {
        var cluster = t.View.Cluster!.Clone();
        cluster.DefaultAddressPool[0] = pool;
        t.Update(cluster);
    });

    private async Task WaitsUntilAsync(string kind, Action<ServiceSpec> fault)
    {
        await CreateAsync(Specs.Replicated("web", 1), fault);
        Assert.That(Why("web"), Does.StartWith("BAD"));
        await FollowAsync(Web, kind);
        Assert.That(Why("web"), Does.StartWith("ok 1/1"));
    }
}
