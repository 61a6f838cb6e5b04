using System.Net;
using System.Net.Sockets;
using static SwarmNet.Overlay.Policy.PolicyLab;

namespace SwarmNet.Overlay.Policy;

public sealed class PolicyTableTests
{
    private static readonly Workload _postgres = new("postgres") { Accept = [new("postgrest")] };

    [Test]
    public void The_count_of_a_workload_is_what_it_takes()
    {
        var random = new NUnit.Framework.Internal.Randomizer(TestSeed.Next());
        for (int round = 0; round < 200; round++)
        {
            var workload = new Workload("a")
            {
                Accept = Some(() => new AcceptRule($"c{random.Next(3)}", Ports())),
                Egress = Some(Egress),
                EgressLimit = Some(Egress),
                Published = Some(Ports) ?? [],
            };
            var rules = new CompiledRules([workload], new Dictionary<string, IReadOnlyList<AcceptRule>>());
            Assert.That(workload.CountEntries(), Is.EqualTo(rules.Rules.Count + (4 * (rules.Prefixes.Count + rules.Subjects.Count))));
        }

        T[]? Some<T>(Func<T> make) => random.Next(4) == 0 ? null : [.. Enumerable.Range(0, random.Next(6)).Select(_ => make())];

        PolicyPorts Ports() => random.Next(5) == 0 ? default : new(6, (ushort)random.Next(100), (ushort)random.Next(100, 65_536));

        IPNetwork Prefix() => new(IPAddress.Parse("10.0.0.0"), random.Next(8, 14));

        EgressRule Egress() => new(Prefix(), Ports()) { Except = Some(Prefix) };
    }

    [Test]
    public void Addresses_with_the_same_ports_share_their_entries()
    {
        IEnumerable<EgressRule> ranges = Enumerable.Range(0, 128)
            .Select(static n => new EgressRule(IPNetwork.Parse("10.0.0.0/8"), new(6, (ushort)((n * 512) + 1), (ushort)((n * 512) + 510))));
        IEnumerable<EgressRule> addresses = Enumerable.Range(0, 128).Select(static n => new EgressRule(IPNetwork.Parse($"10.0.0.{n}/32")));
        Assert.That(new Workload("a") { Egress = [.. ranges, .. addresses] }.CountEntries(), Is.LessThan(3000));
    }

    [Test]
    [Category("Kernel")]
    public void A_misspelt_workload_is_refused_whichever_call_comes_first()
    {
        using var lab = new PolicyLab(fastPath: false);
        lab.AddTask(11, "postgers");
        Assert.That(() => lab.Apply([_postgres]), Throws.ArgumentException.With.Message.Contains("Did you mean \"postgres\"?"));
        foreach (string name in (string[])["Postgres", "postgre", "postgress", "postgras", "post-gres"])
        {
            Assert.That(() => lab.Guard(11, name), Throws.ArgumentException, name);
        }

        foreach (string? name in (string?[])["postgres", "postgres2", "postgrest", "web", null])
        {
            Assert.That(() => lab.Guard(11, name), Throws.Nothing, name);
        }

        lab.Policies[0].Guard(lab.Apps[0], new GuardedEndpoint(lab[11], App(11), "postgre") { MayBeUnlisted = true });
    }

    [Test]
    [Category("Kernel")]
    public async Task A_connection_that_its_network_accepts_is_not_closed()
    {
        using var lab = new PolicyLab(fastPath: false);
        lab.AddTask(11, null);
        lab.AddTask(12, "proxy");
        lab.Apply([new("proxy")], PolicyMode.Deny, appClients: [new("proxy")]);
        var connection = await lab.ConnectAsync(lab[12], lab[11], App(11));
        Array.ForEach(lab.Policies, static policy => policy.CloseDenied());
        await Acceleration.FastPathLab.ExchangeAsync(connection);
    }

    [Test]
    [Category("Kernel")]
    public void A_full_table_of_flows_shows()
    {
        using var lab = new PolicyLab(fastPath: false);
        lab.AddTask(11, "a");
        lab.Apply([new("a") { Egress = [new(IPNetwork.Parse("0.0.0.0/0"))] }]);
        Assert.That(lab.Policies[0].GetFlowUsage().Other.IsFull, Is.False);
        Socket socket = lab.Udp(lab[11], IPAddress.Any);
        for (int port = 1000; port < 41_000; port++)
        {
            socket.SendTo([1], new IPEndPoint(lab.Hosts[0].Gateway.Gateway, port));
        }

        (FlowTableUsage tcp, FlowTableUsage other) = lab.Policies[0].GetFlowUsage();
        Assert.That((tcp.IsFull, other.IsFull), Is.EqualTo((false, true)), $"{other}");
    }
}
