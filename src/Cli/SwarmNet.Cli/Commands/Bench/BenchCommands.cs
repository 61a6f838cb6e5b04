using System.Globalization;
using System.Text.Json;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.EngineApi;
using SwarmNet.Features.Bench;
using SwarmNet.Features.Bench.Reports;

namespace SwarmNet.Cli.Commands.Bench;

/// <summary><c>swarm bench</c>: not Docker's.</summary>
internal static class BenchCommands
{
    public static Command GroupWith(HostCommands host) => new()
    {
        Use = "bench [OPTIONS]",
        Short = "Measure the network between nodes",
        Long = "Measure the network between nodes. Run it on a manager; it needs no image.\n"
            + "It compares the paths that tasks use with the hosts' own network, and saturates the link while it runs.\n"
            + "The defaults take about three minutes for each direction.",
        Example = "{0} bench --html report.html --json report.json\n{0} bench --pair node1:node3 --path vip --test rr --size 1400\n"
            + "{0} bench --all --path host --test stream,rr --html matrix.html",
        Flags = flags =>
        {
            flags.AddList("pair", "Nodes to measure, as CLIENT:SERVER (default: the first two)");
            flags.Bool("all", "", "Measure between every two nodes, in both directions, and show a matrix");
            flags.AddList("path", $"Paths to measure, with their baselines ({string.Join(", ", BenchPath.All.Select(path => path.Name))})");
            BenchFlags.AddPort(flags, "TCP and UDP port of the baseline on the server's host");
            BenchFlags.AddRun(flags);
        },
        Run = Run,
        Commands = [host.BenchServer, host.BenchClient, Compare],
    };

    private static Command Compare => new()
    {
        Use = "compare BEFORE.json AFTER.json",
        Short = "Show what changed between two reports",
        Example = "{0} bench compare before.json after.json\n{0} bench compare --threshold 20 before.json after.json",
        Arguments = ArgumentCount.Exactly(2),
        Flags = flags => flags.AddText(
            "threshold", "Exit with 1 if a figure is worse by more than this percentage, or cannot be judged", type: "percent"),
        Run = RunCompare,
    };

    private static int RunCompare(Invocation invocation)
    {
        var hasThreshold = invocation.Flags.Changed("threshold");
        var threshold = hasThreshold ? Percentage(invocation.Flags.Text("threshold")) : ReportComparison.DefaultThreshold;
        var comparison = new ReportComparison(ReportFile.Read(invocation.Args[0]), ReportFile.Read(invocation.Args[1]), threshold);
        invocation.Out.Write(comparison.Text());
        return hasThreshold && comparison.Objection is { } objection ? throw new CliException(objection) : 0;
    }

    private static double Percentage(string text) =>
        double.TryParse(text.TrimEnd('%'), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value)
        && value is >= 0 and < 100
            ? value
            : throw new CliException("--threshold must be a percentage below 100, such as 20");

    private static int Run(Invocation invocation)
    {
        var request = RequestOf(invocation.Flags);
        var output = new BenchOutput(invocation);

        // The run ends with this connection, and the leader then removes what it made. So Ctrl-C needs no handler.
        using var events = invocation.Context.Client.Watch(BenchCalls.Run, None.Value, request);
        var report = Follow(events, output) ?? throw new CliException("the connection to the leader was lost: run the benchmark again");
        return output.Finish(report, prefersMatrices: request.AllPairs);
    }

    private static BenchRequest RequestOf(FlagSet flags)
    {
        var (settings, isAll, hasAllTests) = (BenchFlags.Settings(flags), flags.IsSet("all"), !flags.Changed("test"));

        return new BenchRequest(
            settings, flags.List("pair"), BenchFlags.Words(flags, "path"), isAll, BenchFlags.Port(flags), isAll, hasAllTests);
    }

    private static BenchReport? Follow(Events<BenchMessage> events, BenchOutput output)
    {
        try
        {
            return events.Follow(message =>
            {
                if (message.Progress is { } progress)
                {
                    output.Show(progress);
                }
            }).Report;
        }
        catch (Exception error) when (error is IOException or JsonException)
        {
            // The answer was cut off.
            return null;
        }
    }
}
