using System.Globalization;
using SwarmNet.Perf;
using SwarmNet.Perf.ControlPlane;
using SwarmNet.Perf.ControlPlane.Sweep;

// Arguments: what to measure, then once per engine, ours first: NAME SOCKET PID,PID,... KILL-COMMAND CLI FILE,FILE,...
// The words after those choose groups of the sweep.
var (words, known) = (args.Skip(13).ToList(), SweepGroups.All.Select(group => group.Title).ToList());
if (args.Length < 13 || words.Except(known).Any())
{
    Console.Error.WriteLine("usage: sweep|footprint|idle|all OURS PEER [GROUP...], where an engine is NAME SOCKET PIDS KILL CLI FILES");
    Console.Error.WriteLine($"groups: {string.Join(' ', known)}");
    return 2;
}

using var ours = new Engine(Target(args[1..7])) { IsOurs = true };
using var peer = new Engine(Target(args[7..13]));
List<Row> compared = [];
Console.WriteLine(Row.Heading(ours.Target.Name, peer.Target.Name));
foreach (var (title, goal, lowerIsBetter, measure) in args[0] switch
{
    "footprint" => Measurements.Footprint,
    "idle" => Measurements.IdleOverWireGuard,
    "sweep" => Array.FindAll(SweepGroups.All, group => words.Count == 0 || words.Contains(group.Title)),
    _ => [.. Measurements.Footprint, .. SweepGroups.All],
})
{
    Console.Error.WriteLine(title + " ...");
    var a = await measure(ours);
    var b = await measure(peer);
    foreach (var (i, figure) in a.Index())
    {
        var name = figure.Note.Length > 0 ? $"{figure.Title} ({figure.Note})" : figure.Title;
        var row = figure.Other is { } other ? new Row(name, figure.Value, other.Value, figure.Unit, other.Goal, lowerIsBetter, other.Name)
            : i < b.Length ? new Row(name, figure.Value, b[i].Value, figure.Unit, goal, lowerIsBetter)
            : new Row(name, figure.Value, null, figure.Unit, double.NaN, lowerIsBetter);
        compared.AddRange(figure.Other is null && row.Ratio is not null ? [row] : []);
        Console.WriteLine(row);
    }
}

if (args[0] == "sweep" && compared.OrderBy(row => row.Ratio).ToList() is [.., var worst] sorted)
{
    Console.WriteLine(FormattableString.Invariant(
        $"\n{sorted.Count} rows; median {sorted[sorted.Count / 2].Ratio:0.00}; worst {worst.Ratio:0.00}: {worst.Title}"));
}

return 0;

static EngineTarget Target(string[] a) => new(
    a[0], a[1], [.. a[2].Split(',').Select(p => int.Parse(p, CultureInfo.InvariantCulture))], "v1.41", a[3], a[4], a[5].Split(','));
