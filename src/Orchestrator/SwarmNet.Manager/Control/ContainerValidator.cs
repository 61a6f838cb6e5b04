using System.Net;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Grammar;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Manager.Control;

/// <summary>What a container specification must be by itself.</summary>
internal static class ContainerValidator
{
    public static void Check(Annotations service, ContainerSpec container)
    {
        if (container.Image.Length == 0)
        {
            throw Refuse.Invalid("ContainerSpec: image reference must be provided");
        }

        if (!ImageParts.IsPullable(container.Image))
        {
            throw Refuse.Invalid($"ContainerSpec: {TemplateText.Quote(container.Image)} is not a valid repository/tag");
        }

        MountValidator.Check(container.Mounts);
        ServiceValidator.CheckNotNegative(container.StopGracePeriod, "ContainerSpec: stop-grace-period cannot be negative");
        CheckSeccomp(container.Privileges?.Seccomp);
        CheckNames(container);
        CheckHealth(container.Healthcheck);
        CheckTemplates(service, container);
    }

    private static void CheckSeccomp(Privileges.Types.SeccompOpts? seccomp)
    {
        if (seccomp?.Mode != Privileges.Types.SeccompOpts.Types.SeccompMode.Custom)
        {
            if (seccomp?.Profile.IsEmpty == false)
            {
                throw Refuse.Invalid("ContainerSpec: a seccomp profile is given, but the mode is not \"custom\"");
            }

            return;
        }

        try
        {
            _ = SeccompProfile.Parse(seccomp.Profile.Span);
        }
        catch (FormatException e)
        {
            throw Refuse.Invalid($"ContainerSpec: {e.Message}");
        }
    }

    private static void CheckNames(ContainerSpec container)
    {
        foreach (var host in container.Hosts)
        {
            // "ADDRESS NAME [ALIAS...]", as in hosts(5).
            if (host.Split(' ', StringSplitOptions.RemoveEmptyEntries) is not [var address, _, ..] || (address != "host-gateway" && !IPAddress.TryParse(address, out _)))
            {
                throw Refuse.Invalid($"ContainerSpec: {TemplateText.Quote(host)} in Hosts is not an IP address (or host-gateway) and a name");
            }
        }

        if (container.DnsConfig?.Nameservers.FirstOrDefault(server => !IPAddress.TryParse(server, out _)) is { } wrong)
        {
            throw Refuse.Invalid($"ContainerSpec: {TemplateText.Quote(wrong)} in the Nameservers of DNSConfig is not an IP address");
        }
    }

    private static void CheckHealth(HealthConfig? health)
    {
        if (health is null)
        {
            return;
        }

        if (health.Test is not ([] or ["NONE"] or ["CMD", _, ..] or ["CMD-SHELL", _]))
        {
            throw Refuse.Invalid("ContainerSpec: Test in HealthConfig must be NONE alone, CMD with a program and its arguments, or CMD-SHELL with one line");
        }

        CheckLongEnough(health.Interval, "Interval");
        CheckLongEnough(health.Timeout, "Timeout");
        CheckLongEnough(health.StartPeriod, "StartPeriod");
        CheckLongEnough(health.StartInterval, "StartInterval");
        if (health.Retries < 0)
        {
            throw Refuse.Invalid("ContainerSpec: Retries in HealthConfig cannot be negative");
        }
    }

    private static void CheckLongEnough(Duration? duration, string name)
    {
        // In nanoseconds: a TimeSpan cannot tell the smallest ones from zero.
        if (duration is not (null or { Seconds: 0, Nanos: 0 }) && duration.Seconds <= 0 && duration.Nanos < 1_000_000)
        {
            throw Refuse.Invalid($"ContainerSpec: {name} in HealthConfig cannot be less than 1ms");
        }
    }

    // As SwarmKit does it: the templates are filled in for a made-up task.
    private static void CheckTemplates(Annotations service, ContainerSpec container)
    {
        var task = new SwarmTask { Id = "taskid", ServiceId = "serviceid", NodeId = "nodeid", Slot = 1, ServiceAnnotations = service };
        var templates = new TaskTemplate(task, null);
        foreach (var variable in container.Env)
        {
            var parts = variable.Split('=', 2);
            Expand("env", $"expanding env {TemplateText.Quote(variable)}: ", () => templates.ExpandVariable(variable),
                IsOnlyField(parts[^1]) ? null : $"expanding env {TemplateText.Quote(parts[0])}: ");
        }

        foreach (var mount in container.Mounts)
        {
            Expand("mounts", $"expanding mount source {TemplateText.Quote(mount.Source)}: ", () => templates.Expand(mount.Source));
            Expand("mounts", $"expanding mount target {TemplateText.Quote(mount.Target)}: ", () => templates.Expand(mount.Target));
            foreach (var text in (mount.VolumeOptions?.Labels.Values ?? []).Concat(mount.VolumeOptions?.DriverConfig?.Options.Values ?? []))
            {
                Expand("mounts", $"expanding volume option {TemplateText.Quote(text)}: ", () => templates.Expand(text),
                    IsOnlyField(text) ? null : $"expanding a volume option of {TemplateText.Quote(mount.Target)}: ");
            }
        }

        Expand("hostname", "", () => templates.Expand(container.Hostname));
    }

    // Any other text may be a password, of which Go's message would quote parts.
    private static bool IsOnlyField(string text) =>
        text is ['{', '{', '.', .. var field, '}', '}'] && field.All(c => char.IsAsciiLetter(c) || c == '.');

    private static void Expand(string part, string what, Action expand, string? withoutValue = null)
    {
        try
        {
            expand();
        }
        catch (TemplateException e)
        {
            const string Remedy = "its value is not a valid template: correct it, or write {{\"{{\"}} for two literal braces";
            throw Refuse.Invalid($"expanding {part} failed: {(withoutValue is null ? what + e.Message : withoutValue + Remedy)}");
        }
    }
}
