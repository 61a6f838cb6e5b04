using System.Globalization;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.Bench;
using SwarmNet.Features.Bench.Load;

namespace SwarmNet.Cli.Commands.Bench;

/// <summary>The flags that the bench commands share.</summary>
internal static class BenchFlags
{
    public static void AddRun(FlagSet flags)
    {
        flags.AddList("test", $"Tests to run ({string.Join(", ", LoadTest.OfServer)})");
        flags.AddDuration("duration", "Length of one sample", "300ms");
        flags.AddInt("rounds", "Number of samples of each test", "10");
        flags.AddInt("streams", "Number of connections of the tests \"streams\" and \"loaded\"", "4");
        flags.AddInt("size", "Bytes of each request, response and datagram", "64");
        flags.AddText("json", "Write the report to this file as JSON");
        flags.AddText("html", "Write the report to this file as HTML");
        flags.Bool("quiet", "q", "Suppress progress output");
    }

    public static void AddPort(FlagSet flags, string usage) =>
        flags.AddInt("port", usage, BenchRequest.DefaultPort.ToString(CultureInfo.InvariantCulture));

    public static int Port(FlagSet flags) => flags.Int("port") is >= 1 and <= ushort.MaxValue and var port
        ? (int)port
        : throw new CliException("--port must be between 1 and 65535");

    /// <summary>The values of a flag that is repeated, or has commas.</summary>
    public static string[] Words(FlagSet flags, string name) => [.. flags.List(name).SelectMany(text => text.Split(',')).Distinct()];

    public static BenchSettings Settings(FlagSet flags)
    {
        var settings = new BenchSettings(
            flags.Changed("test") ? Words(flags, "test") : LoadTest.OfServer,
            flags.Duration("duration").TotalSeconds,
            int.CreateSaturating(flags.Int("rounds")),
            int.CreateSaturating(flags.Int("streams")),
            int.CreateSaturating(flags.Int("size")));
        return settings.FindProblem() is { } problem ? throw new CliException(problem) : settings;
    }
}
