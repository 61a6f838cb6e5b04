using System.Globalization;
using SwarmNet.Gossip;
using SwarmNet.Gossip.Simulator;
using SwarmNet.Perf;

if (args is ["tables"])
{
    Console.WriteLine("| members | endpoints | idle, each member | the same, Docker's protocol | a new member has all after |");
    Console.WriteLine("| ---: | ---: | ---: | ---: | ---: |");
    foreach (var (members, endpoints) in Smoke.Or<(int, int)[]>([(24, 1500), (24, 15_000), (24, 150_000), (500, 1500)], [(4, 100)]))
    {
        TableExperiment tables = new(members, endpoints, comparesDigests: true, seed: 1);
        var (idle, join) = (tables.IdleBytes(), tables.Join());

        // One message of Docker's protocol holds about 32,000.
        var whole = endpoints > 32_000 ? ""
            : $"{new TableExperiment(members, endpoints, comparesDigests: false, seed: 1).IdleBytes():N0} B/s";
        Console.WriteLine($"| {members} | {endpoints:N0} | {idle:N0} B/s | {whole} | {join:0.0} s |");
    }

    return 0;
}

Dictionary<string, double> settings = new() { ["members"] = Smoke.Or(1000, 20), ["loss"] = 0.01, ["latency"] = 1, ["seed"] = 1 };
foreach (var argument in args)
{
    if (argument.Split('=') is not [var name, var text] || !settings.ContainsKey(name) || !double.TryParse(text, CultureInfo.InvariantCulture, out var value)
        || (name, value) is (_, < 0) or ("members", < 20 or > 99_000) or ("loss", > 0.5))
    {
        Console.Error.WriteLine($"\"{argument}\" is none of: tables members=20..99000 loss=0..0.5 latency=MILLISECONDS seed=NUMBER");
        return 2;
    }

    settings[name] = value;
}

// Beyond a few thousand, the LAN profile's exchanges of whole states take hours to simulate, and so does news of many members at once.
var size = (int)settings["members"];
var isLarge = size > 2000;
Console.WriteLine($"{string.Join(' ', settings.Select(setting => $"{setting.Key}={setting.Value}"))}\n\n{Row.Heading("Fast", "peer")}");
var curve = Experiments.PublishedCurve(size, settings["loss"]);
Console.WriteLine(new Row("an update reaches 99.99 %", Worst(Pool(GossipProfile.Fast), Experiments.Update), curve, "s", 1, true, "rounds of the LAN profile"));
var death = Worst(Pool(GossipProfile.Fast), Experiments.Death);
Console.WriteLine(new Row("a death is known to all", death, null, "s", 5, true));
if (isLarge)
{
    Console.WriteLine($"\n{Pool(GossipProfile.Fast).Bytes(10):0} bytes for each member and second, idle");
    return 0;
}

Console.WriteLine(new Row("a death is known to all", death, Worst(Pool(GossipProfile.Lan), Experiments.Death), "s", 1, true, "LAN"));
Compare("idle, for each member and second", "B", pool => pool.Bytes(60));
Compare("all agree after 10 joins, 5 leaves and 5 deaths", "s", pool => pool.Churn(10));
Compare("all agree after 10 were cut off for 20 s", "s", pool => pool.Partition(10, 20));

// The size of the Lifeguard paper's pool.
var few = Math.Min(size, 128);
Console.WriteLine($"\n| 8 of {few} are slow for 2 minutes: healthy ones suspected; declared dead | Fast | LAN | LAN without Lifeguard |\n| --- | ---: | ---: | ---: |");
GossipProfile[] profiles = [GossipProfile.Fast, GossipProfile.Lan, GossipProfile.Lan with { AwarenessMax = 1, SuspicionMaxMultiplier = 1 }];
foreach (var blocked in new[] { 2, 16, 32 })
{
    var counts = profiles.Select(profile => Pool(profile, few).FalseAccusations(8, blocked, Smoke.Or(120, 1)));
    Console.WriteLine($"| blocked {blocked} s at a time | {string.Join(" | ", counts.Select(count => $"{count.Suspected}; {count.Failed}"))} |");
}

return 0;

SimulatedPool Pool(GossipProfile profile, int? members = null)
{
    var pool = SimulatedPool.Formed(members ?? size, (int)settings["seed"], profile);
    (pool.Loss, pool.Latency) = (settings["loss"], TimeSpan.FromMilliseconds(settings["latency"]));
    return pool;
}

double Worst(SimulatedPool pool, Func<SimulatedPool, double> experiment) => Enumerable.Range(0, isLarge ? 1 : 5).Max(_ =>
{
    pool.Run(TimeSpan.FromSeconds(2));
    return experiment(pool);
});

void Compare(string title, string unit, Func<SimulatedPool, double> experiment) =>
    Console.WriteLine(new Row(title, experiment(Pool(GossipProfile.Fast)), experiment(Pool(GossipProfile.Lan)), unit, 1, true, "LAN"));
