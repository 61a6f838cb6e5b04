using System.Text.Json.Nodes;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using AppArmorMode = SwarmNet.Protocol.Privileges.Types.AppArmorOpts.Types.AppArmorMode;
using SeccompMode = SwarmNet.Protocol.Privileges.Types.SeccompOpts.Types.SeccompMode;

namespace SwarmNet.Engine.Containers.Confinement;

/// <summary>What this host's kernel can confine containers by beside namespaces and capabilities, and what that comes to for one of them.</summary>
public sealed record HostConfinement
{
    /// <summary>The machine that this process runs on.</summary>
    public static HostConfinement Current { get; } = new()
    {
        HasSeccomp = File.Exists("/proc/sys/kernel/seccomp/actions_avail"),
        HasAppArmor = IsOn("/sys/module/apparmor/parameters/enabled") && Directory.Exists("/sys/kernel/security/apparmor"),
        AppArmorParser = Programs.Find("apparmor_parser"),
    };

    /// <summary>Whether system calls can be filtered.</summary>
    public required bool HasSeccomp { get; init; }

    /// <summary>Whether AppArmor is at work.</summary>
    public bool HasAppArmor { get; init; }

    /// <summary>The program that loads AppArmor profiles; null where there is none.</summary>
    public string? AppArmorParser { get; init; }

    /// <summary>What every container gets, as Docker names it in <c>/info</c>.</summary>
    public IReadOnlyList<string> SecurityOptions =>
        [.. HasAppArmor && AppArmorParser is not null ? ["name=apparmor"] : (string[])[], .. HasSeccomp ? ["name=seccomp,profile=builtin"] : (string[])[]];

    /// <summary>What containers go without although it could be had.</summary>
    public IEnumerable<string> Warnings()
    {
        if (!HasSeccomp)
        {
            yield return "containers run without a seccomp profile: this kernel cannot filter system calls (CONFIG_SECCOMP_FILTER)";
        }

        if (HasAppArmor && AppArmorParser is null)
        {
            yield return "containers run without an AppArmor profile: apparmor_parser is not on PATH; install the Debian package apparmor";
        }
    }

    /// <summary>Refuses what no container of this host can be given.</summary>
    /// <exception cref="ContainerException">The service asks for it.</exception>
    internal static void Check(Privileges? privileges)
    {
        if (privileges?.SelinuxContext is { Disable: false } label && (label.User + label.Role + label.Type + label.Level).Length > 0)
        {
            throw new ContainerException("SELinux labels are not supported by the embedded runtime: do without an SELinuxContext, or with Disable alone");
        }

        if (privileges?.CredentialSpec is not null)
        {
            throw new ContainerException("credential specs are for Windows containers, and this node runs Linux ones: do without --credential-spec");
        }
    }

    /// <summary>The filter of system calls; null for none.</summary>
    /// <exception cref="ContainerException">The service's own profile is none, or cannot be applied.</exception>
    internal JsonObject? SeccompOf(Privileges? privileges, IReadOnlyList<string> capabilities) => privileges?.Seccomp?.Mode switch
    {
        SeccompMode.Unconfined => null,
        SeccompMode.Custom => SeccompFilter.Resolve(Custom(privileges.Seccomp.Profile.Span), capabilities, SeccompMachine.Current),
        _ => HasSeccomp ? SeccompFilter.Resolve(DefaultSeccomp.Profile, capabilities, SeccompMachine.Current) : null,
    };

    /// <summary>The AppArmor profile's name; null for none.</summary>
    internal string? AppArmorOf(Privileges? privileges) =>
        HasAppArmor && AppArmorParser is not null && privileges?.Apparmor?.Mode != AppArmorMode.Disabled ? AppArmorProfile.Name : null;

    private static bool IsOn(string file) => File.Exists(file) && File.ReadAllText(file).StartsWith('Y');

    private JsonObject Custom(ReadOnlySpan<byte> profile)
    {
        if (!HasSeccomp)
        {
            throw new ContainerException("it has a seccomp profile, and this node's kernel cannot filter system calls: use other hosts, or do without");
        }

        try
        {
            return SeccompProfile.Parse(profile);
        }
        catch (FormatException e)
        {
            throw new ContainerException(e.Message, inner: e);
        }
    }
}
