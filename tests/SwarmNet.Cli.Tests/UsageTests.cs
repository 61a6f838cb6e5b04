using System.Text.RegularExpressions;
using SwarmNet.Cli.Features;

namespace SwarmNet.Cli.Tests;

/// <summary>What the command line refuses by itself, and its help: byte for byte as Docker's CLI.</summary>
[TestFixture]
internal sealed class UsageTests
{
    private static readonly string[] s_newFlags = ["--health-start-interval", "--oom-score-adj", "--allow-privileged", "--privileged", "--device", "--device-add", "--device-rm", "--dry-run", "--cluster", "--reach",
        "--show-values", "--memory-swap", "--memory-swappiness"];

    public static IEnumerable<Transcript> Refusals() => Transcript.Read("00-usage-errors.txt")
        .Where(step => !step.Error.StartsWith("Error response from daemon", StringComparison.Ordinal)
            && !step.Command.StartsWith("docker stack", StringComparison.Ordinal) && !step.Command.StartsWith("docker version", StringComparison.Ordinal));

    public static IEnumerable<Transcript> Helps() => Transcript.Read("00-help.txt")
        .Where(step => step.Command.EndsWith("--help", StringComparison.Ordinal) && step.Arguments is not ["stack", not ("ls" or "ps" or "services"), ..]
            && !step.Command.StartsWith("docker volume", StringComparison.Ordinal));

    [TestCaseSource(nameof(Refusals))]
    public void Wrong_arguments_are_refused_in_Dockers_words(Transcript step)
    {
        var result = new Cli().Run(null, step.Arguments);

        Assert.Multiple(() =>
        {
            Assert.That(WithoutNewFlags(result.Error), Is.EqualTo(step.Error));
            Assert.That(WithoutExamples(WithoutNewFlags(result.Out)), Is.EqualTo(step.Out));
            Assert.That(result.ExitCode, Is.EqualTo(step.ExitCode));
        });
    }

    [TestCaseSource(nameof(Helps))]
    public void Help_is_Dockers_and_adds_an_example(Transcript step)
    {
        // Flags that an extension adds move the columns: such a command is compared as it is without them, and must have kept Docker's.
        static List<string> FlagsOf(CommandLine.Command root, string[] path) =>
            [.. path.Aggregate(root, (group, name) => group.Find(name) ?? group).DeclareFlags().All.Select(flag => flag.Name)];
        var (core, all) = (FlagsOf(Core, step.Arguments), FlagsOf(HostCli.Root, step.Arguments));
        var result = new Cli { Root = AsRecorded(all.Count > core.Count ? Core : HostCli.Root) }.Run(null, step.Arguments);

        Assert.That(all, Is.SupersetOf(core));
        Assert.That(WithoutExamples(WithoutNewFlags(result.Out)), Is.EqualTo(step.Out));
    }

    [Test]
    public void Every_command_has_help_that_names_it()
    {
        foreach (var (path, command) in Walk(HostCli.Root, []))
        {
            var result = new Cli("swarm").Run(null, [.. path, "--help"]);

            Assert.That(result.ExitCode, Is.Zero, string.Join(' ', path));
            var shown = path[0] == "swarm" ? path[1..] : path;
            Assert.That(result.Out, Does.StartWith($"Usage:  {string.Join(' ', ["swarm", .. shown])}").And.Contain(command.Short));
        }
    }

    [Test]
    public void Flags_are_parsed_as_pflag_does()
    {
        var flags = new CommandLine.FlagSet();
        flags.Bool("all", "a", "");
        flags.Bool("quiet", "q", "");
        flags.Add("name", "n", CommandLine.FlagKind.Text, "string", "");
        flags.Add("label", "l", CommandLine.FlagKind.List, "list", "");

        var rest = flags.Parse(["-aqn", "web", "one", "--label=a=b", "-lc", "--label", "d", "--quiet=false", "--", "-x"], interspersed: true);

        Assert.Multiple(() =>
        {
            Assert.That(rest, Is.EqualTo(new[] { "one", "-x" }));
            Assert.That(flags.IsSet("all"), Is.True);
            Assert.That(flags.IsSet("quiet"), Is.False);
            Assert.That(flags.Text("name"), Is.EqualTo("web"));
            Assert.That(flags.List("label"), Is.EqualTo(new[] { "a=b", "c", "d" }));
        });
    }

