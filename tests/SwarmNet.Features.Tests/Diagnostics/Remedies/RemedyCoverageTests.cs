using System.Text.RegularExpressions;
using Commands = SwarmNet.Features.Diagnostics.Remedies;

namespace SwarmNet.Features.Tests.Diagnostics.Remedies;

/// <summary>
/// Every command that a finding prints is run by a test. A kind is <c>source file: the command's first words</c>. A row of the lab's table
/// or a simulated case claims a kind by that text, and its runner fails unless such a command is printed.
/// </summary>
internal sealed partial class RemedyCoverageTests
{
    private static readonly string s_repository = FindRepository(TestContext.CurrentContext.TestDirectory);

    /// <summary>They change nothing.</summary>
    private static readonly string[] s_looks =
    [
        "swarm why", "swarm doctor", "swarm network doctor", "swarm service logs", "swarm service ls", "swarm service runs",
        "swarm system df", "ip", "ss",
    ];

    /// <summary>They act on a program that neither a lab's host nor the simulation has, or on a setting of the whole machine.</summary>
    private static readonly string[] s_notRun =
    [
        "BackgroundFailures: systemctl restart swarm", "Firewalld: firewall-cmd --reload", "HostFacts: modprobe",
        "MigrationFeature: swarm migrate", "MigrationFeature: swarm migrate", "TrackingWatch: sysctl",
    ];

    private static readonly string[] s_daemonFolders = ["src/Runtime", "src/Orchestrator", "src/Features", "src/Cli/SwarmNet.Daemon"];

    /// <summary>Proxies/others.sh runs the first as printed, HostFirewallTests the last, and PublicAddressTests the others.</summary>
    private static readonly string[] s_runElsewhere =
        ["SitesFeature: swarm volume move", "ClearText: swarm update --wireguard", "ClearText: swarm update --wireguard", "ClosedPorts: "];

    /// <summary>An error that answers a request is no remedy of <c>why</c> or <c>doctor</c>.</summary>
    private static bool AnswersRequests(string path, string text) => text.Contains("ApiRequest", StringComparison.Ordinal)
        || (Regex.IsMatch(path, @"/SwarmNet\.(EngineApi|Compose)/") && Path.GetFileName(path) != "CertificateAdvice.cs");

    /// <summary>The volume simulation runs whatever the volumes advise, and fails for a command that it does not know.</summary>
    private static List<(string File, string Command)> Printed =>
    [
        .. from path in s_daemonFolders.SelectMany(Sources)
           let text = File.ReadAllText(path)
           where !path.Contains("/Volumes/", StringComparison.Ordinal) && !AnswersRequests(path, text)
           from command in CommandsIn(path, text)
           select (Path.GetFileNameWithoutExtension(path), command),
    ];

    [Test]
    public void Each_kind_has_a_row_or_a_simulated_case()
    {
        var claims = Sources("tests").Where(path => path.Contains("/Remedies/", StringComparison.Ordinal))
            .Where(path => !path.EndsWith($"/{nameof(RemedyCoverageTests)}.cs", StringComparison.Ordinal))
            .SelectMany(path => Claim().Matches(File.ReadAllText(path)).Select(match => match.Groups[1].Value))
            .Concat(s_notRun).Concat(s_runElsewhere).ToList();
        var kinds = Printed.Where(one => !s_looks.Contains(one.Command)).Select(one => $"{one.File}: {one.Command}").ToList();
        Assert.That(kinds, Has.Count.GreaterThan(50));
        Assert.That(kinds.Where(kind => !claims.Remove(kind)).ToList(), Is.Empty,
            "add a row to Cluster.Tests/Remedies, or a case beside this test");
    }

