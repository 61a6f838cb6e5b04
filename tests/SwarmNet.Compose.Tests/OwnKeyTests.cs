using SwarmNet.Grammar.Labels;

namespace SwarmNet.Compose.Tests;

/// <summary>Every label of the registry, as a key and as a label, in every place and with every usual slip.</summary>
public sealed class OwnKeyTests
{
    // Each has its entry where the @ is.
    private static readonly string[] s_keysOfServices =
    [
        "services: {web: {image: x, @}}",
        "services: {web: {image: x, deploy: {@}}}",
        "services: {web: {image: x, deploy: {placement: {@}}}}",
        "services: {web: {image: x, deploy: {resources: {limits: {@}}}}}",
        "services: {web: {image: x, deploy: {update_config: {@}}}}",
        "services: {web: {image: x, healthcheck: {@}}}",
        "services: {web: {image: x, x-swarmnet: {@}}}",
        "services: {web: {image: x, ports: [{target: 80, published: 80, @}]}}",
        "services: {web: {image: x, volumes: [{type: volume, target: /d, @}]}}",
        "services: {web: {image: x, networks: {default: {@}}}}",
        "services: {web: {image: x}}\nnetworks: {default: {@}}",
        "services: {web: {image: x}}\nnetworks: {default: {ipam: {@}}}",
        "services: {web: {image: x}}\nnetworks: {default: {external: true, @}}",
        "x-common: &common {@}\nservices: {web: {image: x, <<: *common }}",
    ];

    private static readonly string[] s_otherKeys =
    [
        "{services: {web: {image: x}}, @}",
        "services: {web: {image: x, volumes: ['data:/d']}}\nvolumes: {data: {@}}",
        "services: {web: {image: x}}\nconfigs: {c: {content: c, @}}",
    ];

    private static readonly string[] s_labels =
    [
        "services: {web: {image: x, labels: {@}}}",
        "services: {web: {image: x, deploy: {labels: {@}}}}",
        "services: {web: {image: x}}\nnetworks: {default: {labels: {@}}}",
        "services: {web: {image: x}}\nnetworks: {default: {driver_opts: {@}}}",
        "services: {web: {image: x, volumes: ['data:/d']}}\nvolumes: {data: {labels: {@}}}",
        "services: {web: {image: x, volumes: ['data:/d']}}\nvolumes: {data: {driver_opts: {@}}}",
        "services: {web: {image: x, volumes: [{type: volume, target: /d, volume: {labels: {@}}}]}}",
        "services: {web: {image: x}}\nconfigs: {c: {content: c, labels: {@}}}",
    ];

    private enum Outcome
    {
        Silent,
        Applied,
        Warned,
        Refused,
    }

    private static IEnumerable<LabelDefinition> Labels =>
        KnownLabels.All.Where(label => LabelRegistry.FindMeant("x-" + ShortName(label)) == label);

    [Test]
    public void Only_the_labels_that_the_product_writes_are_left_out() => Assert.That(
        KnownLabels.All.Except(Labels).Where(label => label.IsProtection || (label.Flag ?? label.ComposeKey) is not null), Is.Empty);

    [Test]
    [Category("Slow")]
    public void A_key_is_applied_or_reported_and_a_protection_never_merely_warned_of([ValueSource(nameof(Labels))] LabelDefinition label)
    {
        foreach (var key in Slips(ShortName(label)).Select(word => "x-" + word).Concat(["x-" + label.Name, "x-swarm-" + ShortName(label)]))
        {
            foreach (var place in s_keysOfServices)
            {
                Assert.That(
                    Try(place, key, label), Is.EqualTo(Outcome.Applied).Or.EqualTo(label.IsProtection ? Outcome.Refused : Outcome.Warned),
                    place.Replace("@", key, StringComparison.Ordinal));
            }

            Assert.That(s_otherKeys.Select(place => Try(place, key, label)), Is.All.EqualTo(Outcome.Warned), key);
        }
    }

