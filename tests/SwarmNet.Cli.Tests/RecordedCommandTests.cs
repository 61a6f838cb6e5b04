using System.Text.RegularExpressions;
using SwarmNet.Compose.Notation;

namespace SwarmNet.Cli.Tests;

/// <summary>With the answers of a real swarm, a command sends and prints what it did when they were recorded.</summary>
internal sealed class RecordedCommandTests
{
    private static IEnumerable<RecordedCommand> Replayable =>
        RecordedCommand.All.Where(one => one.Command.StartsWith("swarm ", StringComparison.Ordinal));

    [TestCaseSource(nameof(Replayable))]
    public void It_sends_and_prints_the_same(RecordedCommand recorded)
    {
        var expected = recorded.Exchanges.FindAll(one => !one.BetweenNodes && one.Path != "/_ping");
        var answers = expected.GroupBy(one => Describe(one.Method, one.Path, one.Body))
            .ToDictionary(same => same.Key, same => new Queue<RecordedExchange>(same));
        using var engine = new CannedEngine("1.52") { Answers = Answer };

        var result = new Cli("swarm", new Since(recorded.At)).Run(engine, [.. ShellWords.Split(recorded.Command).Skip(1)]);

        var sent = engine.Requests.Where(one => one.Path != "/_ping").Select(one => Describe(one.Method, one.Path, one.Body));
        Assert.That(sent.Distinct(), Is.EquivalentTo(answers.Keys));
        Assert.That(Steady(result.Error), Is.EqualTo(Steady(recorded.Error)));
        Assert.That(Steady(result.Out), Is.EqualTo(Steady(recorded.Out)));
        Assert.That(result.ExitCode, Is.EqualTo(recorded.ExitCode));

        (int, string)? Answer(CannedEngine.Request request) =>
            answers.GetValueOrDefault(Describe(request.Method, request.Path, request.Body)) is { } queue
            && (queue.Count > 1 ? queue.Dequeue() : queue.Peek()) is var next ? (next.Status, next.Answer ?? "") : null;
    }

    private static string Describe(string method, string path, string? body) =>
        $"{method} {Uri.UnescapeDataString(path.Split('?')[0])}?{RecordedExchange.QueryOf(path)} {RecordedExchange.Stated(body)}";

    /// <summary>Builds have other numbers, commits and runtimes. An age may be a second off, which also changes the width of its column.</summary>
    private static string Steady(string output)
    {
        output = Regex.Replace(output, @"(Version: +\d+\.\d+\.\d+)\.\d+", "$1");
        output = Regex.Replace(output, @"((?:Git commit|\.NET version): +)\S+", "$1");
        return output.Contains(" second", StringComparison.Ordinal)
            ? Regex.Replace(Regex.Replace(output, @"(\d+|[Ll]ess than a) seconds?", "N seconds"), " +", " ")
            : output;
    }

    private sealed class Since(DateTimeOffset start) : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

        public override DateTimeOffset GetUtcNow() => start;
    }
}
