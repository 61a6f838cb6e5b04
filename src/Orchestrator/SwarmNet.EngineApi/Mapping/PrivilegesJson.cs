using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>The security options of a container.</summary>
internal static class PrivilegesJson
{
    private static readonly JsonTable<Privileges.Types.CredentialSpec> s_credentials = new("CredentialSpec")
    {
        { "Config!", c => c.Config, (c, v) => c.Config = v },
        { "File!", c => c.File, (c, v) => WithoutSource(c).File = v },
        { "Registry!", c => c.Registry, (c, v) => WithoutSource(c).Registry = v },
        (_, c) => ConversionException.ThrowIf(
            c.SourceCase == default,
                "invalid CredentialSpec: must either provide \"file\", \"registry\", or \"config\" for credential spec"),
    };

    private static readonly JsonTable<Privileges.Types.SELinuxContext> s_selinux = new("SELinuxContext")
    {
        { "Disable!", s => s.Disable, (s, v) => s.Disable = v },
        { "User!", s => s.User, (s, v) => s.User = v },
        { "Role!", s => s.Role, (s, v) => s.Role = v },
        { "Type!", s => s.Type, (s, v) => s.Type = v },
        { "Level!", s => s.Level, (s, v) => s.Level = v },
    };

    private static readonly JsonTable<Privileges.Types.SeccompOpts> s_seccomp = new("SeccompOpts")
    {
        { "Mode", new("default unconfined custom", "unknown seccomp mode: \"%s\""), s => s.Mode, (s, v) => s.Mode = v },
        { "Profile", s => s.Profile, (s, v) => s.Profile = v },
    };

    private static readonly JsonTable<Privileges.Types.AppArmorOpts> s_appArmor = new("AppArmorOpts")
    {
        { "Mode", new("default disabled", "unknown AppArmor mode: \"%s\""), a => a.Mode, (a, v) => a.Mode = v },
    };

    public static readonly JsonTable<Privileges> Table = new("Privileges")
    {
        { "CredentialSpec*", s_credentials, p => p.CredentialSpec, (p, v) => p.CredentialSpec = v },
        { "SELinuxContext*", s_selinux, p => p.SelinuxContext, (p, v) => p.SelinuxContext = v },
        { "Seccomp", s_seccomp, p => p.Seccomp, (p, v) => p.Seccomp = v },
        { "AppArmor", s_appArmor, p => p.Apparmor, (p, v) => p.Apparmor = v },
        { "NoNewPrivileges", p => p.NoNewPrivileges, (p, v) => p.NoNewPrivileges = v },
    };

    private static Privileges.Types.CredentialSpec WithoutSource(Privileges.Types.CredentialSpec spec) => spec.SourceCase == default
        ? spec
        : throw new ConversionException("invalid CredentialSpec: cannot specify more than one of config, file, and registry");
}
