using System.Net;
using SwarmNet.Agent.Network.Traffic;
using SwarmNet.EngineApi.Access;
using SwarmNet.Features.Diagnostics.Traffic;
using SwarmNet.Features.Planning;
using SwarmNet.Features.Policy;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Tests.Upgrades;
using SwarmNet.Overlay.Policy;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Policy;

internal sealed class PolicyTests : PolicyFixture
{
    [TestCase(Accept, "")]
    [TestCase(Accept, "api,")]
    [TestCase(Accept, "api,none")]
    [TestCase(Accept, "0=api")]
    [TestCase(Accept, "65536=api")]
    [TestCase(Accept, "90-80=api")]
    [TestCase(Accept, "80/icmp=api")]
    [TestCase(Accept, "=api")]
    [TestCase(Accept, "stack:")]
    [TestCase(Accept, "10.0.0.0/8")]
    [TestCase(Egress, "example.com")]
    [TestCase(Egress, "10.0.0.1/8")]
    [TestCase(Egress, "*")]
    [TestCase(Egress, "80=except:10.0.0.0/8")]
    [TestCase(Egress, "except:internet")]
    [TestCase(Limit, "lan")]
    [TestCase(Mode, "off")]
    public void A_malformed_label_is_refused(string label, string text) => Assert.That(
        () => ServeAsync("db", 1, (label, text)), Throws.TypeOf<ControlException>().With.Message.Contains($"the label {label} is"));

    [Test]
    public async Task A_list_has_a_limit()
    {
        await ServeAsync("db", 0, (Accept, string.Join(',', Enumerable.Range(1, 256).Select(port => $"{port}=api"))));
        Assert.That(
            () => ServeAsync("more", 0, (Accept, string.Join(',', Enumerable.Repeat("api", 257)))),
            Throws.TypeOf<ControlException>().With.Message.Contains("more than 256 entries"));
    }

    [Test]
    public void What_cannot_be_enforced_is_refused()
    {
        var lan = new NetworkSpec { Annotations = new() { Name = "lan" }, DriverConfig = new() { Name = "macvlan" } };
        Swarm.Commit(transaction => transaction.Create(new Network { Id = NetworkId = "lan", Spec = lan }));
        Assert.That(() => ServeAsync("db", 1, (Egress, "none")), Throws.TypeOf<ControlException>().With.Message.Contains("macvlan network lan"));
        Assert.That(() => IsolateAsync("deny"), Throws.TypeOf<ControlException>().With.Message.Contains("on a macvlan network"));
        Assert.That(() => IsolateAsync("yes"), Throws.TypeOf<ControlException>().With.Message.Contains("deny or audit"));
    }

    [Test]
    public async Task A_stored_level_below_the_floor_ends_no_protected_task()
    {
        await ServeAsync("db", 4, (Accept, "api"));
        Pass(10);
        var tasks = Running("db").ConvertAll(task => task.Id);
        Swarm.UpdateNode("n2", node => Releases.Run(node, 3));
        Swarm.Elect();
        Pass(30);
        Assert.That(Running("db").Select(task => task.Id), Is.EquivalentTo(tasks).And.Not.Empty);
    }

    [Test]
    public async Task Protected_tasks_leave_nodes_that_cannot_enforce([Values] bool byNetwork)
    {
        Swarm.UpdateNode("n2", node => Releases.Run(node, FeatureLevel.DockerEngine));
        await ServeAsync("db", 4, (Mode, "audit"));
        await (byNetwork ? IsolateAsync("deny") : UpdateAsync("db", spec => spec.Annotations.Labels[Accept] = "api"));
        Pass(30);
        var stayed = Running("db").FindAll(task => task.NodeId == "n1").ConvertAll(task => task.Id);
        Assert.That(stayed, Has.Count.EqualTo(2), "audit mode moves no task");

        await UpdateAsync("db", spec => spec.Annotations.Labels.Remove(Mode));
        Pass(30);
        Assert.That(Running("db").Select(task => task.NodeId), Is.EqualTo(Enumerable.Repeat("n1", 4)));
        Assert.That(Running("db").Select(task => task.Id), Is.SupersetOf(stayed));
    }

    [Test]
    public async Task A_task_waits_with_a_reason_until_its_policy_goes()
    {
        Swarm.Nodes.ForEach(each => Swarm.UpdateNode(each.Id, node => Releases.Run(node, FeatureLevel.DockerEngine)));
        await ServeAsync("db", 1, (Egress, "none"));
        Assert.That(Why("db"), Does.StartWith("BAD").And.Contain("network policy not supported"));
        await UpdateAsync("db", spec => spec.Annotations.Labels.Remove(Egress));
        Pass(10);
        Assert.That(Running("db"), Has.Count.EqualTo(1));
    }

