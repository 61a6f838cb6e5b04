using System.Text;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Lab;

/// <summary>The processes of a lab as /proc shows them, whatever its record says.</summary>
internal static class LabProcesses
{
    // A process may enter one of a lab's namespaces and stay in the machine's others.
    private static readonly string[] _namespaces = ["net", "mnt", "pid"];

    /// <summary>
    /// First the hosts' first processes, by their command line; then whoever shares a namespace with one of them or with the switch, or has its root in the lab's folder.
    /// </summary>
    public static IReadOnlyList<int> Find(LabPaths paths)
    {
        var pids = Directory.EnumerateDirectories("/proc").Select(Path.GetFileName).Where(name => int.TryParse(name, out _)).Select(name => int.Parse(name!)).ToList();
        var hosts = pids.Where(pid => IsHostOf(paths.Lab, pid)).ToList();
        var namespaces = hosts.SelectMany(NamespacesOf).ToHashSet(StringComparer.Ordinal);
        if (MountTable.List().Any(mount => mount.MountPoint == paths.Switch))
        {
            using var ns = NetworkNamespace.Open(paths.Switch);
            namespaces.Add($"net:[{ns.Id}]");
        }

        // A host that is only being started is still in the machine's own, as we are.
        namespaces.ExceptWith(NamespacesOf(1));
        namespaces.ExceptWith(NamespacesOf(Environment.ProcessId));
        return [.. hosts, .. pids.Except(hosts).Where(pid => pid != Environment.ProcessId && (NamespacesOf(pid).Any(namespaces.Contains) || HasRootIn(paths.Folder, pid)))];
    }

    private static bool IsHostOf(string lab, int pid)
    {
        try
        {
            return Encoding.UTF8.GetString(File.ReadAllBytes($"/proc/{pid}/cmdline")).Contains($"\0lab\0{LabHost.Verb}\0{lab}\0", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static IEnumerable<string> NamespacesOf(int pid) => _namespaces.Select(name => Target($"/proc/{pid}/ns/{name}")).OfType<string>();

    private static bool HasRootIn(string folder, int pid) => Target($"/proc/{pid}/root") is { } root && (root + "/").StartsWith(folder + "/", StringComparison.Ordinal);

    /// <summary>Where a link of /proc points; null when the process has ended.</summary>
    private static string? Target(string link)
    {
        try
        {
            return new FileInfo(link).LinkTarget;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
