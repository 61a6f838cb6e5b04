using System.Net;
using Google.Protobuf;
using SwarmNet.Agent.Network.Policy;
using SwarmNet.EngineApi.Access;
using SwarmNet.Features.Policy;
using SwarmNet.Grammar.Labels;
using SwarmNet.Overlay.Policy;
using static SwarmNet.Features.Policy.ServicePolicies;

namespace SwarmNet.Features.Protections;

/// <summary>Finds what a change leaves less protected. Warnings, events, plans and the role <c>operate</c> all ask here. Pure.</summary>
internal static class Lifts
{
    private const int MaxShown = 200;

    // For a service that is on no network yet.
    private static readonly Network s_open = new() { Spec = new() { Annotations = new() } };

    /// <param name="view">The store, before or after the change.</param>
    /// <param name="before">The object before the change; null for a new one.</param>
    /// <param name="after">The object after the change; null for a removed one.</param>
    public static List<Lift> Of(StoreView view, IMessage? before, IMessage? after) => (before, after) switch
    {
        (Service was, Service now) => Of(view, was.Spec, now.Spec),
        (Service removed, null) => [.. OfRemoval(view, removed.Spec.Annotations)],
        (Network was, Network now) when !was.Spec.Annotations.Equals(now.Spec.Annotations) => [.. OfNetwork(view, was, now)],
        _ => [],
    };

    public static List<Lift> Of(StoreView view, ServiceSpec was, ServiceSpec now) => ReferenceEquals(was, now)
        ? []
        : [.. OfClients(view, was, now).Take(1), .. OfEgress(view, was.Annotations, now.Annotations), .. OfPorts(was, now),
            .. OfData(view, was, now)];

    private static Lift Make(LabelDefinition label, string owner, string? before, string? after, string effect)
    {
        var change = after == before ? "" : after is null ? $"is removed from {owner} (it was {Shown(before!)})"
            : $"of {owner} changes from {(before is null ? "unset" : Shown(before))} to {Shown(after)}";
        return new(label, change.Length == 0 ? $"{owner} loses protection: {effect}" : $"the protection {label} {change}: {effect}");
    }

    private static Lift Make(LabelDefinition label, Annotations was, Annotations now, string effect) =>
        Make(label, now.Name, label.TextIn(was.Labels), label.TextIn(now.Labels), effect);

    private static string Shown(string text) => Wording.Plain(text.Length > MaxShown ? text[..MaxShown] + "…" : text);

    private static IEnumerable<Lift> OfClients(StoreView view, ServiceSpec was, ServiceSpec now)
    {
        var (had, has) = (NetworksOf(view, was).ToList(), NetworksOf(view, now).ToList());
        if (was.Annotations.Equals(now.Annotations) && had.SequenceEqual(has))
        {
            yield break;
        }

        var cause = IsAudit(now.Annotations) ? KnownLabels.PolicyMode : KnownLabels.AcceptFrom;
        foreach (var network in has.DefaultIfEmpty(s_open).Where(network => DefaultOn(was.Annotations, network, had) == PolicyMode.Deny))
        {
            List<PolicyText.Entry> accepted = [.. ClientsOf(view, was.Annotations) ?? [], .. ClientsOf(view, network)];
            if (DefaultOn(now.Annotations, network, has) != PolicyMode.Deny)
            {
                var where = network.Id.Length == 0 ? "" : $" on network {network.Spec.Annotations.Name}";
                yield return Make(cause, was.Annotations, now.Annotations, $"it accepts every client{where}");
            }
            else if (NewClients(view, accepted, now.Annotations) is { } clients)
            {
                yield return Make(cause, was.Annotations, now.Annotations, $"it now accepts {clients}");
            }
        }

        if (!IsAudit(was.Annotations) && Strictest(had) == PolicyMode.Deny && has.Count > 0
            && has.TrueForAll(network => DefaultOn(now.Annotations, network, has) != PolicyMode.Deny))
        {
            yield return Make(cause, was.Annotations, now.Annotations, "it is no longer on an isolated network, and accepts every client");
        }
    }

