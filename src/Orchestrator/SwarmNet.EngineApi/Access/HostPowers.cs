using SwarmNet.Manager.Control;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using MountType = SwarmNet.Protocol.Mount.Types.MountType;

namespace SwarmNet.EngineApi.Access;

/// <summary>What a task can have of its host beyond a container's default confinement. Whoever controls such a task is taken to control its node.</summary>
public static class HostPowers
{
    // Docker's default set: adding one of them only undoes a drop.
    private static readonly string[] s_defaultCapabilities =
        ["AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "NET_RAW", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"];

    // Of the network and IPC namespaces.
    private static readonly string[] s_ownSysctls = ["net.", "fs.mqueue.", "kernel.msg", "kernel.sem", "kernel.shm"];

    /// <summary>The first one that the task has, in words that follow "has"; null for none.</summary>
    public static string? Of(SwarmTask task) => Of(task.Spec, task.Networks.Select(attachment => attachment.Network));

    internal static string? Of(StoreView view, SwarmTask task) => Of(task) ?? OfOwner(view, task.Spec);

    internal static string? Of(StoreView view, ServiceSpec spec) => Of(spec.Task, NetworksOf(view, spec)) ?? OfOwner(view, spec.Task);

    internal static IEnumerable<Network> NetworksOf(StoreView view, ServiceSpec spec) =>
        spec.Task.Networks.Concat(spec.Networks).Select(attachment => view.Networks.Get(attachment.Target)).OfType<Network>();

    /// <summary>A task in another's network reaches whatever that one serves on its loopback address.</summary>
    private static string? OfOwner(StoreView view, TaskSpec task)
    {
        if (NetworkSharing.OwnerOf(task.Container) is not { } name)
        {
            return null;
        }

        // The tasks may be of an earlier specification, or of a service that has just been removed.
        var running = view.Tasks.All.Where(one => one.ServiceAnnotations?.Name == name && !one.IsFinished()).Select(Of);
        var specified = view.Services.FindByName(name)?.Spec is { } spec ? Of(spec.Task, NetworksOf(view, spec)) : null;
        var power = specified ?? running.FirstOrDefault(one => one is not null);
        return power is null ? null : $"the network of {name}, which has {power}";
    }

    private static string? Of(TaskSpec task, IEnumerable<Network> networks) => task.Container switch
    {
        null => "another runtime than containers",
        _ when HostAccess.IsAskedBy(task) => "privileged mode or devices",
        _ when networks.FirstOrDefault(NetworkRules.IsNodeLocal) is { } network => $"the network {network.Spec.Annotations.Name}, which is no overlay",
        { Privileges.Seccomp.Mode: not 0 } or { Privileges.Apparmor.Mode: not 0 } => "another seccomp or AppArmor profile than the default",
        { Privileges: { } given } when given.SelinuxContext?.CalculateSize() > 0 || given.CredentialSpec?.CalculateSize() > 0 => "an SELinux context or a credential specification",
        var container when container.CapabilityAdd.FirstOrDefault(name => !IsDefault(name)) is { } name => $"the capability {name}",
        var container when container.Sysctls.Keys.FirstOrDefault(name => !IsOwnSysctl(name)) is { } name => $"the sysctl {name}",
        var container => container.Mounts.Select(Of).FirstOrDefault(power => power is not null),
    };

    private static string? Of(Mount mount) => mount switch
    {
        { Type: not (MountType.Volume or MountType.Tmpfs) } => $"a bind mount of {mount.Source}",
        { VolumeOptions.DriverConfig: { Name: not ("" or "local") } or { Options.Count: > 0 } } => $"a volume driver or its options at {mount.Target}",
        _ => null,
    };

    private static bool IsDefault(string capability) =>
        s_defaultCapabilities.Contains(capability.StartsWith("CAP_", StringComparison.OrdinalIgnoreCase) ? capability[4..] : capability, StringComparer.OrdinalIgnoreCase);

    private static bool IsOwnSysctl(string name) => !name.Contains('/', StringComparison.Ordinal) && s_ownSysctls.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
}
