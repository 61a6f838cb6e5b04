using SwarmNet.Features.Deployments;
using SwarmNet.Features.Identities;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Tests.Diagnostics;
using SwarmNet.Features.Tests.Projects;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Manager.Tests.Upgrades;
using SwarmNet.Protocol;
using SwarmNet.Testing;

namespace SwarmNet.Features.Tests.Identities;

/// <summary>The host names and addresses of a project's tasks. The nodes' own view must never have one address twice.</summary>
internal sealed class IdentityTests : WhyFixture
{
    private const string OldName = "0123456789ab";

    // The addresses that nodes have put in use, by task. A fence or a reboot frees them without a report.
    private readonly Dictionary<string, string[]> _used = [];
    private string _network = "";

    private SwarmTask Db => Swarm.Running(Named("db").Id).Single(task => task.Slot == 1);

    private SimNode Home => Swarm.Nodes.Single(node => node.Id == Db.NodeId);

    [SetUp]
    public void Upgrade()
    {
        _used.Clear();
        _network = Swarm.AddNetwork("back", ipv6: true);
        foreach (var sim in Swarm.Nodes)
        {
            Swarm.UpdateNode(sim.Id, node => Releases.Run(node, FeatureLevel.Current));
            sim.TryEnter = Enter;
        }
    }

    [Test]
    public async Task They_last_through(
        [Values("crash", "update", "drain", "stop", "scale", "down", "reboot", "constraint")] string step,
        [Values(0, 5)] int history,
        [Values] bool isElected)
    {
        Swarm.KeepHistory(history);
        await UpAsync();
        var (before, vips) = (Db, VipsOf("db"));
        await PlayAsync(step, isElected);
        Pass(40);

        Assert.That(Db.Id, Is.Not.EqualTo(before.Id));
        Assert.That(IdentityOf(Db), Is.EqualTo(IdentityOf(before)).And.Match("^[0-9a-f]{12} 10[^ ]+ fd"));
        Assert.That(VipsOf("db"), Is.EqualTo(vips));
    }

    [Test]
    public async Task The_address_of_a_silent_node_passes_on_only_after_a_fence([Values] bool isFenced)
    {
        await UpAsync(spec => spec.Task.Container.Labels[isFenced ? KnownLabels.FenceAfter.Name : "other"] = "20s");
        var before = Db;
        Home.Kill();
        Pass(20);
        if (isFenced)
        {
            Assert.That(Why("db"), Does.Contain("is held by swarmnet.fence-after"));
            _used.Remove(before.Id);
            Pass(60);
        }

        Assert.That(Db.Identity.Hostname, Is.EqualTo(before.Identity.Hostname));
        Assert.That(IdentityOf(Db) == IdentityOf(before), Is.EqualTo(isFenced));
        Assert.That(Swarm.View.Tasks.All.SelectMany(AddressesOf), Is.Unique);
    }

    [Test]
    public async Task A_predecessor_that_never_stops_holds_its_successor_no_longer_than_without_this_rule()
    {
        await UpAsync();
        var before = Db;
        Home.TryEnter = (task, state) => task.Id != before.Id && Enter(task, state);
        await UpdateAsync("db", spec => spec.Task.ForceUpdate++);
        Pass(80);

        Assert.That(AddressesOf(Db).Intersect(AddressesOf(before)), Is.Empty);
    }

    [Test]
    public async Task A_task_of_an_earlier_release_passes_its_name_on([Values("crash", "down", "rename")] string step)
    {
        await UpAsync();
        Swarm.Commit(t =>
            t.Update(new SwarmTask(Db) { Identity = null, Status = { Container = new() { ContainerId = OldName + "cdef" } } }));
        Swarm.Elect();
        Pass(1);
        await PlayAsync(step, isElected: false);
        Pass(20);

        var task = Swarm.Running(Named(step == "rename" ? "renamed" : "db").Id).Single();
        var assigned = new AssignmentSet(task.NodeId).Next(Swarm.View)!.Changes.Single(change => change.Assignment.Task.Id == task.Id);
        Assert.That(assigned.Assignment.Task.Spec.Container.Hostname, Is.EqualTo(OldName));
    }