    [TestCase(new[] { "service", "create", "-dx", "busybox" }, "unknown shorthand flag: 'x' in -x")]
    [TestCase(new[] { "service", "create", "--name" }, "flag needs an argument: --name")]
    [TestCase(new[] { "node", "ls", "-f" }, "flag needs an argument: 'f' in -f")]
    [TestCase(new[] { "node", "ls", "-f", "x" }, "invalid argument \"x\" for \"-f, --filter\" flag: bad format of filter (expected name=value)")]
    [TestCase(new[] { "--frob" }, "unknown flag: --frob")]
    public void A_bad_flag_ends_with_125(string[] args, string message)
    {
        var result = new Cli().Run(null, args);

        Assert.That(result.ExitCode, Is.EqualTo(125));
        Assert.That(result.Error, Does.StartWith(message + "\n\nUsage:  docker "));
    }

    [TestCase("jion", "swarm: unknown command: swarm jion\n\nDid you mean \"join\"?\n\nRun 'swarm --help' for more information\n")]
    [TestCase("swarm jion", "swarm: unknown command: swarm jion\n\nDid you mean \"join\"?\n\nUsage:  swarm\n\nRun 'swarm --help' for more information\n")]
    [TestCase("service udpate", "swarm: unknown command: swarm service udpate\n\nDid you mean \"update\"?\n\nUsage:  swarm service\n\nRun 'swarm service --help' for more information\n")]
    [TestCase("service lits", "swarm: unknown command: swarm service lits\n\nDid you mean \"list\"?\n\nUsage:  swarm service\n\nRun 'swarm service --help' for more information\n")]
    [TestCase("service frob", "swarm: unknown command: swarm service frob\n\nUsage:  swarm service\n\nRun 'swarm service --help' for more information\n")]
    [TestCase("service scale --detahc", "unknown flag: --detahc\n\nDid you mean \"--detach\"?\n\nUsage:  swarm service scale SERVICE=REPLICAS [SERVICE=REPLICAS...]\n\nRun 'swarm service scale --help' for more information\n")]
    public void A_slip_is_answered_with_what_may_have_been_meant(string typed, string answer) =>
        Assert.That(new Cli("swarm").Run(null, typed.Split(' ')).Error, Is.EqualTo(answer));

    [TestCase("--constraint", "engine.labels.storage=ssd", "a constraint has == or != where this has one =: 'engine.labels.storage==ssd' would be right")]
    public void A_constraint_with_one_equals_sign_is_refused_with_what_is_right(string flag, string value, string reason)
    {
        var result = new Cli().Run(null, "service", "create", flag, value, "busybox");

        Assert.That(result.ExitCode, Is.EqualTo(125));
        Assert.That(result.Error, Does.StartWith($"invalid argument \"{value}\" for \"{flag}\" flag: {reason}\n"));
    }

    [Test]
    public void A_volume_is_named_by_argument_or_by_the_flag_of_before()
    {
        using var engine = new CannedEngine().On("POST /volumes/create", """{"Name":"v"}""");

        Assert.That(new Cli().Run(engine, "volume", "create", "--name", "v").Out, Is.EqualTo("v\n"));
        Assert.That(System.Text.Json.Nodes.JsonNode.Parse(engine.Requests.Single(request => request.Method == "POST").Body)!["Name"]!.ToString(), Is.EqualTo("v"));
        Assert.That(new Cli().Run(engine, "volume", "create", "--name", "v", "w").Error, Does.StartWith("conflicting options: "));
    }

