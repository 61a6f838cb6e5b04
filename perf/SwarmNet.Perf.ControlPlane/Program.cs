using System.Diagnostics;
using System.Globalization;
using SwarmNet.Perf;
using SwarmNet.Perf.ControlPlane;

// Arguments: what to measure, then once per engine, ours first: NAME SOCKET PID,PID,... KILL-COMMAND CLI FILE,FILE,...
if (args.Length != 13)
{
    Console.Error.WriteLine("usage: swarm|footprint|idle|engine|all NAME SOCKET PIDS KILL CLI FILES   NAME SOCKET PIDS KILL CLI FILES   (ours, then the peer)");
    return 2;
}

using var ours = new Engine(Target(args[1..7]));
using var peer = new Engine(Target(args[7..]));
Console.WriteLine(Row.Heading(ours.Target.Name, peer.Target.Name));
foreach (var (title, goal, lowerIsBetter, measure) in args[0] switch
{
    "footprint" => Measurements.Footprint,
    "idle" => Measurements.IdleOverWireGuard,
    "swarm" => Measurements.Swarm,
    "engine" => Containers.All,
    _ => [.. Measurements.Footprint, .. Containers.All, .. Measurements.Swarm],
})
{
    Console.Error.WriteLine(title + " ...");
    var a = await measure(ours);
    var b = await measure(peer);
    for (var i = 0; i < a.Length; i++)
    {
        Console.WriteLine(a[i].Idle is { } idle
            ? new Row(a[i].Title, a[i].Value, idle.Value, a[i].Unit, idle.Goal, lowerIsBetter, PeerName: "ours, idle")
            : new Row(a[i].Title, a[i].Value, b[i].Value, a[i].Unit, goal, lowerIsBetter));
    }
}

return 0;

static EngineTarget Target(string[] a) => new(
    a[0], a[1], [.. a[2].Split(',').Select(p => int.Parse(p, CultureInfo.InvariantCulture))], "v1.41", a[3], a[4], a[5].Split(','));
