using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;

namespace SwarmNet.Cli.Tests;

public sealed class DaemonFlagTests
{
    [Test]
    public void The_flags_of_the_first_release_are_hidden_aliases()
    {
        var given = DaemonCommand.ConfigurationOf(Parse("--state", "/data", "--run=/exec")).Flags;
        Assert.That(given.Select(flag => $"{flag.Key.Flag}={flag.Value.Single()}"),
            Is.EquivalentTo(new[] { "data-root=/data", "exec-root=/exec" }));
        Assert.That(new Cli("swarm").Run(null, "daemon", "--help").Out, Does.Contain("--data-root").And.Not.Match("--(state|run) "));
    }

    [Test]
    public void An_alias_beside_its_flag_is_refused() => Assert.That(
        () => DaemonCommand.ConfigurationOf(Parse("--state", "/a", "--data-root", "/b")),
        Throws.TypeOf<CliException>().With.Message.EqualTo("--state is another name of --data-root: give only one of them"));

    private static FlagSet Parse(params string[] arguments)
    {
        var flags = DaemonCommand.Command.DeclareFlags();
        flags.Parse(arguments, interspersed: true);
        return flags;
    }
}
