using System.Net;
using SwarmNet.Linux;
using static SwarmNet.Overlay.Policy.PolicyLab;

namespace SwarmNet.Overlay.Policy;

/// <summary>Random policies, and changes of them, against a model that shares no code with the product.</summary>
[Category("Kernel")]
public sealed class PolicyModelTests
{
    private static readonly string?[] _names = ["a", "b", "c", null];
    private static readonly string?[] _clients = ["a", "b", "c", "group0", "group1", "nobody", null];
    private static readonly string[] _prefixes = ["10.99.0.50/32", "10.99.0.50/31", "10.99.0.51/32", "10.0.0.0/8", "11.0.0.0/8", "::/0"];

    private static readonly PolicyPorts[] _ports =
        [default, new(6, 80, 80), new(17, 80, 80), new(6, 81, 443), new(17, 0, 65_535), new(6, 3, 80), new(132, 80, 81)];

    [Test]
    public async Task Connections_agree_with_the_model([Values] bool fastPath)
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        using var lab = new PolicyLab(fastPath);
        int[] tasks = [11, 12, 13, 14];
        Dictionary<int, string?> identities = tasks.ToDictionary(task => task, _ => Pick(_names));
        Array.ForEach(tasks, task => lab.AddTask(task, identities[task]));
        for (int round = 0; round < 8; round++)
        {
            int renamed = Pick(tasks);
            lab.Guard(renamed, identities[renamed] = Pick(_names));
            Workload[] workloads = [.. _names.OfType<string>().Select(RandomWorkload)];
            PolicyMode isolation = Pick(Enum.GetValues<PolicyMode>());
            AcceptRule[] common = random.Next(2) == 0 ? [] : [new(Pick(_clients), Pick(_ports))];
            lab.Apply(workloads, isolation, appClients: common);

            List<(NetworkNamespace From, IPEndPoint To, bool IsUdp, bool Expected)> probes = [];
            foreach ((int from, int port, bool isUdp) in from task in tasks
                                                         from n in (int[])[80, 81]
                                                         from u in (bool[])[false, true]
                                                         select (task, n, u))
            {
                Workload? client = Of(from);
                foreach (int to in tasks.Where(to => to != from))
                {
                    bool isCommon = Accepts(client, new("") { Accept = common }, isolation, port, isUdp);
                    Add(App(to), isCommon || Accepts(client, Of(to), isolation, port, isUdp));
                    Add(App6(to), isCommon || Accepts(client, Of(to), isolation, port, isUdp));

                    // On the ingress network, an address of no workload counts as a host's.
                    Add(Ingress(to), Of(to) is { } server ? Accepts(client, server, server.IngressIsolation, port, isUdp) : Leaves(Ingress(to)));
                    Assert.That(Of(to)?.Decide(client, isolation, isUdp ? (byte)17 : (byte)6, (ushort)port) != PolicyMode.Deny,
                        Of(to) is null ? Is.True : Is.EqualTo(Accepts(client, Of(to), isolation, port, isUdp)), $"seed {seed}");
                }

                foreach (IPAddress outside in ((string[])["10.99.0.50", "10.99.0.51"]).Select(IPAddress.Parse))
                {
                    Add(outside, Leaves(outside));
                    PolicyMode? decided = client?.DecideEgress(outside, isUdp ? (byte)17 : (byte)6, (ushort)port);
                    Assert.That(decided != PolicyMode.Deny, Is.EqualTo(Leaves(outside)), $"seed {seed}");
                }

                bool Leaves(IPAddress to) => Passes(client?.EgressLimit, to) && (client?.IsAudit == true || Passes(client?.Egress, to));

                bool Passes(IReadOnlyList<EgressRule>? rules, IPAddress to) => rules is null || rules.Any(rule =>
                    rule.To.Contains(to) && !(rule.Except ?? []).Any(except => except.Contains(to)) && Covers(rule.Ports, port, isUdp));

                void Add(IPAddress to, bool expected) => probes.Add((lab[from], new IPEndPoint(to, port), isUdp, expected));
            }

            bool[] answers = await ProbeAsync(probes);
            Assert.That(
                probes.Where((probe, index) => probe.Expected != answers[index]).Select(p => $"{p.From.Path} {p.To} {p.IsUdp} {p.Expected}"),
                Is.Empty, $"SWARMNET_SEED={seed}, round {round}");

            Workload? Of(int task) => Array.Find(workloads, workload => workload.Name == identities[task]);
        }

        Assert.That(lab.Apps[0].FastPathCounts?.Sent > 0, Is.EqualTo(fastPath));

        T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];

        T[]? Some<T>(Func<T> make) => random.Next(3) == 0 ? null : [.. Enumerable.Range(0, random.Next(4)).Select(_ => make())];

        EgressRule RandomEgress() =>
            new(IPNetwork.Parse(Pick(_prefixes)), Pick(_ports)) { Except = Some(() => IPNetwork.Parse(Pick(_prefixes)))?.Take(1).ToList() };

        Workload RandomWorkload(string name) => new(name)
        {
            Group = Pick<string?>(["group0", "group1", null]),
            Accept = Some(() => new AcceptRule(Pick(_clients), Pick(_ports))),
            Egress = Some(RandomEgress),
            EgressLimit = random.Next(2) == 0 ? null : Some(RandomEgress),
            IsAudit = random.Next(6) == 0,
            IngressIsolation = Pick(Enum.GetValues<PolicyMode>()),
        };
    }

    private static bool Accepts(Workload? client, Workload? server, PolicyMode isolation, int port, bool isUdp) => server switch
    {
        { IsAudit: true } => true,
        not null when server == client => true,
        { Accept: { } rules } => rules.Any(rule => Covers(rule.Ports, port, isUdp)
            && (rule.From is null || (client is not null && (rule.From == client.Name || rule.From == client.Group)))),
        _ => isolation != PolicyMode.Deny,
    };

    private static bool Covers(PolicyPorts ports, int port, bool isUdp) =>
        ports.Protocol == 0 || (ports.Protocol == (isUdp ? 17 : 6) && ports.First <= port && port <= ports.Last);
}