    [Test]
    [Category("Slow")]
    public void A_label_is_applied_or_reported([ValueSource(nameof(Labels))] LabelDefinition label)
    {
        string[] prefixes =
            ["swarmnet-", "swarmnet_", "swarmnet/", "swarmnet", "swarm.", "SwarmNet.", "swarmnt.", "swarm-net.", "io.swarmnet.", "x-"];
        foreach (var name in Slips(ShortName(label)).Select(word => "swarmnet." + word)
            .Concat(prefixes.Select(start => start + ShortName(label))))
        {
            Assert.That(s_labels.Select(place => Try(place, name, label)), Is.All.AnyOf(Outcome.Applied, Outcome.Warned), name);

            // What the manager does with it.
            foreach (var target in (LabelTargets[])[LabelTargets.Service, LabelTargets.Container, LabelTargets.Network])
            {
                var isRight = name == label.Name && label.Targets.HasFlag(target);
                var isWarned = LabelRegistry.Warnings(target, [new(name, ValueOf(label))]).Any();
                Assert.That(isWarned, Is.Not.EqualTo(isRight), $"{name} on {target}");
                if (label.IsProtection || name != label.Name)
                {
                    var isRefused = LabelRegistry.Refusal(target, name, ValueOf(label)) is not null;
                    Assert.That(isRefused, Is.EqualTo(label.IsProtection && !isRight), $"{name} on {target}");
                }
            }
        }
    }

    [TestCase("False", "false")]
    [TestCase("no", "false")]
    [TestCase("TRUE", "true")]
    [TestCase("On", "true")]
    public void Every_key_that_is_a_switch_takes_the_spellings_of_Composes_switches(string written, string stored)
    {
        var switches = KnownLabels.All.Where(label => label.ComposeKey is not null && label.Accepts(stored) && !label.Accepts(written));
        Assert.That(switches.Select(label => label.ComposeKey), Does.Contain("x-keep-hostname"));
        foreach (var label in switches)
        {
            var isOfNetwork = label.Targets == LabelTargets.Network;
            var place = s_keysOfServices[isOfNetwork ? 10 : 1];
            var stack = Stack(place.Replace("@", $"{label.ComposeKey}: {written}", StringComparison.Ordinal));
            var labels = isOfNetwork ? stack.Networks[0].Labels
                : label.Targets.HasFlag(LabelTargets.Service) ? stack.Services[0].Labels
                : stack.Services[0].TaskTemplate!.ContainerSpec!.Labels;
            Assert.That(label.TextIn(labels), Is.EqualTo(stored), label.Name);
        }
    }

    [Test]
    public void Every_key_is_applied_in_its_place()
    {
        foreach (var label in KnownLabels.All.Where(label => label.ComposeKey is not null))
        {
            var place = label.Targets == LabelTargets.Network ? s_keysOfServices[10] : s_keysOfServices[1];
            Assert.That(Try(place, label.ComposeKey!, label), Is.EqualTo(Outcome.Applied), label.Name);
        }
    }

    [Test]
    public void Other_tools_keys_and_labels_stay_silent()
    {
        string[] keys =
        [
            "x-owner", "x-logging", "x-common", "x-env", "x-podman", "x-casaos", "x-bake", "x-aws-policies", "x-aws-role", "x-height",
            "x-host-id", "x-hosts", "x-timeout", "x-policy", "x-volumes", "x-ingress", "x-allow-cors", "x-ingress-limit", "x-healthcheck",
            "x-deploy", "x-",
        ];
        string[] names = ["weight", "schedule", "timezone", "swarm.cronjob.schedule", "traefik.weight", "com.example.isolate", "x-owner"];
        Assert.That(keys.Where(key => s_keysOfServices.Concat(s_otherKeys)
            .Any(place => Try(place, key, KnownLabels.Weight) != Outcome.Silent)), Is.Empty);
        Assert.That(names.Where(name => s_labels.Any(place => Try(place, name, KnownLabels.Weight) != Outcome.Silent)), Is.Empty);
    }

