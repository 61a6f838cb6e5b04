using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace SwarmNet.Perf.Dns;

/// <summary>Asks a server by dig and dnsperf.</summary>
internal static class Client
{
    /// <summary>What the C library waits for an answer.</summary>
    public const int TimeoutSeconds = 5;

    /// <summary>Waits until dig gets the right codes and records, which a server that is starting does not give.</summary>
    public static void Check(Server server, Question[] questions)
    {
        string[] right = [.. questions.SelectMany(static question => new[] { question.Code, question.Data }).Where(static word => word != "")];
        for (var waited = Stopwatch.StartNew(); ; Thread.Sleep(50))
        {
            string said = Run(server, questions, $"dig -r @{server.Address} +tries=1 +noall +comments +answer -f questions || true");
            if (Regex.Matches(said, @"(?<=status: )\w+|(?<=\sIN\s+\w+\s+)\S+").Select(static match => match.Value).SequenceEqual(right))
            {
                return;
            }

            if (waited.Elapsed.TotalSeconds > 20)
            {
                throw new InvalidOperationException($"{server.Name} does not answer {string.Join(' ', right)}:\n{said}\n{Shell.Run($"tail {server.Name}.log || true")}");
            }
        }
    }

    /// <summary>Asks round and round, 100 questions at a time; answers per second of the clock and of the server's processor time.</summary>
    public static (double PerSecond, double PerProcessorSecond) Flood(Server server, Question[] questions, double seconds)
    {
        double before = server.ProcessorSeconds();
        string said = Run(server, questions, FormattableString.Invariant($"dnsperf -s {server.Address} -d questions -b 4096 -q 100 -l {seconds}"));
        double used = server.ProcessorSeconds() - before, answers = Figure("Queries completed:");
        bool isRight = answers > 0 && questions.CountBy(static question => question.Code)
            .All(code => Math.Abs(Figure(code.Key) - (answers * code.Value / questions.Length)) < 1 + Figure("Queries lost:"));
        return isRight ? (Figure("Queries per second:"), answers / used) : throw new InvalidOperationException($"{server.Name} answers with wrong codes:\n{said}");

        double Figure(string label) => Number("0" + Regex.Match(said, label + @"\s+([\d.]+)").Groups[1].Value);
    }

    /// <summary>Asks each question once, at a steady rate; the milliseconds of those that got NOERROR, in rising order.</summary>
    public static double[] Latencies(Server server, Question[] questions, int perSecond)
    {
        string said = Run(server, questions, $"dnsperf -s {server.Address} -d questions -b 4096 -n 1 -q {questions.Length} -Q {perSecond} -t {TimeoutSeconds} -v >answers 2>&1 && cat answers");
        return [.. Regex.Matches(said, @"> NOERROR \S+ A ([\d.]+)").Select(static match => 1000 * Number(match.Groups[1].Value)).Order()];
    }

    private static double Number(string text) => double.Parse(text, CultureInfo.InvariantCulture);

    private static string Run(Server server, Question[] questions, string command)
    {
        File.WriteAllLines("questions", questions.Select(static question => question.Line));
        return Shell.Run($"nsenter --net={server.Namespace} {command}");
    }
}
