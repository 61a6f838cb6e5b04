using System.Text;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers.Confinement;

/// <summary>
/// The SELinux reference policy, which Debian ships, runs crun and runc in a domain that may not read our bundles or write our logs. They
/// then end without a message. Only the operator may loosen the host's policy, so this names the cause and changes nothing.
/// </summary>
internal static class SelinuxObstacle
{
    private const string Enforce = "/sys/fs/selinux/enforce";

    /// <summary>The cause with its remedy; null if SELinux does not confine the runtime.</summary>
    public static string? Find(string? runtime)
    {
        if (!File.Exists(runtime) || !File.Exists(Enforce))
        {
            return null;
        }

        var program = File.ResolveLinkTarget(runtime, returnFinalTarget: true)?.FullName ?? runtime;
        var label = Encoding.ASCII.GetString(FileNodes.TryGetAttribute(program, "security.selinux") ?? []);
        return Describe(program, label, isEnforcing: File.ReadAllText(Enforce).StartsWith('1'));
    }

    internal static string? Describe(string program, string label, bool isEnforcing)
    {
        if (!isEnforcing || label.TrimEnd('\0').Split(':') is not [_, _, "container_engine_exec_t", ..])
        {
            return null;
        }

        return $"SELinux keeps {program} from reading the container's files. "
            + $"To run containers without SELinux's confinement, run: chcon -t bin_t {program}";
    }
}
