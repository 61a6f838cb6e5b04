using System.Text;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Lab;

/// <summary>The processes of a lab as /proc shows them, whatever its record says.</summary>
internal static class LabProcesses
{
    // A process may enter one of a lab's namespaces and stay in the machine's others.
    private static readonly string[] _namespaces = ["net", "mnt", "pid"];

    /// <summary>
    /// First the hosts' first processes, by their command line; then whoever shares a namespace with one of them or with the switch, or has its root in the lab's folder.
    /// </summary>
    public static IReadOnlyList<ProcessMark> Find(LabPaths paths)
    {
        var pids = All().Where(pid => pid != Environment.ProcessId).ToList();
        var hosts = Marked(pids, pid => IsHostOf(paths.Lab, pid));

        // The kernel gives the number of a namespace that has ended to the next one, so these are held open during the search.
        var held = hosts.SelectMany(OpenNamespacesOf).ToList();
        try
        {
            var namespaces = held.Select(ns => Target($"/proc/self/fd/{ns.Number}")).OfType<string>().ToHashSet(StringComparer.Ordinal);
            var hasSwitch = MountTable.List().Any(mount => mount.MountPoint == paths.Switch);
            using var ofSwitch = hasSwitch ? NetworkNamespace.Open(paths.Switch) : null;
            if (ofSwitch is not null)
            {
                namespaces.Add($"net:[{ofSwitch.Id}]");
            }

            // A host that is only being started is still in the machine's own, as we are.
            namespaces.ExceptWith(NamespacesOf(1));
            namespaces.ExceptWith(NamespacesOf(Environment.ProcessId));
            var others = pids.Except(hosts.Select(host => host.Pid));
            return [.. hosts, .. Marked(others, pid => NamespacesOf(pid).Any(namespaces.Contains) || HasRootIn(paths.Folder, pid))];
        }
        finally
        {
            held.ForEach(ns => ns.Dispose());
        }
    }

    /// <summary>The process that a host knows by this number; a mark that is not alive if there is none.</summary>
    public static ProcessMark InHost(ProcessMark host, string number)
    {
        var own = Target($"/proc/{host.Pid}/ns/pid");
        return own is null ? default
            : Marked(All(), pid => Target($"/proc/{pid}/ns/pid") == own && InnerNumberOf(pid) == number).FirstOrDefault();
    }

    private static IEnumerable<int> All() => Directory.EnumerateDirectories("/proc")
        .Select(Path.GetFileName).Where(name => int.TryParse(name, out _)).Select(name => int.Parse(name!));

    /// <summary>Each match is tested again once it is marked, because another process may have got its number in between.</summary>
    private static List<ProcessMark> Marked(IEnumerable<int> pids, Func<int, bool> isWanted) =>
        [.. pids.Where(isWanted).Select(ProcessMark.Of).Where(mark => isWanted(mark.Pid) && mark.IsAlive)];

    private static List<FileDescriptor> OpenNamespacesOf(ProcessMark host)
    {
        List<FileDescriptor> opened = [];
        try
        {
            opened.AddRange(_namespaces.Select(name => FileDescriptor.Open($"/proc/{host.Pid}/ns/{name}", O_RDONLY)));
            if (host.IsAlive)
            {
                return opened;
            }
        }
        catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.ESRCH or Errno.EACCES)
        {
            // The host is ending, and takes its processes along.
        }

        opened.ForEach(ns => ns.Dispose());
        return [];
    }

    /// <summary>Its number in its own PID namespace; null when it has ended.</summary>
    private static string? InnerNumberOf(int pid)
    {
        try
        {
            var numbers = File.ReadLines($"/proc/{pid}/status").FirstOrDefault(line => line.StartsWith("NSpid:", StringComparison.Ordinal));
            return numbers?.Split('\t')[^1];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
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
