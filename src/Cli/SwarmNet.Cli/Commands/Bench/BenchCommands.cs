using System.Net.Http.Json;
using System.Text.Json;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.Bench;
using SwarmNet.Features.Bench.Reports;

namespace SwarmNet.Cli.Commands.Bench;

/// <summary><c>swarm bench</c>: not Docker's.</summary>
internal static class BenchCommands
{
    public static Command Group => new()
    {
        Use = "bench [OPTIONS]",
        Short = "Measure the network between nodes",
        Long = "Measure the network between nodes. Run it on a manager; it needs no image.\n"
            + "It compares the paths that tasks use with the hosts' own network, and saturates the link while it runs.\n"
            + "The defaults take about two minutes for each pair of nodes.",
        Example = "{0} bench --html report.html --json report.json\n{0} bench --pair node1:node3 --path vip --test rr --rounds 9",
        Flags = flags =>
        {
            flags.AddList("pair", "Nodes to measure, as CLIENT:SERVER (default: the first two)");
            flags.Bool("all", "", "Measure between every two nodes");
            flags.AddList("path", $"Paths to measure, with their baselines ({string.Join(", ", BenchPath.All.Select(path => path.Name))})");
            BenchFlags.AddPort(flags, "TCP and UDP port of the baseline on the server's host");
            BenchFlags.AddRun(flags);
        },
        Run = Run,
        Commands = [LoadCommands.Server, LoadCommands.Client, Compare],
    };

    private static Command Compare => new()
    {
        Use = "compare BEFORE.json AFTER.json",
        Short = "Show what changed between two reports",
        Example = "{0} bench compare before.json after.json",
        Arguments = ArgumentCount.Exactly(2),
        Run = invocation =>
        {
            invocation.Out.Write(ReportComparison.Of(ReportFile.Read(invocation.Args[0]), ReportFile.Read(invocation.Args[1])));
            return 0;
        },
    };

    private static int Run(Invocation invocation)
    {
        var flags = invocation.Flags;
        var request = new BenchRequest(
            BenchFlags.Settings(flags), flags.List("pair"), BenchFlags.Words(flags, "path"), flags.IsSet("all"), BenchFlags.Port(flags));
        var output = new BenchOutput(invocation);
        using var content = JsonContent.Create(request, BenchJson.Default.BenchRequest);

        // The run ends with this connection, and the leader then removes what it made. So Ctrl-C needs no handler.
        using var response = invocation.Context.Client.Send(HttpMethod.Post, "/swarmnet/bench", content);
        using var lines = new StreamReader(response.Content.ReadAsStream());
        return output.Finish(Follow(lines, output)
            ?? throw new CliException("the connection to the leader was lost: run the benchmark again"));
    }

    private static BenchReport? Follow(StreamReader lines, BenchOutput output)
    {
        try
        {
            while (lines.ReadLine() is { } line)
            {
                switch (JsonSerializer.Deserialize(line, BenchJson.Default.BenchMessage))
                {
                    case { Report: { } report }:
                        return report;
                    case { Progress: { } progress }:
                        output.Show(progress);
                        break;
                }
            }
        }
        catch (Exception error) when (error is IOException or JsonException)
        {
            // The answer was cut off.
        }

        return null;
    }
}
