using System.Text.RegularExpressions;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Daemon;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Tests;

/// <summary>Every setting, flag and label that a page has in a code span exists. <see cref="ManualTests"/> checks shell blocks.</summary>
public sealed partial class ManualNameTests
{
    /// <summary>Names that look like ours, but are another program's, a package's, a unit's, a metric's or an example's.</summary>
    private static readonly string[] s_others =
    [
        "--all-resources", "--checksum", "--chmod", "--exclude", "--keep-git-dir", "--parents",
        "--load", "--push", "--stdin-from-command", "--tarball", "busybox-static", "cache-from", "default-load",
        "linux-modules-extra-raspi", "named-checkzone", "shop-db-2", "shop-web-1",
        "swarmnet.conf", "swarmnet.dns.dropped", "swarmnet.dns.responses", "swarmnet.port.io", "swarmnet.slice",
    ];

    private static readonly Command s_root = HostCli.Root;
    private static readonly string s_repository = RecordedSurface.Repository;
    private static readonly HashSet<string> s_settings = [.. DaemonSetting.All.Select(setting => setting.Key)];
    private static readonly HashSet<string> s_flags = [.. FlagsOf(s_root)];

    /// <summary>A word with hyphens may also be a value, a role or an option. The product's own files have all of those.</summary>
    private static readonly HashSet<string> s_words =
    [
        .. Files("src", "*.cs").Concat(Files("packaging", "*")).Concat(Files("scripts", "*.sh"))
            .SelectMany(file => Hyphenated().Matches(File.ReadAllText(file))).Select(word => word.Value),
    ];

    [Test]
    public void The_pages_name_only_what_exists()
    {
        string[] generated = ["api-calls.md", "commands.md", "labels.md", "settings.md"];
        var pages = Files("docs", "*.md").Where(page => !generated.Contains(Path.GetFileName(page))).Concat(Files("src", "README.md"))
            .Append(Path.Combine(s_repository, "README.md")).Append(Path.Combine(s_repository, "CHANGELOG.md")).ToList();

        Assert.That(pages, Has.Count.GreaterThan(50));
        Assert.That(
            string.Join('\n', pages.SelectMany(page => Unknown(File.ReadAllText(page)).Select(name => $"{page}: {name}"))),
            Is.Empty,
            $"correct the page, or list another program's name in {nameof(s_others)}");
    }

    [TestCase("unless `overlay-mtu` says otherwise", "overlay-mtu")]
    [TestCase("the [setting](settings.md) `balancing` selects", "balancing")]
    [TestCase("set `\"start-first\": true`", "start-first")]
    [TestCase("pass `--drain-period 5s`", "--drain-period")]
    [TestCase("run `swarm node ls --replicas`", "--replicas")]
    [TestCase("run `service rm --force`", "--force")]
    [TestCase("the label `swarmnet.afinity=client-ip`", "swarmnet.afinity")]
    [TestCase("the key `x-drain-period: 5s`", "x-drain-period")]
    [TestCase("`image-gc`, `\"engine\": \"docker\"`, `swarm service update --force web`, `swarmnet.affinity.timeout`, `start-first`", null)]
    public void A_wrong_name_is_noticed(string markdown, string? wrong) =>
        Assert.That(Unknown(markdown).Distinct().SingleOrDefault(), Is.EqualTo(wrong));

    private static IEnumerable<string> Unknown(string markdown)
    {
        var prose = CodeBlock().Replace(markdown, "");
        var spans = CodeSpan().Matches(prose).Select(span => span.Groups[1].Value).ToList();
        return Names(Setting(), [prose]).Where(name => !s_settings.Contains(name))
            .Concat(Names(Term(), spans).Where(name => !s_words.Contains(name) && !IsComposeKeyOfLabel(name)))
            .Concat(Names(Label(), spans).Where(name => LabelRegistry.Find(name) is null))
            .Concat(spans.SelectMany(UnknownFlags))
            .Except(s_others);
    }

    private static bool IsComposeKeyOfLabel(string name) =>
        name is ['x', '-', .. var rest] && LabelRegistry.Find($"swarmnet.{rest}") is not null;

    /// <summary>Flags that stand alone may be any command's. Those of other programs are not checked.</summary>
    private static IEnumerable<string> UnknownFlags(string span)
    {
        var words = span.Split(' ');
        var command = s_root;
        foreach (var word in words.Skip(words[0] == "swarm" ? 1 : 0).TakeWhile(word => command.Find(word) is not null))
        {
            command = command.Find(word)!;
        }

        var isOurs = words[0] is "swarm" or ['-', '-', ..] || !ReferenceEquals(command, s_root);

        // Without "swarm" before it, "update" or "top" may also be the container's.
        var alike = s_root.Find("container")!.Find(words[0]);
        var known = ReferenceEquals(command, s_root) ? s_flags : [.. FlagsOf(command), .. alike is null ? [] : FlagsOf(alike)];
        return isOurs && !command.RawArguments ? Names(Flag(), [span]).Where(flag => !known.Contains(flag)) : [];
    }

    private static IEnumerable<string> FlagsOf(Command command) =>
        command.DeclareFlags().All.Select(flag => $"--{flag.Name}").Append("--help").Concat(command.Commands.SelectMany(FlagsOf));

    private static IEnumerable<string> Names(Regex pattern, IEnumerable<string> texts) =>
        texts.SelectMany(text => pattern.Matches(text)).Select(match => match.Groups["name"].Value);

    private static IEnumerable<string> Files(string folder, string pattern) => Directory
        .EnumerateFiles(Path.Combine(s_repository, folder), pattern, SearchOption.AllDirectories)
        .Where(file => !Path.GetRelativePath(s_repository, file).Split('/').Any(part => part is "bin" or "obj"));

    [GeneratedRegex("^ *```.*?^ *```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex CodeSpan();

    /// <summary>Behind the word "setting", or written as a member of <c>daemon.json</c>.</summary>
    [GeneratedRegex("""(?:setting\s|\[setting\]\(settings\.md\)\s)`(?<name>[a-z][a-z0-9-]*)`|`"(?<name>[a-z][a-z0-9-]*)":""")]
    private static partial Regex Setting();

    [GeneratedRegex("^(?<name>[a-z][a-z0-9]*(?:-[a-z0-9]+)+)(?:$|[=:])")]
    private static partial Regex Term();

    [GeneratedRegex("[a-z][a-z0-9]*(?:-[a-z0-9]+)+")]
    private static partial Regex Hyphenated();

    [GeneratedRegex(@"(?<![\w/+.])(?<name>swarmnet(?:\.[a-z][a-z-]*)+)")]
    private static partial Regex Label();

    [GeneratedRegex("(?:^| )(?<name>--[a-z](?:[a-z0-9-]*[a-z0-9])?)(?=$|[ =])")]
    private static partial Regex Flag();
}