    /// <summary>Null if the owner names no further client.</summary>
    private static string? NewClients(StoreView view, List<PolicyText.Entry> before, Annotations owner) => RuleCover.NewClients(
        before, ClientsOf(view, owner) ?? [], name => view.Services.FindByName(name) is { } client ? StackOf(client.Spec.Annotations) : "")
        is { Count: > 0 } clients ? Shown(PolicyText.Format(clients)) : null;

    private static IEnumerable<Lift> OfEgress(StoreView view, Annotations was, Annotations now)
    {
        if (RuleCover.Widens(KnownLabels.EgressTo, Enforced(was), Enforced(now)))
        {
            var effect = Enforced(now) is null ? "it may connect to any address" : "it may connect to more addresses or ports";
            yield return Make(IsAudit(now) ? KnownLabels.PolicyMode : KnownLabels.EgressTo, was, now, effect);
        }

        if (RuleCover.Widens(KnownLabels.EgressLimit, LimitOf(view, was), LimitOf(view, now)))
        {
            yield return Make(KnownLabels.EgressLimit, was, now, "it may connect to more addresses or ports");
        }

        static string? Enforced(Annotations service) => IsAudit(service) ? null : KnownLabels.EgressTo.TextIn(service.Labels);
    }

    /// <summary>A port is compared with those that had its number, or else with those that had its target.</summary>
    private static IEnumerable<Lift> OfPorts(ServiceSpec was, ServiceSpec now)
    {
        (string Label, Func<PortConfig, IList<string>> Scope, string Wider)[] scopes =
        [
            (PortScopes.PortScopesFeature.AllowFromLabel, port => port.Clients, "to more clients"),
            (PortScopes.PortScopesFeature.HostIpLabel, port => port.HostIps, "on more addresses"),
        ];
        var changed = scopes.Where(one => was.Annotations.Labels.ContainsKey(one.Label) && !Equals(was.Endpoint, now.Endpoint));
        foreach (var (label, scope, wider) in changed)
        {
            var earlier = (was.Endpoint?.Ports ?? []).ToLookup(port => (port.Protocol, port.TargetPort));
            var opened = (now.Endpoint?.Ports ?? []).Where(port =>
            {
                var alike = earlier[(port.Protocol, port.TargetPort)];
                var same = was.Endpoint?.Ports.FirstOrDefault(old =>
                    old.PublishedPort == port.PublishedPort && old.Protocol == port.Protocol && old.PublishedPort > 0);
                return same is not null
                    ? !Includes(scope(same), scope(port))
                    : alike.Any() && !alike.Any(old => Includes(scope(old), scope(port)));
            }).Select(port => $"{(port.PublishedPort > 0 ? port.PublishedPort : port.TargetPort)}").Distinct().ToList();
            if (opened.Count > 0)
            {
                yield return Make(
                    LabelRegistry.Find(label)!, was.Annotations, now.Annotations, $"port {Wording.List(opened)} is open {wider}");
            }
        }

        // An empty scope is open to all.
        static bool Includes(IList<string> outer, IList<string> inner) => outer.Count == 0 || (inner.Count > 0
            && inner.All(part => outer.Any(whole => whole == part
                || (IPNetwork.TryParse(whole, out var wide) && IPNetwork.TryParse(part, out var narrow)
                    && new EgressRule(wide).Covers(narrow)))));
    }