    [Test]
    public async Task No_name_is_kept_for([Values("start-first", "job", "stack", "label")] string kind)
    {
        await UpAsync(spec =>
        {
            switch (kind)
            {
                case "start-first": spec.Update = new() { Order = UpdateConfig.Types.UpdateOrder.StartFirst }; break;
                case "job": spec.ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 }; break;
                case "stack": spec.Annotations.Labels.Remove(KnownLabels.ProjectGroup.Name); break;
                default: spec.Annotations.Labels[KnownLabels.KeepHostname.Name] = "false"; break;
            }
        });

        Assert.That(ReplicaNames.HostnameOf(Swarm.View.Tasks.All.Single()), Is.Empty);
    }

    [Test]
    public async Task Restored_data_brings_its_name_and_a_copy_keeps_that_private()
    {
        await UpAsync();
        var identity = ServiceIdentities.Current(Swarm.View, Named("db"));
        identity.Replicas[0].Hostname = OldName;
        var archive = new ArchivedStack(identity.Stack, [Named("db").Spec], [], []) { Identities = [identity] };
        Swarm.Commit(t => GivenIdentities.Store(t, identity, isOnlyIfUnknown: false));
        Swarm.Elect();
        await UpdateAsync("db", spec => spec.Task.ForceUpdate++);
        Pass(10);
        Assert.That(Db.Identity, Is.EqualTo(new TaskIdentity { Hostname = OldName }));

        var copy = RestoredIdentities.Of(new StackState(Swarm.View, "test"), archive, isOnlyVolumes: false).Single();
        Assert.That((copy.Service, copy.IsCopy, copy.Vips.Count), Is.EqualTo(("test_db", true, 0)));
        Assert.That(copy.Replicas, Is.EqualTo([new ReplicaIdentity { Slot = 1, Hostname = OldName }]));
    }

    [Test]
    public async Task A_fixed_address_is_free_for_a_service_that_comes_later([Values(2, 3, 254)] int number)
    {
        var network = new NetworkSpec { Annotations = new() { Name = "own" }, Ipam = new() };
        network.Ipam.Configs.Add(new IPAMConfig { Subnet = "172.28.0.0/24" });
        _network = (await new ControlApi(Swarm.Store).CreateNetworkAsync(network, default)).Id;
        await UpAsync(spec => spec.Replicated.Replicas = 5, "web");
        await UpAsync(spec => spec.Task.Container.Labels[KnownLabels.FixedAddress.Name] = $"172.28.0.{number}");
        await PlayAsync("drain", isElected: true);
        Pass(20);

        Assert.That(AddressesOf(Db), Is.EqualTo([$"172.28.0.{number}/24"]));
        Assert.That(IdentityWarnings.Of(Swarm.View, Named("db").Spec), Is.Empty);
    }

    [TestCase("10.0.1.1", "none of its overlay networks offers")]
    [TestCase("10.0.1.255", "none of its overlay networks offers")]
    [TestCase("192.0.2.1", "none of its overlay networks offers")]
    [TestCase("10.0.1.2", "a VIP had it first")]
    [TestCase("10.0.1.3", "web.1 has it")]
    public async Task A_fixed_address_that_cannot_hold_is_explained(string address, string reason)
    {
        await UpAsync(name: "web");
        await UpAsync(spec => spec.Task.Container.Labels[KnownLabels.FixedAddress.Name] = address);

        Assert.That(Why("db"), Does.Contain(reason));
        Assert.That(IdentityWarnings.Of(Swarm.View, Named("db").Spec).Single(), Does.Contain(reason));
    }

    [Test]
    public async Task Taking_the_fixed_address_of_a_dependant_is_warned_of([Values] bool isDependant)
    {
        await UpAsync();
        await UpAsync(spec => spec.Task.Container.Labels[KnownLabels.FixedAddress.Name] = "10.0.1.9", "web");
        var (web, db) = (Named("web").Clone(), Named("db").Spec.Clone());
        web.Spec.Task.Container.Labels[KnownLabels.FixedAddress.Name] = "10.0.1.8";
        web.Spec.Annotations.Labels[ServiceDependency.Label] = isDependant ? "db:started" : "other:started";
        web.SpecVersion = null;
        db.Task.Container.Labels[KnownLabels.FixedAddress.Name] = "10.0.1.9";
        Swarm.Commit(t => t.Update(web));

        Assert.That(IdentityWarnings.Of(Swarm.View, db), Has.Exactly(isDependant ? 1 : 0).Contain("is updated only after this service"));
    }

    [TestCase("db", true)]
    [TestCase("1.db", true)]
    [TestCase("tasks.db", false)]
    public async Task Why_knows_the_names_of_a_starting_task(string name, bool resolves)
    {
        var own = new NetworkSpec { Annotations = new() { Name = "own" } };
        own.Annotations.Labels[ReplicaNames.StackLabel] = Deployments.SimStack.Name;
        _network = (await new ControlApi(Swarm.Store).CreateNetworkAsync(own, default)).Id;
        await UpAsync(name: "web");
        await UpAsync();
        Swarm.Commit(t => t.Update(new SwarmTask(Db) { Status = { State = TaskState.Starting } }));

        Assert.That(Page(Ask.OfName(name, Named("web"))), Does.Contain(resolves ? "it resolves" : "it does not resolve"));
    }

    [Test]
    public async Task The_delay_after_a_crash_doubles_and_starts_again_after_a_good_run()
    {
        await UpAsync();
        List<double> delays = [];
        for (var crash = 0; crash < 9; crash++)
        {
            Pass(crash == 8 ? 10 : 0);
            await PlayAsync("crash", isElected: false);
            Swarm.AdvanceUntil(() => Swarm.Running(Named("db").Id).Any(), TimeSpan.FromSeconds(10), "it runs again");
            delays.Add((Db.Lineage.StartAfter - Db.Meta.CreatedAt).ToTimeSpan().TotalSeconds);
        }

        Assert.That(delays, Is.EqualTo([0.1, 0.2, 0.4, 0.8, 1.6, 3.2, 5, 5, 0.1]).Within(0.01));
    }

    [Test]
    public async Task Steps_and_partitions_that_overlap_share_no_address_and_change_no_name([Range(1, 10)] int seed)
    {
        var random = new Random(TestSeed.Or(seed));
        Swarm.KeepHistory(random.Next(3));
        Swarm.Nodes.ForEach(node => node.Speed = 0.3);
        await UpAsync(spec => spec.Replicated.Replicas = 4);
        var names = Swarm.Running(Named("db").Id).ToDictionary(task => task.Slot, task => task.Identity.Hostname);
        for (var round = 0; round < 60; round++)
        {
            var node = Swarm.Nodes[random.Next(Swarm.Nodes.Count)];
            switch (random.Next(7))
            {
                case 0: node.Kill(); break;
                case 1 or 2: Heal(node); break;
                case 3: Swarm.UpdateNode(node.Id, stored => stored.Spec.Availability = NodeAvailability.Drain); break;
                case 4: Swarm.UpdateService(Named("db").Id, spec => spec.Task.ForceUpdate++); break;
                case 5: Swarm.UpdateService(Named("db").Id, spec => spec.Replicated.Replicas = (ulong)random.Next(5)); break;
                default: Swarm.Elect(); break;
            }

            Pass(random.Next(3) == 0 ? random.Next(25) : random.NextDouble());
        }

        Swarm.Nodes.ForEach(Heal);
        Swarm.UpdateService(Named("db").Id, spec => spec.Replicated.Replicas = 4);
        Pass(120);
        Assert.That(Swarm.Running(Named("db").Id).ToDictionary(task => task.Slot, task => task.Identity.Hostname), Is.EquivalentTo(names));

        void Heal(SimNode node)
        {
            node.Return(rebooted: false);
            Swarm.UpdateNode(node.Id, stored => stored.Spec.Availability = NodeAvailability.Active);
        }
    }

    private static string[] AddressesOf(SwarmTask task) => [.. task.Networks.SelectMany(attachment => attachment.Addresses)];

    private static string IdentityOf(SwarmTask task) => string.Join(' ', [task.Identity.Hostname, .. AddressesOf(task)]);

    private string[] VipsOf(string service) => [.. Named(service).Endpoint.VirtualIps.Select(vip => vip.Addr)];

    private bool Enter(SwarmTask task, TaskState state)
    {
        _used.Remove(task.Id);
        if (state <= TaskState.Running)
        {
            Assert.That(_used.Values.SelectMany(other => other).Intersect(AddressesOf(task)), Is.Empty, Swarm.Dump);
            _used[task.Id] = AddressesOf(task);
        }

        return true;
    }

    private async Task UpAsync(Action<ServiceSpec>? change = null, string name = "db")
    {
        var spec = SimProject.Service(name, $"/srv/{(name == "renamed" ? "db" : name)}");
        spec.Annotations.Labels[KnownLabels.VolumePolicy.Name] = "anywhere";
        spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = _network });
        spec.Task.Placement = new() { Constraints = { "node.labels.fit!=no" } };
        await CreateAsync(spec, change);
        Pass(15);
    }

    private async Task PlayAsync(string step, bool isElected)
    {
        var (task, home) = (Db, Home);
        switch (step)
        {
            case "crash":
                _used.Remove(task.Id);
                home.Report(task, TaskState.Failed, "task: non-zero exit (1)");
                break;
            case "update":
                Swarm.UpdateService(task.ServiceId, spec => spec.Task.ForceUpdate++);
                break;
            case "drain":
                Swarm.UpdateNode(home.Id, node => node.Spec.Availability = NodeAvailability.Drain);
                break;
            case "constraint":
                // The task uses its whole grace period, and the leader hears nothing of that.
                Swarm.UpdateNode(home.Id, node => node.Spec.Annotations.Labels["fit"] = "no");
                Pass(10);
                _used.Remove(task.Id);
                break;
            case "stop":
                await UpdateAsync("db", spec => spec.Annotations.Labels[KnownLabels.Stopped.Name] = "true");
                await InterludeAsync();
                await UpdateAsync("db", spec => spec.Annotations.Labels.Remove(KnownLabels.Stopped.Name));
                break;
            case "scale":
                await UpdateAsync("db", spec => spec.Replicated.Replicas = 0);
                await InterludeAsync();
                await UpdateAsync("db", spec => spec.Replicated.Replicas = 1);
                break;
            case "reboot":
                Swarm.Nodes.ForEach(node => node.Kill());
                Pass(60);
                _used.Clear();
                Swarm.Nodes.ForEach(node => node.Return(rebooted: true));
                break;
            default:
                Swarm.RemoveService(task.ServiceId);
                Pass(5);
                Swarm.Commit(t => t.Remove(t.View.Networks.Get(_network)!));
                Swarm.AddNetwork("newcomer", ipv6: true);
                _network = Swarm.AddNetwork("back", ipv6: true);
                await InterludeAsync();
                await UpAsync(name: step == "rename" ? "renamed" : "db");
                break;
        }

        Pass(0.05);
        ElectIfAsked();

        async Task InterludeAsync()
        {
            Pass(5);
            ElectIfAsked();
            await CreateAsync(Specs.Replicated("newcomer", 3, _network));
        }

        void ElectIfAsked()
        {
            if (isElected)
            {
                Swarm.Elect();
            }
        }
    }
}
