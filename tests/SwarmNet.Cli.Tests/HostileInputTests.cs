using System.Text;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Tests;

internal sealed class HostileInputTests
{
    private const string Node = """
        {"ID":"n1","Spec":{"Role":"worker","Availability":"active","Labels":{"a":"\u001b]0;x\u0007"}},
         "Description":{"Hostname":"\u001b[2J\u009b1m\rx"},"Status":{"State":"ready"},"SwarmNet":{"Conditions":"DiskFull"}}
        """;

    [TestCase("secret create s /dev/zero", "4 MiB")]
    [TestCase("config create c /dev/zero", "4 MiB")]
    [TestCase("run --env-file /dev/zero busybox", "8 MiB")]
    [TestCase("service create --env-file /dev/zero --no-resolve-image busybox", "8 MiB")]
    [TestCase("daemon --validate --config-file /dev/zero", "256 KiB")]
    public void An_endless_file_is_refused_with_the_limit(string command, string limit)
    {
        using var engine = new CannedEngine();
        var before = GC.GetAllocatedBytesForCurrentThread();
        var result = new Cli("swarm").Run(engine, command.Split(' '));
        Assert.That(result.Error, Does.Contain($"/dev/zero is larger than the limit of {limit}"));
        Assert.That(result.ExitCode, Is.Not.Zero);
        Assert.That(GC.GetAllocatedBytesForCurrentThread() - before, Is.LessThan(64 << 20));
    }

    [Test]
    public void An_endless_answer_is_refused()
    {
        using var engine = new CannedEngine();
        Assert.That(new Cli { Input = new byte[100_000] }.Run(engine, "network", "prune").Error, Does.Contain("limit of 65536 characters"));
    }

    [TestCase("node ls", false)]
    [TestCase("node inspect n1", false)]
    [TestCase("node inspect --pretty n1", false)]
    [TestCase("node ls --format {{.Hostname}}", true)]
    public void Control_characters_are_escaped(string command, bool isTerminal)
    {
        var result = RunWithNode(command, isTerminal);
        Assert.That(result.Out, Does.Contain(@"\u001b[2J\u009b1m"), result.Error);
        Assert.That(result.Out.Where(c => char.IsControl(c) && c is not ('\n' or '\t')), Is.Empty);
    }

    [TestCase("node ls")]
    [TestCase("node ls --format table{{.Hostname}}")]
    [TestCase("node inspect --pretty n1")]
    [TestCase("container top c")]
    [TestCase("volume ls")]
    [TestCase("system df -v")]
    public void Text_makes_no_row_or_cell_of_its_own(string command)
    {
        const string Text = @"a\nb\tc";
        var node = $$"""{"ID":"n1","Description":{"Hostname":"{{Text}}"} }""";
        var volumes = $$"""{"Volumes":[{"Name":"{{Text}}"}]}""";
        using var engine = new CannedEngine().On("GET /nodes", $"[{node}]").On("GET /nodes/n1", node).On("GET /info", "{}")
            .On("GET /containers/c/top", $$"""{"Titles":["CMD"],"Processes":[["{{Text}}"]]}""")
            .On("GET /volumes", volumes).On("GET /system/df", volumes);
        var result = new Cli().Run(engine, command.Split(' '));
        Assert.That(result.Out, Does.Contain(@"a\u000ab\u0009c"), result.Error);
    }

    [Test]
    public void Service_logs_escape_host_names_and_details_but_not_the_output()
    {
        var line = "com.docker.swarm.node.id=n1,com.docker.swarm.service.id=s,com.docker.swarm.task.id=t,k=%1B%0A \e[1mbold\n"u8;
        using var engine = new CannedEngine().On("GET /nodes/n1", Node).On("GET /services/s?insertDefaults=false", """{"ID":"s"}""")
            .On("GET /tasks/t", """{"ID":"t","Slot":1}""")
            .On("GET /services/s/logs?details=1&stderr=1&stdout=1&tail=all", [1, 0, 0, 0, 0, 0, 0, (byte)line.Length, .. line]);
        var result = new Cli().Run(engine, "service", "logs", "--details", "s");
        Assert.That(result.Out, Does.EndWith(@"@\u001b[2J\u009b1m\u000dx    | k=\u001b\n " + "\e[1mbold\n"), result.Error);
    }

    [Test]
    public void Service_logs_do_not_remember_every_detail_and_ID_that_a_worker_sends()
    {
        var padding = new string('x', 30_000);
        var lines = Enumerable.Range(0, 200).Append(0).Select(number => Encoding.ASCII.GetBytes(
            $"com.docker.swarm.node.id=n1,com.docker.swarm.service.id=s{number},com.docker.swarm.task.id=t,k={padding} text\n"));
        var frames = lines.SelectMany(line => (byte[])[1, 0, 0, 0, 0, 0, (byte)(line.Length >> 8), (byte)line.Length, .. line]);
        using var engine = new CannedEngine().On("GET /nodes/n1", Node).On("GET /services/s?insertDefaults=false", """{"ID":"s"}""")
            .On("GET /services/s/logs?details=1&stderr=1&stdout=1&tail=all", [.. frames]);

        var result = new Cli().Run(engine, "service", "logs", "s");

        Assert.That(result.Out.Split("| text\n"), Has.Length.EqualTo(202), result.Error);
        Assert.That(engine.Requests.Count(request => request.Path == "/services/s0?insertDefaults=false"), Is.EqualTo(2));
    }

    [Test]
    public void The_conditions_of_nodes_get_a_column() =>
        Assert.That(RunWithNode("node ls", isTerminal: false).Out, Does.Contain("CONDITIONS\n").And.EndWith("DiskFull\n"));

    [Test]
    public void A_template_gives_a_program_the_exact_value() =>
        Assert.That(RunWithNode("node ls --format {{.Hostname}}", isTerminal: false).Out, Is.EqualTo("\e[2J\u009b1m\rx\n"));

    [Test]
    public void An_unexpected_error_has_a_stack_trace_only_with_debug([Values] bool isDebug)
    {
        var broken = new Command { Use = "broken", Short = "", Run = _ => throw new InvalidOperationException("it broke") };
        var root = new Command { Use = "swarm", Short = "", Flags = HostCli.Root.Flags, Commands = [broken] };
        var result = new Cli { Root = root }.Run(null, isDebug ? ["--debug", "broken"] : ["broken"]);
        Assert.That((result.ExitCode, result.Error.Contains("   at ", StringComparison.Ordinal)), Is.EqualTo((1, isDebug)));
        Assert.That(result.Error, Does.Contain("it broke"));
    }

    private static Cli.Result RunWithNode(string command, bool isTerminal)
    {
        using var engine = new CannedEngine().On("GET /nodes", $"[{Node}]").On("GET /nodes/n1", Node).On("GET /info", "{}");
        return new Cli(terminal: isTerminal).Run(engine, command.Split(' '));
    }
}