    private static IEnumerable<Lift> OfData(StoreView view, ServiceSpec was, ServiceSpec now)
    {
        var (fence, volumes) = (KnownLabels.FenceAfter, KnownLabels.VolumePolicy);
        if (fence.TextIn(was.Task?.Container?.Labels) is { } time && fence.TextIn(now.Task?.Container?.Labels) is null)
        {
            yield return Make(fence, now.Annotations.Name, time, null, "a task on a node that is cut off may run beside its replacement");
        }

        (LabelDefinition Label, string Effect)[] standbys =
        [
            (KnownLabels.VolumeCopyEvery, "its volumes get no further standby copy"),
            (KnownLabels.VolumeFailover, "its volumes fail over only by a command, and the old task is not fenced"),
            (KnownLabels.VolumeMaxLoss, "an automatic failover may lose more"),
            (KnownLabels.VolumeFence, "a task on a node that is cut off may run beside its replacement"),
        ];
        foreach (var (label, effect) in standbys)
        {
            if (ProtectionLabels.Weakens(label, label.TextIn(was.Annotations.Labels), label.TextIn(now.Annotations.Labels)))
            {
                yield return Make(label, was.Annotations, now.Annotations, effect);
            }
        }

        var before = Volumes.VolumePolicy.Of(view, was);
        var wasProtected = before.Stays && (!before.IsDefault || Volumes.VolumeUse.NamesOf(was).Any());
        if (wasProtected && !Volumes.VolumePolicy.Of(view, now).Stays)
        {
            yield return Make(volumes, was.Annotations, now.Annotations, "a task may start on another node without its data");
        }
    }

    private static IEnumerable<Lift> OfNetwork(StoreView view, Network was, Network now)
    {
        var (old, labels, name) = (was.Spec.Annotations, now.Spec.Annotations, $"network {now.Spec.Annotations.Name}");
        if (IsolationOf(was) == PolicyMode.Deny && IsolationOf(now) != PolicyMode.Deny)
        {
            var cause = KnownLabels.Isolate.TextIn(old.Labels) == KnownLabels.Isolate.TextIn(labels.Labels)
                ? KnownLabels.AcceptFrom
                : KnownLabels.Isolate;
            yield return Make(
                cause, name, cause.TextIn(old.Labels), cause.TextIn(labels.Labels), "its members without rules accept every client");
        }

        var isClosed = IsolationOf(was) == PolicyMode.Deny || view.PolicyHolders.Select(view.Services.Get).OfType<Service>().Any(service =>
            DefaultOn(service.Spec.Annotations, was, []) == PolicyMode.Deny
                && NetworksOf(view, service.Spec).Any(network => network.Id == was.Id));
        if (isClosed && NewClients(view, ClientsOf(view, was), labels) is { } clients)
        {
            var label = KnownLabels.AcceptFrom;
            yield return Make(label, name, label.TextIn(old.Labels), label.TextIn(labels.Labels), $"all its members now accept {clients}");
        }
    }

    /// <summary>Without the stack's own service, its short name stands for another one that has it as its whole name.</summary>
    private static IEnumerable<Lift> OfRemoval(StoreView view, Annotations removed)
    {
        var stack = StackOf(removed);
        if (stack.Length == 0 || !removed.Name.StartsWith(stack + "_", StringComparison.OrdinalIgnoreCase)
            || view.Services.FindByName(removed.Name[(stack.Length + 1)..])?.Spec.Annotations.Name is not { } heir)
        {
            return [];
        }

        return from id in view.PolicyHolders.Order(StringComparer.Ordinal)
               let owner = view.Services.Get(id)?.Spec.Annotations ?? view.Networks.Get(id)?.Spec.Annotations
               where owner is not null && owner.Name != removed.Name && StackOf(owner) == stack
               let entries = EntriesOf(KnownLabels.AcceptFrom, owner) ?? []
               where entries.Any(entry => entry.Peer.Equals(heir, StringComparison.OrdinalIgnoreCase))
               select new Lift(
                   KnownLabels.AcceptFrom,
                   $"without {removed.Name}, the protection {KnownLabels.AcceptFrom} of {owner.Name} accepts the service {heir}: "
                       + "remove that entry");
    }
}
