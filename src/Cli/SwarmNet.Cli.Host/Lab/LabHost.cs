using System.Text;
using SwarmNet.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Lab;

/// <summary>
/// The first process of a lab's host: it holds the host's namespaces, sets up what a booting host would, and reaps orphans until it is
/// killed; with it, the kernel ends every process of the host and frees every mount and link.
/// </summary>
internal static class LabHost
{
    /// <summary>Hidden verb: <c>swarm lab host-init LAB NODE</c>, started in new namespaces. The lab's name on the command line lets <c>down</c> find a host that was never recorded.</summary>
    public const string Verb = "host-init";

    /// <summary>Hidden verb: <c>swarm lab host-upgrade LAB NODE</c>, started in that host.</summary>
    public const string UpgradeVerb = "host-upgrade";

    public static int Run(string[] args)
    {
        var paths = new LabPaths(args[0]);
        var node = args[1];
        MountTable.SetPropagation("/", MS_PRIVATE);
        foreach (var other in LabView.Names().Where(name => name != paths.Lab))
        {
            // Copies of other labs' mounts came with the namespace, and would keep their switches alive for as long as this host.
            MountTable.UnmountBelow(new LabPaths(other).Folder);
        }

        SetHostname(node);
        MountTable.Mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC);

        MountRun(paths);

        // The shared proxy's Compose file names this socket by its usual path.
        Directory.CreateDirectory("/run/swarmnet");
        File.CreateSymbolicLink("/run/swarmnet/proxy.sock", Path.Combine(paths.NodeRun(node), "proxy.sock"));
        foreach (var file in new[] { "hosts", "hostname", "resolv.conf" })
        {
            MountTable.Bind(Path.Combine(paths.NodeEtc(node), file), "/etc/" + file);
        }

        // A new namespace inherits this machine's setting, and a real host boots without forwarding.
        File.WriteAllText("/proc/sys/net/ipv4/ip_forward", "0");
        File.WriteAllText(paths.NodeReady(node), "");
        ReapForEver(paths, node);
        return 0;
    }

    /// <summary>
    /// Gives a running host of lab format 1 its own <c>/run</c>. In this machine's, its next daemon would claim the machine's
    /// <c>docker.sock</c> and talk to the machine's systemd.
    /// </summary>
    public static int Upgrade(LabPaths paths, string node)
    {
        if (!File.ReadAllText("/proc/1/cmdline").Contains($"\0{Verb}\0{paths.Lab}\0{node}\0", StringComparison.Ordinal))
        {
            throw new LabException($"swarm lab {UpgradeVerb} runs only inside {node}: use swarm lab start");
        }

        MountRun(paths);
        return 0;
    }

    private static void MountRun(LabPaths paths)
    {
        // Its own /run/docker.sock, among others. A lab that lies in /run stays in sight.
        Environment.CurrentDirectory = paths.Folder;
        MountTable.Mount("tmpfs", "/run", "tmpfs", MS_NOSUID | MS_NODEV);
        if (!Directory.Exists(paths.Folder))
        {
            Directory.CreateDirectory(paths.Folder);
            MountTable.Bind(".", paths.Folder, recursive: true);
        }

        Environment.CurrentDirectory = "/";
    }

    private static unsafe void ReapForEver(LabPaths paths, string node)
    {
        while (true)
        {
            int status;
            if (waitpid(-1, &status, 0) is > 0 and var pid)
            {
                LabDaemon.NoteReaped(paths, node, pid, status);
            }
            else
            {
                // No child yet: processes become ours when their parents in this host go.
                Thread.Sleep(100);
            }
        }
    }

    private static unsafe void SetHostname(string name)
    {
        var bytes = Encoding.UTF8.GetBytes(name);
        fixed (byte* p = bytes)
        {
            if (sethostname(p, bytes.Length) != 0)
            {
                throw new LinuxException("set the hostname", LinuxException.LastErrno);
            }
        }
    }
}
