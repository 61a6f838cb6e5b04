using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Extensions.Draining;

/// <summary>No request is lost when a task, or a host, stops.</summary>
internal sealed class DrainingExtension : CliExtension
{
    public override IEnumerable<LabelFlag> ServiceFlags =>
    [
        new("drain-time", "duration", "Longest wait for a task's connections to end before it is stopped (ms|s|m|h) (default 2s)"),
        new("pre-stop", "string", "Command to run in a task's container before its stop signal") { IsOfContainer = true },
    ];

    protected override Command Amend(string path, Command command) => path == "daemon" ? ShutdownFlag.AddTo(command) : command;
}
