using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Commands.Reach;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Cli.Features.Volumes;

/// <summary><c>volume failback</c> and <c>volume dismiss-loss</c>.</summary>
internal static class VolumeLossCommands
{
    public static Command[] All =>
    [
        new()
        {
            Use = "failback VOLUME",
            Short = "Go back to the data that a volume's latest failover gave up",
            Long = "Go back to the data that a volume's latest failover gave up, with the volumes that failed over with it.\n"
                + "Their tasks restart on that data. Both versions are kept, and running the command again switches to the other.",
            Example = "{0} volume failback data",
            Run = FailBack,
        },
        new()
        {
            Use = "dismiss-loss VOLUME",
            Short = "Accept what a volume's failovers have lost, and end the reports of it",
            Long = "Accept what a volume's failovers have lost, and end the reports of it.\n"
                + "A stack's name stands for all its volumes. No data is deleted, but volume failback no longer applies.",
            Example = "{0} volume dismiss-loss data",
            Run = Dismiss,
        },
    ];

    private static int FailBack(Invocation invocation)
    {
        var client = invocation.Context.Client;
        var begun = ClusterList.Ask(() => client.Call(VolumeCalls.FailBack, invocation.Args[0]));
        var names = begun.Volumes;
        invocation.Error.WriteLine(
            $"The data on {begun.Node} takes over again. {begun.KeptNode} keeps what was written meanwhile.");
        var isOver = Convergence.Wait(invocation.Context, () => names.TrueForAll(name =>
        {
            var state = client.Call(VolumeCalls.ShowFailback, new(name, begun.ID));
            return state.Error is { Length: > 0 } error
                ? throw new CliException($"volume {name} has not gone back: {error}; see `swarm why`")
                : state.Done == true;
        }));
        invocation.Out.WriteLine(isOver ? string.Join('\n', names) : "Operation continuing in background.");
        return 0;
    }

    private static int Dismiss(Invocation invocation)
    {
        var answer = ClusterList.Ask(() => invocation.Context.Client.Call(VolumeCalls.DismissLoss, invocation.Args[0]));
        answer.Volumes.ForEach(invocation.Out.WriteLine);
        return 0;
    }
}
