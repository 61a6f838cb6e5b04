using SwarmNet.Protocol;
using AppArmorMode = SwarmNet.Protocol.Privileges.Types.AppArmorOpts.Types.AppArmorMode;
using SeccompMode = SwarmNet.Protocol.Privileges.Types.SeccompOpts.Types.SeccompMode;

namespace SwarmNet.Engine.Containers.Confinement;

/// <summary>A container's rights as Docker's <c>--security-opt</c> has them.</summary>
public static class SecurityOptions
{
    /// <summary>One text for each that is not as every container's.</summary>
    public static IEnumerable<string> Of(Privileges? privileges)
    {
        if (privileges?.NoNewPrivileges == true)
        {
            yield return "no-new-privileges";
        }

        if (privileges?.Seccomp is { Mode: SeccompMode.Unconfined or SeccompMode.Custom } seccomp)
        {
            yield return seccomp.Mode == SeccompMode.Unconfined ? "seccomp=unconfined" : "seccomp=" + seccomp.Profile.ToStringUtf8();
        }

        if (privileges?.Apparmor?.Mode == AppArmorMode.Disabled)
        {
            yield return "apparmor=unconfined";
        }

        if (privileges?.SelinuxContext is not { } label)
        {
            yield break;
        }

        if (label.Disable)
        {
            yield return "label=disable";
        }

        foreach (var (part, value) in new[] { ("user", label.User), ("role", label.Role), ("type", label.Type), ("level", label.Level) })
        {
            if (value.Length > 0)
            {
                yield return $"label={part}:{value}";
            }
        }
    }
}
