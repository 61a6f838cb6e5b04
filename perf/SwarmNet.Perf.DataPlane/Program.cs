using SwarmNet.Perf;
using SwarmNet.Perf.DataPlane;
using SwarmNet.Perf.DataPlane.Forwarding;

[assembly: System.Runtime.Versioning.SupportedOSPlatform("linux")]

if (args is ["observe", var socket, var server, var client, var vip, var outside, var node, .. var daemons])
{
    Observers.Run(socket, server, client, vip, outside, node, daemons);
    return 0;
}

if (args is ["connections", .. var settings])
{
    new ShortConnections(Named(settings)).Run();
    return 0;
}

if (args is ["paths", var where, .. var lab])
{
    var paths = new DaemonPaths(Named(lab));
    Action run = where switch
    {
        "guest" => paths.RunInGuest,
        "policy" => paths.RunWithPolicy,
        "wireguard" => paths.RunOverWireGuard,
        _ => paths.Run,
    };
    run();
    return 0;
}

// Arguments: words that choose measurements; none = all.
IMeasurement[] chosen = [.. Measurements.All.Where(m => args.Length == 0 || args.Any(m.Words.Split(' ').Contains))];
if (chosen.Length == 0)
{
    Console.Error.WriteLine("words that choose measurements: " + string.Join(' ', Measurements.All.SelectMany(static m => m.Words.Split(' ')).Distinct()));
    return 2;
}

Console.WriteLine(Row.Heading("ours", "compared with"));
int failures = 0;
foreach (IMeasurement measurement in chosen)
{
    Console.Error.WriteLine(measurement.Words + " ...");
    try
    {
        foreach (Row row in measurement.Run())
        {
            Console.WriteLine(row);
        }
    }
    catch (Exception e)
    {
        failures++;
        Console.WriteLine($"| {measurement.Words} | failed: {e.Message.ReplaceLineEndings(" ").Replace('|', '/')} | | | | no |");
        Console.Error.WriteLine(e);
    }
}

foreach (string note in chosen.Select(static m => m.Note).OfType<string>())
{
    Console.WriteLine("\n" + note);
}

return failures == 0 ? 0 : 1;

static Dictionary<string, string> Named(string[] pairs) =>
    pairs.Select(static pair => pair.Split('=', 2)).ToDictionary(static pair => pair[0], static pair => pair[1]);
