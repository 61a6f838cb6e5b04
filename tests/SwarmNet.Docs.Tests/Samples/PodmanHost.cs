using System.Text.RegularExpressions;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Docs.Tests;

/// <summary>
/// A host for Podman, set up as the CNI sample's README says. It has mount and PID namespaces of its own, so that Podman's files and
/// processes end with it.
/// </summary>
internal sealed class PodmanHost : IDisposable
{
    private readonly string _folder;
    private readonly string _assembly;
    private readonly int _number;
    private readonly RunningSample _init;

    /// <param name="folder">Has the network namespace <c>hostN</c>.</param>
    /// <param name="number">The N.</param>
    /// <param name="assembly">The sample.</param>
    public PodmanHost(string folder, int number, string assembly)
    {
        (_folder, _assembly, _number) = (Directory.CreateDirectory($"{folder}/{number}").FullName, assembly, number);
        NamespacePath = $"{folder}/host{number}";
        File.WriteAllText($"{_folder}/swarmnet.conflist", Conflist);
        File.WriteAllText($"{_folder}/swarmnet-cni", $"#!/bin/sh\nexec dotnet '{assembly}'\n");
        File.WriteAllText($"{_folder}/containers.conf", $"""
            [containers]
            apparmor_profile = "unconfined"
            default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
            log_driver = "k8s-file"
            [engine]
            cgroup_manager = "cgroupfs"
            events_logger = "none"
            runtime = "runc" # Debian 12's crun does not run on hybrid cgroups
            [network]
            network_backend = "cni"
            cni_plugin_dirs = ["{_folder}"]
            network_config_dir = "{_folder}"
            """);
        _init = new(
            "nsenter", $"--net={NamespacePath}", "unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-ec", $"""
            for folder in /run /var/lib /dev/shm; do mount -t tmpfs none $folder; done
            chmod +x '{_folder}/swarmnet-cni'
            mkdir /run/image /run/image/bin
            cp "$(command -v busybox)" /run/image/bin
            tar -C /run/image -cf /run/image.tar .
            echo booted
            exec tini -- sleep infinity
            """);
    }

    public string NamespacePath { get; }

    /// <summary>The packets that the fast path has handed over in each direction; the fewer of the two.</summary>
    public ulong FastPackets
    {
        get
        {
            using var ns = NetworkNamespace.Open(NamespacePath);
            using var links = Rtnetlink.Open(ns);
            LinkStatistics transit = links.GetLink("swarm_fp001001").Statistics;
            using var overlay = NetworkNamespace.Open($"/proc/{_init.Id}/root/run/swarmnet-cni/overlay");
            using var inside = Rtnetlink.Open(overlay);
            return Math.Min(transit.ReceivedPackets, inside.GetLink("fast0").Statistics.ReceivedPackets);
        }
    }

    private static string Conflist => Regex.Match(
        File.ReadAllText(Path.Combine(Package.Repository, "docs/samples/swarmnet-cni/README.md")), "```json([^`]*)```").Groups[1].Value;

    // A command ends when the nsenter that started it is killed.
    private string[] Enter =>
    [
        $"--net={NamespacePath}", $"--mount=/proc/{_init.Id}/ns/mnt", $"--pid=/proc/{_init.Id}/ns/pid_for_children",
        "setpriv", "--pdeathsig", "KILL", "env", $"CONTAINERS_CONF={_folder}/containers.conf", "STORAGE_DRIVER=vfs",
    ];

    public async Task BootAsync(CancellationToken cancellationToken)
    {
        await _init.UntilAsync("booted", cancellationToken);
        Run("podman import --quiet /run/image.tar localhost/busybox");
    }

    public RunningSample StartAgent() =>
        Start($"dotnet '{_assembly}' /run/swarmnet-cni 192.168.0.{_number} 10.90.{_number}.0/24 192.168.0.{3 - _number}");

    public RunningSample Start(string command) => new("nsenter", [.. Enter, "sh", "-c", $"exec {command}"]);

    public string Run(string script) => Command.Run(script, TimeSpan.FromMinutes(2), "nsenter", [.. Enter, "sh", "-c", script]);

    /// <summary>Calls the plugin as a runtime does, and returns what it prints and its exit code.</summary>
    public string CallPlugin(string variables) =>
        Run($$"""echo '{"cniVersion":"0.4.0"}' | {{variables}} '{{_folder}}/swarmnet-cni'; echo "exit $?" """);

    public void Dispose() => _init.Dispose();
}
