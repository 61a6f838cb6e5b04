using System.Diagnostics;
using System.Globalization;
using SwarmNet.Perf;
using SwarmNet.Perf.Gossip;

if (args is ["member", var name, var address])
{
    await OurMember.RunAsync(name, address);
    return;
}

if (args is ["pool", var kind, var count])
{
    using Pool pool = new(kind == "serf", int.Parse(count, CultureInfo.InvariantCulture));
    Console.Write(string.Join(' ', pool.Measure()));
    return;
}

(string Title, string Unit)[] rows =
[
    ("idle, processor for each member and minute", "ms"), ("idle, for each member and second", "B"),
    ("10 events a second, processor for each member and minute", "ms"), ("10 events a second, for each member and second", "B"),
    ("memory of a member", "MiB"), ("the last sees an event", "ms"), ("the last sees a join", "ms"), ("the last sees a kill", "ms"),
];
Console.WriteLine(Row.Heading("SwarmNet", "Serf"));
foreach (var size in Smoke.Or<int[]>([50, 100], [3]))
{
    var figures = await Task.WhenAll(MeasureAsync("ours", size), MeasureAsync("serf", size));
    Console.WriteLine(string.Join('\n', rows.Select((row, i) => new Row($"{size}: {row.Title}", figures[0][i], figures[1][i], row.Unit, 1, true))));
}

// As the first process of a namespace, a pool takes its members with it however it ends.
static async Task<double[]> MeasureAsync(string side, int size)
{
    string[] arguments = ["--net", "--pid", "--kill-child", "--mount-proc", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh", .. Pool.Self, "pool", side, $"{size}"];
    using var process = Process.Start(new ProcessStartInfo("unshare", arguments) { RedirectStandardOutput = true })!;
    return await process.StandardOutput.ReadToEndAsync() is { Length: > 0 } text ? [.. text.Split(' ').Select(Pool.Number)] : throw new InvalidOperationException($"The pool of {side} failed.");
}
