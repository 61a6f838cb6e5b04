using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Upgrades;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Diagnostics.Remedies;

/// <summary>Services that must be beside another one: behind its proxy, or in its network.</summary>
internal sealed class NeighbourTests : SimulatedOperator
{
    private string _network = "";

    [SetUp]
    public async Task AddNetworkAsync()
    {
        Swarm.Nodes.ForEach(sim => Swarm.UpdateNode(sim.Id, node =>
        {
            Releases.Run(node, FeatureLevel.Current);
            node.Description.HasOwnEngine = true;
        }));
        _network = (await Control.CreateNetworkAsync(new() { Annotations = new() { Name = "shared" }, Internal = true }, default)).Id;
    }

    [TestCase("traefik:3", "", true)]
    [TestCase("example.com/edge", "--providers.docker.exposedByDefault=false", true)]
    [TestCase("traefik:2", "--providers.docker.swarmMode=false", true)]
    [TestCase("traefik:2", "--providers.docker.swarmMode=true", false)]
    [TestCase("traefik:3", "--providers.swarm", false)]
    [TestCase("portainer/portainer-ce", "", false)]
    public async Task A_site_prefers_the_node_of_a_Traefik_that_reads_the_socket(string image, string argument, bool prefers)
    {
        await CreateAsync(Proxy(image, argument));
        await CreateAsync(Site(), spec => spec.Replicated.Replicas = 4);

        Assert.That(NodesOf("shop_web").SequenceEqual(NodesOf("edge_proxy")), Is.EqualTo(prefers));
    }

    [Test]
    public async Task Only_a_young_task_follows_its_proxy([Values] bool isYoung)
    {
        await CreateAsync(Site());
        Pass(isYoung ? 1 : 700);
        await CreateAsync(Proxy(), spec => spec.Task.Placement = new() { Constraints = { $"node.id!={NodesOf("shop_web")[0]}" } });
        Pass(10);
        if (!isYoung)
        {
            Assert.That(Why("shop_web"), Does.StartWith("BAD").And.Contain("where edge_proxy does not see it"));
            await FollowAsync(Ask.Of(Named("shop_web")), "SitesFeature: swarm service update --force");
        }

        Assert.That(NodesOf("shop_web"), Is.EqualTo(NodesOf("edge_proxy")));
        Assert.That(Why("shop_web"), Does.StartWith("ok"));
    }

    [Test]
    public async Task A_tunnel_is_required_of_every_successor()
    {
        await CreateSidecarAsync();
        Report(status => status.Listeners = new() { HasTunnel = true });
        await UpdateAsync("shop_app", spec => spec.Task.Container.Image = "app:2");
        Pass(20);
        End("shop_app", state: TaskState.Shutdown);
        Pass(20);
        Assert.That(Swarm.Running(Named("shop_app").Id).Single().Lineage.NeedsTunnel, Is.True);

        Report(status => (status.State, status.Details) = (TaskState.Preparing, new() { Step = TaskDetails.Types.Activity.Tunnel }));
        Assert.That(Why("shop_app"), Does.Contain("take the project down and up again"));
        await UpdateAsync("shop_app", spec => spec.Task.ForceUpdate++);
        Pass(20);

        Assert.That(Swarm.Running(Named("shop_app").Id).Single().Lineage.NeedsTunnel, Is.True);
    }

    [TestCase("CHOWN", true)]
    [TestCase("NET_ADMIN", false)]
    public async Task A_new_service_needs_the_tunnel_of_the_others_unless_it_may_make_it(string capability, bool needsTunnel)
    {
        await CreateSidecarAsync();
        Report(status => status.Listeners = new() { HasTunnel = true });

        var job = Of("shop", "job", ("swarmnet.network-of", "shop_vpn"));
        await CreateAsync(job, spec => spec.Task.Container.CapabilityAdd.Add(capability));

        Assert.That(Swarm.Running(Named("shop_job").Id).Single().Lineage.NeedsTunnel, Is.EqualTo(needsTunnel));
    }

    [Test]
    public async Task A_joining_service_has_its_owners_node_and_access_to_the_host()
    {
        await CreateSidecarAsync();

        Assert.That(NodesOf("shop_app"), Is.EqualTo(NodesOf("shop_vpn")));
        Assert.That(HostPowers.Of(Swarm.View, Named("shop_app").Spec), Does.EndWith("shop_vpn, which has the capability NET_ADMIN"));
        Assert.That(HostPowers.Of(Swarm.View, Swarm.Running(Named("shop_app").Id).Single()), Is.Not.Null);
    }

