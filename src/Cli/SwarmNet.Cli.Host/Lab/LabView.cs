using System.Text.Json;

namespace SwarmNet.Cli.Lab;

/// <summary>What a lab's commands show.</summary>
internal static class LabView
{
    public static IReadOnlyList<string> Names() => Directory.Exists(LabPaths.AllLabs)
        ? [.. Directory.GetDirectories(LabPaths.AllLabs).Select(Path.GetFileName).OfType<string>().Order(StringComparer.Ordinal)]
        : [];

    public static void List(TextWriter output)
    {
        output.WriteLine("NAME                 HOSTS   RUNNING");
        foreach (var name in Names())
        {
            var paths = new LabPaths(name);
            try
            {
                var state = LabState.TryLoad(paths);
                output.WriteLine($"{name,-20} {state?.Nodes.Count ?? 0,5}   {state?.Nodes.Count(n => n.Daemon.IsAlive) ?? 0,7}");
            }
            catch (LabException)
            {
                output.WriteLine($"{name,-20} {"?",5}   {"?",7}   (made by a newer release)");
            }
        }
    }

    public static void Status(LabPaths paths, TextWriter output, bool json = false)
    {
        var state = LabState.Load(paths);
        var layout = LabLayout.Named(state.Layout);
        if (json)
        {
            var hosts = state.Nodes.ConvertAll(node => new LabHostStatus(
                node.Name, node.Address, node.Address6, DaemonOf(node), node.Daemon.IsAlive ? node.Daemon.Pid : null,
                paths.NodeSocket(node.Name))
            {
                AdvertiseAddr = state.AdvertiseAddressOf(node),
                DataPathAddr = layout?.DataPathAddressOf(state.NumberOf(node))?.ToString(),
                Ended = LabDaemon.EndOf(paths, node),
            });
            output.WriteLine(JsonSerializer.Serialize(hosts, LabJson.Default.ListLabHostStatus));
            return;
        }

        output.WriteLine("HOST       ADDRESS        IPV6         DAEMON    PID       SOCKET");
        foreach (var node in state.Nodes)
        {
            var pid = node.Daemon.IsAlive ? node.Daemon.Pid.ToString(null, null) : "-";
            var address6 = node.Address6.Length > 0 ? node.Address6 : "-";
            output.WriteLine(
                $"{node.Name,-10} {node.Address,-14} {address6,-12} {DaemonOf(node),-9} {pid,-9} unix://{paths.NodeSocket(node.Name)}");
        }

        var (outside, outside6) = layout is null ? (LabPaths.OutsideAddress, LabPaths.OutsideAddress6) : (layout.Outside.ToString(), "-");
        output.WriteLine($"{LabPaths.Outside,-10} {outside,-14} {outside6,-12} -         -         -");
        foreach (var node in state.Nodes)
        {
            if (LabDaemon.EndOf(paths, node) is { } end)
            {
                output.WriteLine($"The daemon of {node.Name} {end}.");
            }
        }

        if (layout is not null)
        {
            output.WriteLine($"\nLayout {layout.Name}. Flags for swarm init and swarm join:");
            foreach (var node in state.Nodes)
            {
                var dataPath = layout.DataPathAddressOf(state.NumberOf(node)) is { } address ? $" --data-path-addr {address}" : "";
                output.WriteLine($"{node.Name,-10} --advertise-addr {state.AdvertiseAddressOf(node)}{dataPath}");
            }
        }
    }

    private static string DaemonOf(LabNode node) => !node.Host.IsAlive ? "off" : node.Daemon.IsAlive ? "running" : "stopped";

    public static async Task LogsAsync(LabPaths paths, string host, bool follow, TextWriter output)
    {
        var node = LabState.Load(paths).Node(host);
        await using var file = new FileStream(paths.NodeLog(node.Name), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var reader = new StreamReader(file);
        while (true)
        {
            while (await reader.ReadLineAsync().ConfigureAwait(false) is { } line)
            {
                await output.WriteLineAsync(line).ConfigureAwait(false);
            }

            if (!follow)
            {
                return;
            }

            await Task.Delay(200).ConfigureAwait(false);
        }
    }
}