    [Test]
    public void Each_command_exists_and_its_loss_is_known()
    {
        var surface = File.ReadAllLines(Path.Combine(s_repository, "tests/Surface/commands.txt"));
        var commands = Printed.Select(one => one.Command).Except(s_looks).ToList();
        Assert.That(commands.Where(command => command.StartsWith("swarm ", StringComparison.Ordinal)).Except(surface), Is.Empty);
        Assert.That(commands.Where(command => command.Contains(' ', StringComparison.Ordinal)
            && Commands.LossOf(command) == Commands.UnknownLoss),
            Is.Empty, "add it to the table in Remedies.cs");
    }

    [TestCase("""new Reason(name, "x", $"run `swarm node rm {id}`")""", "swarm node rm")]
    [TestCase("""new Finding(a, b, c, d, "run 'swarm node demote NODE'")""", "swarm node demote")]
    [TestCase("""Reason r = new(name, "x", Wording.Update(name, $"--limit-cpu {most}"))""", "swarm service update --limit-cpu")]
    [TestCase("""new NodeProblem { Remedy = "`ufw allow 7945/udp`" }""", "ufw allow")]
    public void A_new_kind_is_found(string source, string command) => Assert.That(CommandsIn("New.cs", source), Is.EqualTo([command]));

    [TestCase("`swarm leave --force`, or `swarm update --cert-grace 9d`", "swarm update --cert-grace 9d|swarm leave --force!")]
    [TestCase("`swarm service update --constraint-rm 'a;b' web`", "swarm service update --constraint-rm 'a;b' web")]
    [TestCase("`swarm update; reboot` or `wipefs -a disk`", "swarm update; reboot!|wipefs -a disk!")]
    [TestCase(
        "go back to the older data on a (`swarm volume move --from a v a`); or move the data (`swarm volume move --from b v c`)",
        "swarm volume move --from b v c|swarm volume move --from a v a!")]
    [TestCase("start its host", "")]
    public void Commands_that_may_lose_something_are_marked_and_come_last(string advice, string expected) => Assert.That(
        string.Join('|', Commands.In(advice).Select(remedy => remedy.Command + (remedy.Loses.Length > 0 ? "!" : ""))),
        Is.EqualTo(expected));

    private static List<string> CommandsIn(string path, string source) =>
        !Advises().IsMatch($"{path} {source}") || path.EndsWith("/Remedies.cs", StringComparison.Ordinal) ? [] :
        [
            .. from line in source.Replace("swarm {kind}", "swarm secret", StringComparison.Ordinal).Split('\n')
               where !line.TrimStart().StartsWith("//", StringComparison.Ordinal) && !line.Contains("throw ", StringComparison.Ordinal)
               from match in Command().Matches(line)
               let text = match.Groups["flag"].Success ? $"swarm service update {match.Groups["flag"].Value}" : match.Groups["whole"].Value
               select FirstWords().Match(text).Value,
        ];

    private static IEnumerable<string> Sources(string folder) =>
        Directory.EnumerateFiles(Path.Combine(s_repository, folder), "*.cs", SearchOption.AllDirectories)
            .Where(path => !path.Contains("/obj/", StringComparison.Ordinal));

    private static string FindRepository(string folder) =>
        File.Exists(Path.Combine(folder, "SwarmNet.sln")) ? folder : FindRepository(Path.GetDirectoryName(folder)!);

    // The last one writes advice that reaches why through the store.
    [GeneratedRegex(@"(?<![.{])\b(Reason|Finding|NodeProblem|KernelLack)\b|Remedy|Features/Diagnostics/|/IngressGrowth\.cs")]
    private static partial Regex Advises();

    [GeneratedRegex("""`(?<whole>[^`]+)`|'(?<whole>swarm [^']+)'|"(?<flag>--[a-z{][^"]*)""")]
    private static partial Regex Command();

    [GeneratedRegex(@"^[a-z][a-z-]*( (?>[a-z][a-z-]*)(?![/=]))*( --[a-z-]+)?")]
    private static partial Regex FirstWords();

    [GeneratedRegex("\"([A-Z][A-Za-z]+: [a-z][a-z -]*)\"")]
    private static partial Regex Claim();
}