    [Test]
    public void Without_a_daemon_the_message_says_how_to_start_it()
    {
        var result = new Cli("swarm").Run(null, "service", "ls");

        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Is.EqualTo(
            "Cannot connect to the swarm daemon at unix:///nonexistent/swarm.sock. Is the daemon running? It is started with: swarm daemon\n"));
    }

    [Test]
    public void Swarm_commands_work_with_and_without_the_word_swarm()
    {
        using var engine = new CannedEngine().On("POST /swarm/leave?force=1", "");

        Assert.That(new Cli("swarm").Run(engine, "leave", "--force").Out, Is.EqualTo("Node left the swarm.\n"));
        Assert.That(new Cli("docker").Run(engine, "swarm", "leave", "-f").Out, Is.EqualTo("Node left the swarm.\n"));
    }

    [Test]
    public void Completion_offers_commands_flags_and_names()
    {
        using var engine = new CannedEngine().On("GET /services", """[{"ID":"x","Spec":{"Name":"web"}},{"ID":"y","Spec":{"Name":"api"}}]""");

        Assert.Multiple(() =>
        {
            Assert.That(new Cli("swarm").Run(engine, "__complete", "--", "serv").Out, Is.EqualTo("service\n"));
            Assert.That(new Cli("swarm").Run(engine, "__complete", "--", "service", "l").Out, Is.EqualTo("logs\nls\n"));
            Assert.That(new Cli("swarm").Run(engine, "__complete", "--", "service", "ls", "--q").Out, Is.EqualTo("--quiet\n"));
            Assert.That(new Cli("swarm").Run(engine, "__complete", "--", "network", "d").Out, Is.EqualTo("disconnect\ndoctor\n"));
            Assert.That(new Cli("swarm").Run(engine, "__complete", "--", "network", "doctor", "--").Out, Is.EqualTo("--help\n--quiet\n--repair\n"));
            Assert.That(new Cli("swarm").Run(engine, "__complete", "--", "network", "doctor", "").Out, Is.Empty);
            Assert.That(new Cli("swarm").Run(engine, "__complete", "--", "service", "rm", "").Out, Is.EqualTo("api\nweb\n"));
            Assert.That(new Cli("swarm").Run(null, "completion", "bash").Out, Does.Contain("complete -o default -F _swarm_complete swarm"));
        });
    }

    [TestCase("node update --availability ", "active drain pause")]
    [TestCase("node update --availability = d", "drain")]
    [TestCase("node update --availability =", "active drain pause")]
    [TestCase("node update --availability=p", "--availability=pause")]
    [TestCase("node update --availability drain ", "node1")]
    [TestCase("node update -d ", "node1")]
    [TestCase("node update --label-add ", "")]
    [TestCase("node ps -f ", "")]
    [TestCase("--config node serv", "service")]
    [TestCase("service update --volume-policy ", "anywhere follow stay")]
    [TestCase("create --pull ", "always missing never")]
    public void Completion_knows_the_value_of_a_flag_from_an_argument(string typed, string offered)
    {
        using var engine = new CannedEngine().On("GET /nodes", """[{"ID":"x","Description":{"Hostname":"node1"}}]""");
        var result = new Cli("swarm").Run(engine, ["__complete", "--", .. typed.Split(' ')]);
        Assert.That(result.Out.ReplaceLineEndings(" ").Trim(), Is.EqualTo(offered));
    }

    [Test]
    public void The_top_level_help_has_short_sections_and_every_command_is_in_one()
    {
        var sections = Regex.Matches(new Cli("swarm").Run(null, "--help").Out, @"^\w+ Commands:\n(  .*\n)+", RegexOptions.Multiline)
            .Select(section => section.Groups[1].Captures.Count).ToList();
        Assert.That(sections, Has.All.LessThan(25));
        Assert.That(sections.Sum(), Is.EqualTo(HostCli.Root.Commands.Count(command => !command.Hidden)));
    }

    [TestCase(EngineApi.Swarm.SwarmTexts.NoSwarm, "Use \"swarm init\" or \"swarm join\"")]
    [TestCase(EngineApi.Swarm.SwarmTexts.AlreadyInSwarm, "Use \"swarm leave\"")]
    [TestCase(EngineApi.Swarm.SwarmTexts.Locked, "use \"swarm unlock\"")]
    [TestCase(EngineApi.Swarm.SwarmTexts.JoinTimeout, "the \"swarm info\" command")]
    [TestCase("\"docker kill\" or \"docker service rm\"", "\"swarm kill\" or \"swarm service rm\"")]
    public void An_error_advises_the_program_that_was_run(string message, string advice)
    {
        using var engine = new CannedEngine()
            .On("GET /nodes", new System.Text.Json.Nodes.JsonObject { ["message"] = message }.ToJsonString(), 503);
        Assert.That(new Cli("swarm").Run(engine, "node", "ls").Error, Does.Contain(advice).And.Not.Contain("docker"));
        Assert.That(new Cli("docker").Run(engine, "node", "ls").Error, Does.Contain(message));
    }

    private static IEnumerable<(string[] Path, CommandLine.Command Command)> Walk(CommandLine.Command parent, string[] path)
    {
        foreach (var command in parent.Commands.Where(command => !command.Hidden && !command.RawArguments))
        {
            string[] here = [.. path, command.Name];
            yield return (here, command);
            foreach (var below in Walk(command, here))
            {
                yield return below;
            }
        }
    }

    /// <summary>The recording CLI spoke API 1.41 and hid flags of later versions.</summary>
    private static string WithoutNewFlags(string help)
    {
        var lines = help.Split('\n').ToList();
        // Ours alone.
        lines.RemoveAll(line => line.StartsWith("  doctor ", StringComparison.Ordinal));
        lines.RemoveAll(line => line.Contains(" Make a new version of ", StringComparison.Ordinal) || line.Contains(" Format of --dry-run ", StringComparison.Ordinal));
        lines.RemoveAll(line => line.EndsWith(" Do not wait for a drain to end", StringComparison.Ordinal));
        lines.RemoveAll(line => Regex.IsMatch(line, "^  (exec|history|stats) .* of a service$"));
        var added =
            Walk(HostCli.Root, []).Select(found => found.Item2.Short).Except(Walk(Core, []).Select(found => found.Item2.Short)).ToList();
        lines.RemoveAll(line => added.Exists(text => line.EndsWith("  " + text, StringComparison.Ordinal)));
        foreach (var flag in s_newFlags.Concat(LabelFlag.OfService.Concat(LabelFlag.OfSwarm).Concat(LabelFlag.OfNetwork)
            .Select(flag => "--" + flag.Name)))
        {
            var at = lines.FindIndex(line => line.StartsWith($"      {flag} ", StringComparison.Ordinal));
            if (at >= 0)
            {
                lines.RemoveRange(at, 1 + lines.Skip(at + 1).TakeWhile(line => line.StartsWith("        ", StringComparison.Ordinal)).Count());
            }
        }

        return string.Join('\n', lines);
    }

    private static string WithoutExamples(string help) => Regex.Replace(help, "\nExamples:\n(  .*\n)+", "");

    /// <summary>Docker added <c>--platform</c> to <c>history</c> and <c>save</c> after the recording.</summary>
    private static CommandLine.Command AsRecorded(CommandLine.Command command) => command with
    {
        Commands = [.. command.Commands.Select(AsRecorded)],
        Flags = command.Name is not ("history" or "save") ? command.Flags
            : flags => command.DeclareFlags().All.Where(flag => flag.Name != "platform").ToList().ForEach(flags.Add),
    };

    private static CommandLine.Command Core => SwarmCli.CoreWith(HostCli.Commands);
}
