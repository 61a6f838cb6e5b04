using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace SwarmNet.Perf.Gossip;

/// <summary>A process for each member, on the loopback of this namespace, observed by what they print.</summary>
internal sealed partial class Pool(bool isSerf, int size) : IDisposable
{
    private readonly List<Process> _members = [];
    private readonly ConcurrentDictionary<(int Member, string News), double> _seen = [];
    private readonly Socket _rpc = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    public static string[] Self { get; } = Environment.GetCommandLineArgs()[0] is var file && Path.GetFileName(Environment.ProcessPath) == "dotnet" ? ["dotnet", file] : [Environment.ProcessPath!];

    private static double Now => Stopwatch.GetElapsedTime(0).TotalMilliseconds;

    public static string Address(int member) => $"127.0.1.{member + 1}";

    public static double Number(string text) => double.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>In the order of the table's rows.</summary>
    public double[] Measure()
    {
        Paced(size, 20, _ => Join());
        Thread.Sleep(Smoke.Or(3000, 0));

        // What Serf's gossip missed would otherwise wait for its next push/pull.
        foreach (var member in Enumerable.Range(0, size).Where(member => isSerf && !KnowsAll(member)))
        {
            using var join = Process.Start(new ProcessStartInfo("serf", ["join", $"-rpc-addr={Address(member)}:7373", Address(0)]) { RedirectStandardOutput = true })!;
            join.WaitForExit();
        }

        Until(() => Enumerable.Range(0, size).All(KnowsAll));
        Thread.Sleep(Smoke.Or(5000, 0));
        var idle = Cost(() => Thread.Sleep(Smoke.Or(20_000, 100)));
        (string, double)[] events = [];
        var busy = Cost(() => events = Paced(Smoke.Or(100, 1), 100, Emit));
        var memory = _members.Average(member => Field($"/proc/{member.Id}/smaps_rollup", "Pss:")) / 1024;
        return [.. idle, .. busy, memory, Median(events), Median(Paced(Smoke.Or(3, 1), 1000, _ => Join())), Median(Paced(Smoke.Or(3, 1), 1000, Kill))];
    }

    public void Dispose()
    {
        _members.ForEach(member => member.Kill());
        _rpc.Dispose();
    }

    private static (string, double)[] Paced(int count, int milliseconds, Func<int, (string, double)> step) => [.. Enumerable.Range(0, count).Select(i =>
    {
        Thread.Sleep(milliseconds);
        return step(i);
    })];

    private static void Until(Func<bool> condition)
    {
        for (var end = Now + 60_000; !condition();)
        {
            Thread.Sleep(Now < end ? 20 : throw new TimeoutException("The members did not agree within a minute."));
        }
    }

    private static double Field(string file, string name) =>
        Number(File.ReadLines(file).Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)).First(words => words[0] == name)[1]);

    /// <summary>In milliseconds, by the clock of the process: the ticks in /proc are too coarse.</summary>
    private static double ProcessorTime(Process process)
    {
        Span<long> time = stackalloc long[2];
        return ClockGetTime((~process.Id << 3) | 2, time) == 0 ? (time[0] * 1e3) + (time[1] / 1e6) : throw new InvalidOperationException("A member has ended.");
    }

    /// <summary>A short string in msgpack.</summary>
    private static byte[] Text(string text) => [(byte)(0xA0 | text.Length), .. Encoding.ASCII.GetBytes(text)];

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ClockGetTime(int clock, Span<long> time);

    [GeneratedRegex(@"(Join|Failed|user-event): \w+")]
    private static partial Regex News();

    private bool KnowsAll(int member) => Enumerable.Range(0, size).All(other => _seen.ContainsKey((member, $"Join: m{other}")));

    private (string, double) Join()
    {
        var index = _members.Count;
        string[] command = isSerf ? ["serf", "agent", $"-node=m{index}", $"-bind={Address(index)}", $"-rpc-addr={Address(index)}:7373", $"-join={Address(0)}"]
            : [.. Self, "member", $"m{index}", Address(index)];
        var process = Process.Start(new ProcessStartInfo(command[0], command[1..]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        process.OutputDataReceived += (_, line) => _seen.TryAdd((index, News().Match(line.Data ?? "").Value), Now);
        process.BeginOutputReadLine();
        _members.Add(process);
        var news = $"Join: m{index}";
        Until(() => _seen.ContainsKey((0, news)));
        return (news, _seen[(0, news)]);
    }

    private (string, double) Kill(int number)
    {
        _members[size + number].Kill();
        return ($"Failed: m{size + number}", Now);
    }

    private (string, double) Emit(int number)
    {
        var (name, start) = ($"e{number:000}", Now);
        if (isSerf)
        {
            if (number == 0)
            {
                _rpc.Connect(Address(0), 7373);
                Call("handshake", [0x81, .. Text("Version"), 1]);
            }

            Call("event", [0x82, .. Text("Name"), .. Text(name), .. Text("Payload"), 0xDA, 0, 64, .. RandomNumberGenerator.GetBytes(64)]);
        }
        else
        {
            _members[0].StandardInput.WriteLine(name);
        }

        return ($"user-event: {name}", start);
    }

    private void Call(string command, byte[] body) => _rpc.Send((byte[])[0x82, .. Text("Command"), .. Text(command), .. Text("Seq"), 1, .. body]);

    private double[] Cost(Action meanwhile)
    {
        var (start, processor, bytes) = (Now, _members.Sum(ProcessorTime), Field("/proc/net/dev", "lo:"));
        meanwhile();
        var memberSeconds = size * (Now - start) / 1000;
        return [60 * (_members.Sum(ProcessorTime) - processor) / memberSeconds, (Field("/proc/net/dev", "lo:") - bytes) / memberSeconds];
    }

    /// <summary>Of the times until the last member has the news; known once the trials that are still open have taken longer.</summary>
    private double Median((string News, double Start)[] trials)
    {
        double With(double unseen) => trials.Select(trial => Enumerable.Range(0, size).Max(member => _seen.GetValueOrDefault((member, trial.News), unseen)) - trial.Start)
            .Order().ElementAt(trials.Length / 2);
        Until(() => With(Now) == With(double.MaxValue));
        return With(Now);
    }
}
