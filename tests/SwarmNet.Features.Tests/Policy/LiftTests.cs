using System.Net;
using Google.Protobuf;
using SwarmNet.Agent.Network.Policy;
using SwarmNet.EngineApi.Access;
using SwarmNet.Features.Protections;
using SwarmNet.Manager.Control;
using SwarmNet.Overlay.Policy;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Policy;

internal sealed class LiftTests : PolicyFixture
{
    private const string Fence = "swarmnet.fence-after", Volumes = "swarmnet.volume-policy", Clients = "swarmnet.allow-from";

    /// <summary>The oracle is what a node decides with the rules that it is sent.</summary>
    [Test]
    public async Task No_change_allows_a_denied_connection_without_a_lift()
    {
        var random = new Random(TestSeed.Next());
        string[] services = ["x_a", "x_b", "a", "y_c"], clients = ["a", "b", "x_a", "y_c", "stack:x", "stack:y", "*"];
        string[] prefixes = ["10.0.0.0/8", "10.1.0.0/16", "8.8.8.8", "internet", "0.0.0.0/0"];
        foreach (var name in services)
        {
            await CreateServiceAsync(name);
        }

        var (opened, needless) = (0, 0);
        for (var step = 0; step < 400; step++)
        {
            var (name, before, denied) = (Pick(services), Swarm.View, Denied());
            IMessage subject = Named(name);
            var kind = random.Next(10);
            await (kind switch
            {
                0 or 1 or 2 => SetAsync(name, Accept, List(clients)),
                3 or 4 => SetAsync(name, Egress, List(prefixes) is var list && list.EndsWith("/0", StringComparison.Ordinal)
                    ? list + ",except:10.1.2.0/24"
                    : list),
                5 => SetAsync(name, Mode, Pick("audit", "enforce", "")),
                6 when Named(name).PreviousSpec is not null => UpdateAsync(name, _ => { }, RollbackMode.Previous),
                7 => Control.RemoveServiceAsync(Named(name).Id, default),
                _ => IsolateAsync(Pick("deny", "audit", "") is { Length: > 0 } isolation ? isolation : null, List(clients)),
            });
            Pass(30);
            subject = before.Networks.Get(NetworkId)!.Spec.Equals(Swarm.View.Networks.Get(NetworkId)!.Spec)
                ? subject
                : before.Networks.Get(NetworkId)!;
            var lifts = Lifts.Of(Swarm.View, subject, Swarm.View.Get(subject));
            var allowed = denied.Except(Denied()).Where(flow => kind != 7 || (flow.From != name && flow.To != name)).ToList();
            Assert.That(allowed.Count == 0 || lifts.Count > 0, $"step {step}, kind {kind}, {name}: {string.Join(", ", allowed)}");
            (opened, needless) = (opened + Math.Min(allowed.Count, 1), needless + (allowed.Count == 0 ? Math.Min(lifts.Count, 1) : 0));
            await (kind == 7 ? CreateServiceAsync(name) : Task.CompletedTask);
        }

        Assert.That(opened, Is.GreaterThan(40).And.GreaterThan(2 * needless), "most warnings are about something");

        string Pick(params string[] choices) => choices[random.Next(choices.Length)];

        string List(string[] peers) => random.Next(3) == 0
            ? Pick("", "none")
            : string.Join(',', random.GetItems(peers, random.Next(1, 3)).Select(peer => Pick("", "", "80=", "80-81/tcp=") + peer));

        async Task CreateServiceAsync(string name)
        {
            await ServeAsync(name, 2, name.Contains('_', StringComparison.Ordinal) ? [(Stack, name[..1])] : []);
            Pass(10);
        }

        HashSet<(string From, string To, ushort Port)> Denied()
        {
            // A service's egress rules are on its own nodes.
            var nodes = ((string[])["n1", "n2"]).Select(AssignedTo).ToList();
            var workloads = nodes.SelectMany(node => new FittedPolicy(node, HostFacts.None, NetworkPolicy.Capacity).Workloads)
                .ToLookup(one => one.Name);
            var network = nodes.Select(node => node.Parts.GetValueOrDefault(NetworkId)).OfType<AssignedPolicy.Part>().FirstOrDefault();
            var named = PolicyText.ParseOrNone(Grammar.Labels.KnownLabels.AcceptFrom, network?.AcceptFrom ?? "");
            var common = new Workload("") { Accept = PolicyRules.ToAcceptRules(named) };
            return
            [
                .. from source in services
                   from port in (ushort[])[80, 81, 82]
                   from target in services.Concat(["10.1.2.3", "10.1.9.9", "10.9.9.9", "8.8.8.8", "9.9.9.9", "192.168.0.1"])
                   let client = workloads[source].FirstOrDefault()
                   where IPAddress.TryParse(target, out var address)
                       ? workloads[source].Any(one => one.DecideEgress(address, 6, port) == PolicyMode.Deny)
                       : network is not null && common.FindRule(client, 6, port) is null
                           && workloads[target].FirstOrDefault()?.Decide(client, network.Isolation, 6, port) == PolicyMode.Deny
                   select (source, target, port),
            ];
        }
    }