    [Test]
    public async Task A_node_gets_nothing_without_a_policy_and_one_address_for_a_new_task([Values(4ul, 100ul)] ulong size)
    {
        var (stream, _) = Open("n1");
        await ServeAsync("api", size);
        await ServeAsync("db", 2);
        Pass(10);
        Assert.That(stream.Next(Swarm.View)!.Policy, Is.Empty);

        await UpdateAsync("db", spec => spec.Annotations.Labels[Accept] = "api");
        var message = stream.Next(Swarm.View)!;
        Assert.That(message.Changes, Has.Count.EqualTo(1), "its own task of db, with the new rule");
        Assert.That(message.Policy[NetworkId].Peers, Has.Count.EqualTo((int)size + 4), "tasks and VIPs");

        await UpdateAsync("api", spec => spec.Replicated.Replicas++);
        Pass(10);
        Assert.That(stream.Next(Swarm.View)!.Policy.Values.Select(change => (change.Peers.Count, change.Services.Count)), Is.EqualTo([(1, 0)]));
    }

    [Test]
    public async Task The_changes_of_a_stream_add_up_to_the_store()
    {
        var random = new NUnit.Framework.Internal.Randomizer(TestSeed.Next());
        var (stream, assigned) = Open("n1");
        string[] names = ["a", "b", "c"];
        await ServeAsync("everywhere", 2);
        for (var step = 0; step < 60; step++)
        {
            var (name, other) = (names[random.Next(3)], names[random.Next(3)]);
            await ((Swarm.View.Services.FindByName(name), random.Next(6)) switch
            {
                (null, _) => ServeAsync(name, 2),
                ({ } service, 0) => Control.RemoveServiceAsync(service.Id, default),
                (_, 1) => IsolateAsync(random.NextBool() ? "deny" : null),
                (_, 2) => UpdateAsync(name, spec => spec.Annotations.Labels[Accept] = other),
                (_, 3) => UpdateAsync(name, spec => spec.Annotations.Labels.Remove(Accept)),
                _ => UpdateAsync(name, spec => spec.Replicated.Replicas = (ulong)random.Next(5)),
            });
            Pass(30);
            _ = stream.Next(Swarm.View) is { } message && assigned.Apply(message);

            var addresses = Swarm.View.PolicyHolders.Count == 0 ? [] : Swarm.View.Tasks.All.Where(SwarmPolicy.IsLive)
                .Select(task => (Address: task.Networks[0].Addresses[0], task.ServiceAnnotations.Name))
                .Concat(Swarm.View.Services.All
                    .Select(service => (Address: service.Endpoint.VirtualIps[0].Addr, service.Spec.Annotations.Name)))
                .ToDictionary(peer => IPAddress.Parse(peer.Address.Split('/')[0]), peer => peer.Name);
            Assert.That(assigned.Parts.GetValueOrDefault(NetworkId)?.Peers ?? [], Is.EquivalentTo(addresses), $"step {step}");
            foreach (var service in Swarm.View.Services.All.Select(service => service.Spec.Annotations))
            {
                Assert.That(assigned.Services.GetValueOrDefault(service.Name)?.AcceptFrom ?? "", Is.EqualTo(service.Labels.GetValueOrDefault(Accept) ?? ""));
            }
        }
    }

    [Test]
    public async Task The_tasks_of_a_removed_service_stay_protected_until_they_have_stopped()
    {
        var (stream, assigned) = Open("n1");
        await ServeAsync("db", 2);
        await UpdateAsync("db", spec => spec.Annotations.Labels[Accept] = "api");
        assigned.Apply(stream.Next(Swarm.View)!);
        Swarm.RemoveService(Named("db").Id);
        _ = stream.Next(Swarm.View) is { } message && assigned.Apply(message);
        Assert.That(
            (assigned.Protects("db", NetworkId, isIngress: false), assigned.GuardOf("db", NetworkId)), Is.EqualTo((true, PolicyMode.Deny)));

        Pass(30);
        assigned.Apply(stream.Next(Swarm.View)!);
        Assert.That(assigned.Parts, Is.Empty);
    }

