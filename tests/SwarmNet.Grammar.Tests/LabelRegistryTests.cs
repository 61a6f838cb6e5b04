using SwarmNet.Grammar.Labels;

namespace SwarmNet.Grammar.Tests;

public sealed class LabelRegistryTests
{
    [Test]
    public void The_examples_in_a_refusal_are_accepted()
    {
        foreach (var label in KnownLabels.All.OfType<DurationLabel>().Append(new("x", TimeSpan.Zero, TimeSpan.FromSeconds(5))))
        {
            var examples = label.Expected.Split("such as ")[1].Split(", of at most")[0].Split([", ", " or "], StringSplitOptions.None);
            Assert.That(examples, Has.All.Matches<string>(text => label.Accepts(text!)), label.Name);
        }
    }

    [Test]
    public void Defaults_are_values_of_their_labels() =>
        Assert.That(KnownLabels.All.Where(label => label.Default is { } text && !label.Accepts(text)), Is.Empty);

    [TestCase("drain-time", "1h0m0s", "1h0m0s")]
    [TestCase("drain-time", "90s", "90s")]
    [TestCase("drain-time", "1.5s", "1500ms")]
    [TestCase("drain-time", "+1us", "1ms")]
    [TestCase("drain-time", "1.5h", "1.5h")]
    [TestCase("cert-grace", "1.5d", "36h")]
    [TestCase("remove-dead-nodes", "never", "never")]
    [TestCase("timeout.tcp", "1h30m", "90m")]
    [TestCase("timeout.udp", "1.5s", "2s")]
    [TestCase("schedule", "TZ=UTC @every 1.5h", "TZ=UTC @every 90m")]
    [TestCase("schedule", "@every  1h30m", "@every  1h30m")]
    public void A_value_is_rewritten_only_if_an_earlier_release_cannot_read_it(string name, string text, string portable) =>
        Assert.That(LabelRegistry.Find(LabelRegistry.Prefix + name)!.Portable(text), Is.EqualTo(portable));

    [TestCase(LabelTargets.Service, "swarmnet.afinity", "did you mean \"swarmnet.affinity\"?")]
    [TestCase(LabelTargets.Service, "SwarmNet.Weight", "did you mean \"swarmnet.weight\"?")]
    [TestCase(LabelTargets.Container, "swarmnet.timeout", "did you mean \"swarmnet.timeout.tcp\"?")]
    [TestCase(LabelTargets.Node, "swarmnet.\n", "\"swarmnet.\\n\" is unknown and has no effect")]
    [TestCase(LabelTargets.Container, "swarmnet.strategy",
        "not of its containers: use --label, or 'labels' under 'deploy' in a Compose file")]
    [TestCase(LabelTargets.Node, "swarmnet.cert-grace", "not of the node: use 'swarm update --cert-grace'")]
    public void A_label_without_effect_gets_a_warning_and_no_refusal(LabelTargets target, string name, string ending)
    {
        Assert.That(LabelRegistry.Warnings(target, [new(name, "x")]).Single(), Does.EndWith(ending));
        Assert.That(LabelRegistry.Refusal(target, name, "x"), Is.Null);
    }

    [Test]
    public void Other_labels_get_none() => Assert.That(
        LabelRegistry.Warnings(LabelTargets.Service, [new("swarmnet", ""), new("swarmnet.weight", "2"), new("swarmnet.owner", "")]),
        Is.Empty);

    [Test]
    public void Warnings_are_bounded() => Assert.That(
        LabelRegistry.Warnings(LabelTargets.Service, Enumerable.Range(0, 17).Select(i => KeyValuePair.Create($"swarmnet.{i}", ""))).Count(),
        Is.EqualTo(16));
}