    [TestCase(Accept, "api", "", "accept-from is removed from db (it was api): it accepts every client on network back")]
    [TestCase(Accept, "80=api", "80-81=api", "it now accepts 80-81=api")]
    [TestCase(Accept, "80=api,81=api,web", "80-81/tcp=api", null)]
    [TestCase(Accept, "", "api", null)]
    [TestCase(Egress, "10.0.0.0/8,except:10.1.0.0/16", "10.0.0.0/8", "more addresses or ports")]
    [TestCase(Egress, "0.0.0.0/0,::/0", "internet", null)]
    [TestCase(Volumes, "follow", "", null)]
    [TestCase(Volumes, "follow", "anywhere", "without its data")]
    [TestCase(Volumes, "stay", "anywhere", "without its data")]
    [TestCase(Volumes, "follow", "stay", null)]
    [TestCase(Fence, "30s", "", "beside its replacement")]
    [TestCase(Fence, "30s", "1m", null)]
    [TestCase(Clients, "10.0.0.0/8", "", "port 8080 is open to more clients")]
    [TestCase(Clients, "10.1.0.0/16", "10.0.0.0/8", "port 8080 is open to more clients")]
    [TestCase(Clients, "10.0.0.0/8", "8080=10.1.0.0/16", null)]
    [TestCase("swarmnet.host-ip", "127.0.0.1", "", "port 8080 is open on more addresses")]
    public async Task An_operator_rolls_back_unless_that_lifts_a_protection(string label, string text, string previous, string? lift)
    {
        await CreateAsync(Spec("db", 1), spec =>
        {
            spec.Endpoint = new() { Ports = { new PortConfig { TargetPort = 80, PublishedPort = 8080, PublishMode = PublishMode.Host } } };
            Set(spec, previous);
        });
        await UpdateAsync("db", spec => Set(spec, text));
        var (db, role) = (Named("db"), new ControlApi(Swarm.Store) { Admission = OperateRules.Admit });
        Assert.That(
            () => role.UpdateServiceAsync(db.Id, db.Meta.Version.Index, db.Spec, RollbackMode.Previous, default),
            lift is null ? Throws.Nothing : IsRefused(lift));

        void Set(ServiceSpec spec, string value)
        {
            var labels = label == Fence ? spec.Task.Container.Labels : spec.Annotations.Labels;
            labels.Remove(label);
            labels.Add(value.Length > 0 ? new Dictionary<string, string> { [label] = value } : []);
        }
    }

    [Test]
    public async Task An_operator_cannot_prepare_an_automatic_rollback_that_lifts()
    {
        await CreateAsync(Spec("db", 1), spec => spec.Update = new() { FailureAction = UpdateConfig.Types.FailureAction.Rollback });
        await SetAsync("db", Accept, "none");
        var (db, role) = (Named("db").Clone(), new ControlApi(Swarm.Store) { Admission = OperateRules.Admit });
        db.Spec.Task.ForceUpdate++;
        db.Spec.Annotations.Labels["swarmnet.stopped"] = "false";
        Assert.That(
            () => role.UpdateServiceAsync(db.Id, db.Meta.Version.Index, db.Spec, RollbackMode.None, default), IsRefused("would then lift"));
    }

    [Test]
    public async Task Leaving_an_isolated_network_for_an_open_one_is_a_lift()
    {
        await IsolateAsync("deny");
        await ServeAsync("db", 1);
        var (before, open) = (Named("db"), Swarm.AddNetwork("open"));
        await UpdateAsync("db", spec => spec.Task.Networks[0].Target = open);
        Assert.That(Lifts.Of(Swarm.View, before, Named("db")).Single().Text, Does.Contain("no longer on an isolated network"));
    }

    [Test]
    public async Task A_new_slip_is_refused_and_a_stored_one_is_not()
    {
        const string Slip = "swarmnet.accept_from";
        Assert.That(() => ServeAsync("db", 1, (Slip, "api")), IsRefused($"did you mean \"{Accept}\"?"));
        NetworkSpec[] networks =
        [
            new() { Annotations = new() { Name = "n", Labels = { ["swarmnet.isolated"] = "deny" } } },
            new() { Annotations = new() { Name = "n" }, DriverConfig = new() { Name = "overlay", Options = { [Isolate] = "deny" } } },
        ];
        Array.ForEach(networks, spec => Assert.That(() => Control.CreateNetworkAsync(spec, default), IsRefused(Isolate)));

        await ServeAsync("db", 1);
        var (db, back) = (Named("db").Clone(), Swarm.View.Networks.Get(NetworkId)!.Clone());
        db.Spec.Annotations.Labels[Slip] = back.Spec.Annotations.Labels[Slip] = "api";
        Swarm.Commit(transaction => transaction.Update(db));
        Swarm.Commit(transaction => transaction.Update(back));
        await UpdateAsync("db", spec => spec.Replicated.Replicas = 2);
        await IsolateAsync("deny");
    }
}