    [TestCase("x-egress-to: &e none\nservices: {web: {image: x, deploy: {x-egress-to: *e }}}", null)]
    [TestCase("services:\n web:\n  image: x\n  x-egress-to: &e none\n  deploy:\n   x-egress-to: *e", "services.web.x-egress-to is ignored")]
    [TestCase("services: {web: {image: x, deploy: {x-accept-from: }}}", "is empty, so it protects nothing")]
    [TestCase("services: {web: {image: x}}\nnetworks: {default: {x-isolate: ''}}", "is empty, so it protects nothing")]
    [TestCase("services: {web: {image: x, deploy: {x-weight: {of: another tool}}}}", "a whole number from 0 to 256")]
    [TestCase("services: {web: {image: x, deploy: {x-weight: 2, labels: {swarmnet.weight: 3}}}}", "the label swarmnet.weight decides")]
    [TestCase("services: {web: {image: x, deploy: {x-max-concurrent: 2}}}", "a replicated job takes")]
    [TestCase("services: {web: {image: x, deploy: {labels: {accept-from: none}}}}", "did you mean \"swarmnet.accept-from\"?")]
    public void What_earlier_releases_deployed_at_most_warns(string yaml, string? warning) => Assert.That(
        Stack(yaml).Warnings.Select(one => one.Message), warning is null ? Is.Empty : Has.One.Items.And.All.Contain(warning));

    [TestCase("x-e: &e none\nservices: {web: {image: x, deploy: {x-egress_to: *e }}}")]
    [TestCase("\nservices: {web: {image: x, deploy: {x-fence-after: soon}}}")]
    public void A_refusal_names_its_line(string yaml) =>
        Assert.That(() => Stack(yaml), Throws.TypeOf<ComposeException>().With.Message.Match(@"^compose.yaml:2:.*would protect nothing"));

    [TestCase("x-accept-from: a", "labels: {swarmnet.accept-from: b}")]
    [TestCase("labels: {swarmnet.accept-from: a}", "x-accept-from: b")]
    public void A_later_file_replaces_a_rule_in_either_form(string first, string second) => Assert.That(
        Stack("services: {web: {image: x, deploy: {" + first + "}}}\n---\nservices: {web: {deploy: {" + second + "}}}")
            .Services[0].Labels!["swarmnet.accept-from"],
        Is.EqualTo("b"));

    private static string ShortName(LabelDefinition label) => label.Name[LabelRegistry.Prefix.Length..];

    private static string ValueOf(LabelDefinition label) =>
        label is WordLabel word ? word.Words[0] : ((string[])["5m", "30s", "2", "true"]).First(label.Accepts);

    /// <summary>The word itself, other separators and cases, a plural, and in its middle each slip of one letter.</summary>
    private static IEnumerable<string> Slips(string word)
    {
        var at = word.TakeWhile(char.IsLetter).Count() / 2;
        return new[]
        {
            word, word.Replace('-', '_'), word.Replace('-', '.'), word.Replace("-", "", StringComparison.Ordinal), word.ToUpperInvariant(),
            word + "s", word + "d", word[..^1], word[1..], word.Remove(at, 1), word.Insert(at, $"{word[at]}"),
            $"{word[..(at - 1)]}{word[at]}{word[at - 1]}{word[(at + 1)..]}",
            word.Count(char.IsLetter) > 6 ? word.Remove(at, 1).Insert(at, "q") : word,
        }.Distinct();
    }

    private static StackSpec Stack(string yaml) => ComposeProject.Parse(yaml, Folder.Empty with { Name = "s" }).ToStack();

    private static Outcome Try(string place, string key, LabelDefinition label)
    {
        try
        {
            var stack = Stack(place.Replace("@", $"'{key}': '{ValueOf(label)}'", StringComparison.Ordinal));
            (LabelTargets Target, IDictionary<string, string>? Labels)[] objects =
            [
                (LabelTargets.Service, stack.Services[0].Labels),
                (LabelTargets.Container, stack.Services[0].TaskTemplate!.ContainerSpec!.Labels),
                (LabelTargets.Network, stack.Networks is [var network] ? network.Labels : null),
            ];
            return stack.Warnings.Count > 0 ? Outcome.Warned
                : objects.Any(one => label.Targets.HasFlag(one.Target) && label.TextIn(one.Labels) is not null) ? Outcome.Applied
                : Outcome.Silent;
        }
        catch (ComposeException)
        {
            return Outcome.Refused;
        }
    }
}
