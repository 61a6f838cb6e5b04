using Docker.DotNet.Models;
using SwarmNet.Cli.Features.Policy;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Tests.Extensions;

[TestFixture]
internal sealed class KeptProtectionTests
{
    private static readonly Dictionary<string, (string Strict, string Loose)> s_values = new()
    {
        ["accept-from"] = ("a", "a,b"),
        ["egress-to"] = ("10.1.0.0/16", "10.0.0.0/8"),
        ["egress-limit"] = ("none", "internet"),
        ["policy-mode"] = ("enforce", "audit"),
        ["isolate"] = ("deny", "audit"),
        ["allow-from"] = ("10.1.0.0/16", "10.0.0.0/8"),
        ["host-ip"] = ("127.0.0.1", "0.0.0.0"),
        ["volume-policy"] = ("stay", "anywhere"),
        ["fence-after"] = ("30s", "1m"),
        ["volume-copy-every"] = ("1m", "5m"),
        ["volume-failover"] = ("30s", "1m"),
        ["volume-max-loss"] = ("1m", "5m"),
    };

    private readonly List<string> _notes = [];

    private static IEnumerable<LabelDefinition> Protections => KnownLabels.All.Where(label => label.IsProtection);

    [Test]
    public void A_deployment_removes_only_what_its_files_had_set([ValueSource(nameof(Protections))] LabelDefinition label)
    {
        var (strict, loose) = s_values[label.Name[LabelRegistry.Prefix.Length..]];
        foreach (var isNetwork in ((bool[])[false, true])
            .Where(one => one ? label.Targets.HasFlag(LabelTargets.Network) : label != KnownLabels.Isolate))
        {
            var stored = new Dictionary<string, string> { ["com.docker.stack.namespace"] = "s", [label.Name] = strict };
            Assert.That((Deploy(null), _notes.Count), Is.EqualTo((strict, 1)), "set by a command");
            Assert.That(Deploy(null), Is.EqualTo(strict), "the second time too");
            Assert.That((Deploy(loose), _notes.Count), Is.EqualTo((loose, 0)), "the files say something new");
            Assert.That(Deploy(null), Is.Null, "the files had set it");

            Deploy(loose);
            stored[label.Name] = strict;
            if (label is not DurationLabel || label == KnownLabels.VolumeMaxLoss)
            {
                Assert.That(Deploy(loose), Is.EqualTo(strict), "unchanged files do not undo a revocation");
            }

            Assert.That(Deploy(null), Is.EqualTo(strict), "the files had set another value");
            Deploy(strict);
            stored.Remove(label.Name);
            Assert.That(Deploy(strict), Is.EqualTo(strict), "the files restore it");

            string? Deploy(string? value)
            {
                _notes.Clear();
                var labels = new Dictionary<string, string> { ["com.docker.stack.namespace"] = "s" };
                _ = value is not null && labels.TryAdd(label.Name, value);
                if (isNetwork)
                {
                    new KeptProtections(_notes.Add).Apply(new NetworksCreateParameters { Name = "n", Labels = labels }, stored);
                }
                else
                {
                    new KeptProtections(_notes.Add).Apply(Service(labels), Service(stored));
                }

                stored = labels.Where(pair => pair.Value.Length > 0).ToDictionary();
                return label.TextIn(stored);
            }
        }
    }

    [Test]
    public void A_stack_does_not_lift_what_another_stacks_files_set_on_a_network()
    {
        var (first, second) = (Network("a"), Network("b"));
        first.Labels![KnownLabels.Isolate.Name] = "deny";
        new KeptProtections(_notes.Add).Apply(first, null);
        new KeptProtections(_notes.Add).Apply(second, first.Labels);
        Assert.That(second.Labels!.Where(label => label.Value != "b"), Is.EquivalentTo(first.Labels.Where(label => label.Value != "a")));

        static NetworksCreateParameters Network(string stack) =>
            new() { Name = "proxy", Labels = new Dictionary<string, string> { ["com.docker.stack.namespace"] = stack } };
    }

    [Test]
    public void An_audit_outlasts_a_deployment_and_its_empty_lists_are_never_enforced_by_one([Values] bool enforces)
    {
        var running = Service(new Dictionary<string, string>
        {
            ["swarmnet.policy-mode"] = "audit",
            ["swarmnet.egress-to"] = "none",
            ["swarmnet.stack.protections"] = "egress-to=audit",
        });
        var wanted = Service(enforces ? new Dictionary<string, string> { ["swarmnet.policy-mode"] = "enforce" } : []);
        new KeptProtections(_notes.Add).Apply(wanted, running);
        Assert.That(wanted.Labels, enforces ? Does.Not.ContainKey("swarmnet.egress-to") : Is.EquivalentTo(running.Labels!));
    }

    [Test]
    public void A_job_of_an_earlier_release_is_not_run_again_for_a_record()
    {
        var (wanted, running) = (Job(), Job());
        new KeptProtections(_notes.Add).Apply(wanted, running);
        Assert.That(wanted.Labels, Is.EquivalentTo(running.Labels!));

        static ServiceSpec Job()
        {
            var job = Service(new Dictionary<string, string> { ["swarmnet.egress-to"] = "none" });
            job.Mode = new() { ReplicatedJob = new() };
            return job;
        }
    }

    [TestCase(81u, "81=10.0.0.0/8")]
    [TestCase(82u, "80=10.0.0.0/8,81=10.0.0.0/8")]
    public void An_entry_goes_with_its_port_unless_another_port_comes(uint port, string kept)
    {
        var wanted = Service(new Dictionary<string, string>());
        var running = Service(new Dictionary<string, string> { ["swarmnet.allow-from"] = "80=10.0.0.0/8,81=10.0.0.0/8" });
        (wanted.EndpointSpec, running.EndpointSpec) = (Ports(port), Ports(80, 81));
        new KeptProtections(_notes.Add).Apply(wanted, running);
        Assert.That(wanted.Labels!["swarmnet.allow-from"], Is.EqualTo(kept));

        static EndpointSpec Ports(params uint[] numbers) =>
            new() { Ports = [.. numbers.Select(n => new PortConfig { Protocol = "tcp", PublishedPort = n, TargetPort = n })] };
    }

    /// <summary>Its containers have the same labels, so that one dictionary serves every protection.</summary>
    private static ServiceSpec Service(IDictionary<string, string> labels) =>
        new() { Name = "s_web", Labels = labels, TaskTemplate = new() { ContainerSpec = new() { Labels = labels } } };
}