    [Test]
    public async Task They_also_stay_protected_on_a_node_that_connects_again([Values] bool hadRulesAtStart, [Values] bool isOnlyPolicy)
    {
        await ServeAsync("api", 1, isOnlyPolicy ? [] : [(Egress, "none")]);
        await ServeAsync("db", 2, hadRulesAtStart ? [(Accept, "api"), (Egress, "none")] : []);
        await SetAsync("db", Accept, "api");
        await SetAsync("db", Egress, "none");
        await Control.RemoveServiceAsync(Named("db").Id, default);

        var assigned = AssignedTo("n1");
        Assert.That(assigned.Services.GetValueOrDefault("db")?.AcceptFrom, Is.EqualTo("api"));
        Assert.That((assigned.GuardOf("db", NetworkId), assigned.GuardOf("db", null)), Is.EqualTo((PolicyMode.Deny, PolicyMode.Deny)));

        Pass(30);
        Assert.That(AssignedTo("n1").Services, Does.Not.ContainKey("db"));
    }

    [Test]
    public async Task A_role_cannot_give_its_stack_access_to_another()
    {
        await ServeAsync("blog_my_worker", 1, (StoreView.StackLabel, "blog"));
        await ServeAsync("blog_db", 1, (StoreView.StackLabel, "blog"), (Accept, "my_worker,stack:blog"));
        var grant = new Grant { Name = "ci", Role = AccessRole.Deploy, Stacks = { "my" }, Networks = { "back" } };
        var role = new ControlApi(Swarm.Store) { Admission = new DeployRules(grant).Admit };
        var opened = Named("blog_db").Spec.Clone();
        opened.Annotations.Labels[Accept] = "*";
        Func<Task>[] attempts =
        [
            () => role.CreateServiceAsync(Spec("my_spy", 1, (StoreView.StackLabel, "blog")), default),
            () => role.CreateServiceAsync(Spec("blog_api", 1, (StoreView.StackLabel, "my")), default),
            () => role.UpdateServiceAsync(Named("blog_db").Id, Named("blog_db").Meta.Version.Index, opened, RollbackMode.None, default),
            () => NetworkLabels.UpdateAsync(role, NetworkId, null, new Dictionary<string, string> { [Isolate] = "audit" }, default),
        ];
        foreach (var attempt in attempts)
        {
            Assert.That(attempt, Throws.TypeOf<ControlException>().With.Message.Contains("may not"));
        }

        await role.CreateServiceAsync(Spec("my_worker", 1, (StoreView.StackLabel, "my")), default);
        Assert.That(ServicePolicies.Describe(Swarm.View, Named("blog_db")).AcceptFrom, Is.EqualTo("blog_my_worker,stack:blog"));
    }

    [Test]
    public async Task Why_names_the_rule()
    {
        await ServeAsync("api", 1);
        await ServeAsync("web", 1);
        await ServeAsync("db", 1, (Accept, "5432/tcp=api,gone"));
        Pass(10);
        Assert.That(From("api", "db"), Does.StartWith("ok").And.Contain($"allows api only on port 5432/tcp: {Accept} has 5432/tcp=api"));
        Assert.That(From("web", "db"), Does.StartWith("BAD from web it resolves, but connections are denied")
            .And.Contain("does not name it").And.Contain("--accept-from 5432/tcp=api,gone,web db"));
        Assert.That(From("web", "api"), Does.Not.Contain("policy"));
        Assert.That(Why("db"), Does.StartWith("ok").And.Contain("names gone, which does not exist"));

        await IsolateAsync("audit");
        Assert.That(From("web", "api"), Does.StartWith("ok").And.Contain("would deny web").And.Contain("network back has swarmnet.isolate=audit"));

        string From(string client, string server) => Page(Ask.OfName(server, Named(client)));
    }

    [Test]
    public async Task A_plan_names_the_connections_that_it_cuts()
    {
        await ServeAsync("api", 1);
        await ServeAsync("db", 1);
        var (before, api, db) = (Swarm.View, Named("api").Id, Named("db").Id);
        await UpdateAsync("db", spec => spec.Annotations.Labels.Add(new Dictionary<string, string> { [Accept] = "5432=api", [Egress] = "192.0.2.0/24" }));
        var step = new PlanStep("service", "db") { Id = db, Action = "update" };
        var traffic = new TrafficReport
        {
            Edges = [new(api, db, "tcp", 5432, 9), new(api, db, "tcp", 22, 3), new(db, api, "tcp", 80, 1)],
            Egress = [new TrafficEdge(db, "192.0.2.1", "tcp", 443, 1), new(db, "198.51.100.1", "udp", 123, 1)],
        };
        await PolicyCuts.WarnAsync(before, Swarm.View, [step], () => Task.FromResult(traffic));
        Assert.That(step.Warnings, Is.EqualTo((string[])
        [
            "the network policy cuts 3 connections from api to db, port 22/tcp",
            "the network policy cuts 1 connection from db to 198.51.100.1, port 123/udp",
        ]));
        await PolicyCuts.WarnAsync(Swarm.View, Swarm.View, [step], () => throw new AssertionException("the nodes are asked without a change"));
    }
}
