using Docker.DotNet.Models;
using SwarmNet.Compose;
using SwarmNet.Features.PortScopes;
using SwarmNet.Features.Protections;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.Policy;

/// <summary>
/// Carries the protections that commands have set over into a deployment. A deployment removes only what its files had set, and unchanged
/// files weaken nothing. Pure.
/// </summary>
/// <param name="note">Is told of each protection that stays, although the files say otherwise.</param>
internal sealed class KeptProtections(Action<string> note)
{
    private static LabelDefinition Record => KnownLabels.StackProtections;

    /// <param name="wanted">The files' service, which is changed.</param>
    /// <param name="running">Null for a new service.</param>
    public void Apply(ServiceSpec wanted, ServiceSpec? running)
    {
        var (before, record) = (new ProtectionRecord(Record.TextIn(running?.Labels)), new ProtectionRecord());
        var isUnchanged = true;
        foreach (var label in Of(LabelTargets.Service | LabelTargets.Container))
        {
            var (labels, stored) = (LabelsOf(wanted, label)!, label.TextIn(LabelsOf(running, label)));
            var current = WithoutGonePorts(label, stored, wanted, running);

            // Such a list is only there to be counted. The mode comes first, so it is known whether the audit goes on.
            if (IsAudit(running) && before.IsFromAudit(label, current) && label.TextIn(labels) is null)
            {
                if (IsAudit(wanted))
                {
                    labels[label.Name] = current!;
                    record.SetFromAudit(label);
                }
            }
            else if (Keep(label, labels, current, before, record))
            {
                var flag = label.Flag is { } name ? $"--{name} \"\"" : $"--container-label-rm {label}";
                if (label == KnownLabels.PolicyMode && current == "audit")
                {
                    note($"Keeping {wanted.Name} in audit mode, which denies nothing "
                        + "(deploying the output of \"swarm stack policy\" ends it)");
                }
                else
                {
                    Note(label, current, wanted.Name!, $"service update {flag} {wanted.Name}");
                }
            }

            isUnchanged &= label.TextIn(labels) == stored;
        }

        // An update runs a job again, which a first record alone is not worth.
        var isJob = wanted.Mode is { ReplicatedJob: not null } or { GlobalJob: not null };
        wanted.Labels!.Remove(Record.Name);
        if (record.ToString() is { Length: > 0 } text && !(isJob && isUnchanged && Record.TextIn(running?.Labels) is null))
        {
            wanted.Labels[Record.Name] = text;
        }
    }

    /// <param name="wanted">The files' network, which is changed.</param>
    /// <param name="running">Its labels now; null for a new network.</param>
    public void Apply(NetworksCreateParameters wanted, IDictionary<string, string>? running)
    {
        // Several stacks may declare one network. The record is that of the stack which made it.
        var labels = wanted.Labels!;
        var isOwn = running?.Contains(new(StackLabels.Namespace, labels[StackLabels.Namespace])) != false;
        var (before, record) = (new ProtectionRecord(isOwn ? Record.TextIn(running) : null), new ProtectionRecord());
        foreach (var label in Of(LabelTargets.Network).Where(label => Keep(label, labels, label.TextIn(running), before, record)))
        {
            Note(label, label.TextIn(running), $"network {wanted.Name}", $"network update --{label.Flag} \"\" {wanted.Name}");
        }

        labels.Remove(Record.Name);
        if ((isOwn ? record.ToString() : Record.TextIn(running)) is { Length: > 0 } text)
        {
            labels[Record.Name] = text;
        }

        // An update removes these only for an empty value.
        foreach (var label in new[] { KnownLabels.AcceptFrom, Record }.Where(label => label.TextIn(running) is not null))
        {
            labels.TryAdd(label.Name, "");
        }
    }

    private static IEnumerable<LabelDefinition> Of(LabelTargets targets) => KnownLabels.All
        .Where(label => label.IsProtection && (label.Targets & targets) != 0).OrderBy(label => label != KnownLabels.PolicyMode);

    private static bool IsAudit(ServiceSpec? spec) => KnownLabels.PolicyMode.TextIn(spec?.Labels) == "audit";

    private static IDictionary<string, string>? LabelsOf(ServiceSpec? spec, LabelDefinition label) =>
        label.Targets == LabelTargets.Container ? spec?.TaskTemplate?.ContainerSpec?.Labels : spec?.Labels;

    /// <summary>Puts the current value in place of the files' where that must stay, and tells whether it did.</summary>
    private static bool Keep(
        LabelDefinition label, IDictionary<string, string> labels, string? current, ProtectionRecord before, ProtectionRecord record)
    {
        var stated = label.TextIn(labels);
        if (stated is not null)
        {
            record.SetFromFiles(label, stated);
        }

        var keeps = stated is null
            ? current is not null && !before.IsFromFiles(label, current)
            : before.IsFromFiles(label, stated) && ProtectionLabels.Weakens(label, current, stated);
        if (keeps && current is null)
        {
            labels.Remove(label.Name);
        }
        else if (keeps)
        {
            labels[label.Name] = current!;
        }

        return keeps;
    }

    /// <summary>
    /// An entry goes with its port. If another port comes, that may be the same under a new number, and the manager refuses.
    /// </summary>
    private static string? WithoutGonePorts(LabelDefinition label, string? text, ServiceSpec wanted, ServiceSpec? running)
    {
        var (had, has) = (running?.EndpointSpec?.Ports ?? [], wanted.EndpointSpec?.Ports ?? []);
        if (text is null || label.Name is not (PortScopeLabels.AllowFrom or PortScopeLabels.HostIp)
            || new ProtectionRecord(Record.TextIn(running?.Labels)).IsFromFiles(label, text)
            || has.Select(KeyOf).Except(had.Select(KeyOf)).Any())
        {
            return text;
        }

        var entries = text.Split(',')
            .Where(entry => !entry.Contains('=', StringComparison.Ordinal) || has.Any(port => HostIpLabel.Names(entry.Trim(), port)));
        return string.Join(',', entries) is { Length: > 0 } alive ? alive : null;

        static string KeyOf(PortConfig port) => $"{port.PublishedPort ?? 0} {port.TargetPort} {port.Protocol}";
    }

    private void Note(LabelDefinition label, string? value, string owner, string remover) => note(value is null
        ? $"Keeping {owner} without {label}, which a command has removed"
        : $"Keeping {label}={QuotedText.Quote(value)} of {owner}, which the files did not set (swarm {remover} removes it)");
}