    [TestCase("swarmnet.egress-to", "none", "set the rule on that service")]
    [TestCase("swarmnet.accept-from", "none", "set the rule on that service")]
    [TestCase("com.docker.stack.namespace", "blog", "of another stack")]
    public async Task A_joining_service_has_no_rules_and_no_other_stack(string label, string value, string message)
    {
        await CreateSidecarAsync();

        await Assert.ThatAsync(
            () => UpdateAsync("shop_app", spec => spec.Annotations.Labels[label] = value),
            Throws.TypeOf<ControlException>().With.Message.Contains(message));
    }

    [TestCase("front", 1)]
    [TestCase("my-shop-a.b-2", 1)]
    [TestCase("my-shop-a-b-1", 2)]
    [TestCase("my-shop-1", 0)]
    [TestCase("my-shop-a-b-", 0)]
    [TestCase("my-shop_a-b", 0)]
    public async Task Composes_names_find_their_services(string name, int count)
    {
        await CreateAsync(Of("my-shop", "a-b"), spec => spec.Annotations.Labels["swarmnet.container-name"] = "front");
        await CreateAsync(Of("blog", "web"), spec => spec.Annotations.Labels["swarmnet.container-name"] = "my-shop-a-b-1");

        Assert.That(NamedReplica.Matches(Swarm.View, name), Has.Count.EqualTo(count));
    }

    [TestCase("/data", true)]
    [TestCase("data/rows/", true)]
    [TestCase("/database", false)]
    [TestCase("/data/../etc", false)]
    [TestCase("/data/cache", false)]
    [TestCase("/", false)]
    public void A_stopped_container_takes_files_only_where_they_stay(string folder, bool isKept)
    {
        var task = new SwarmTask { Spec = Site().Task, Status = new() { State = TaskState.Shutdown } };
        task.Spec.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Volume, Source = "data", Target = "/data/" });
        task.Spec.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Tmpfs, Target = "/data/cache" });

        Assert.That(() => NamedReplica.CheckWrite(task, "db", folder), isKept ? Throws.Nothing : Throws.Exception.Message.Contains("lack"));
    }

    [Test]
    public void The_remedies_for_a_loss_name_no_anchor(
        [Values("shop_a.network-anchor", "shop_proxy-anchor", "shop_tmpfs-anchor.shop_cache")] string anchor)
    {
        Swarm.Commit(transaction =>
        {
            var loss = new VolumeLoss { Name = anchor, SuccessorId = "one", Since = transaction.Now, Until = transaction.Now };
            var data = new VolumeLoss(loss) { Name = "shop_data" };
            transaction.Update(new Cluster(transaction.View.Cluster) { VolumeLosses = { loss, data } });
        });

        Assert.That($"{VolumeLosses.Findings(Swarm.View).Single()}", Does.Contain("dismiss-loss shop_data"));
    }

    private void Report(Action<Protocol.TaskStatus> change) => Swarm.Commit(transaction =>
    {
        var task = Swarm.Running(Named("shop_app").Id).Single().Clone();
        change(task.Status);
        transaction.Update(task);
    });

    private async Task CreateSidecarAsync()
    {
        var owner = Of("shop", "vpn", ("swarmnet.shares-network", "true"));
        await CreateAsync(owner, spec => spec.Task.Container.CapabilityAdd.Add("NET_ADMIN"));
        await CreateAsync(Of("shop", "app", ("swarmnet.network-of", "shop_vpn")));
    }

    private List<string> NodesOf(string name) => [.. Swarm.Running(Named(name).Id).Select(task => task.NodeId).Distinct()];

    private ServiceSpec Site() => Of("shop", "web", ("traefik.enable", "true"));

    private ServiceSpec Proxy(string image = "traefik", string argument = "")
    {
        var spec = Of("edge", "proxy");
        spec.Task.Container.Image = image;
        spec.Task.Container.Args.Add(argument);
        spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Bind, Source = "/run/docker.sock", Target = "/socket" });
        return spec;
    }

    private ServiceSpec Of(string project, string key, params (string Name, string Value)[] labels)
    {
        var spec = Specs.Replicated($"{project}_{key}", 1, _network);
        spec.Annotations.Labels["com.docker.stack.namespace"] = project;
        spec.Annotations.Labels["swarmnet.project-group"] = spec.Annotations.Name;
        spec.Task.Container.Labels.Add(labels.ToDictionary());
        return spec;
    }
}
