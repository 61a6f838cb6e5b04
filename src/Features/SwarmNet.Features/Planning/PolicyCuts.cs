using System.Net;
using SwarmNet.Agent.Network.Policy;
using SwarmNet.Agent.Network.Traffic;
using SwarmNet.Features.Diagnostics.Traffic;
using SwarmNet.Features.Policy;
using SwarmNet.Overlay.Policy;
using static SwarmNet.Features.Policy.ServicePolicies;

namespace SwarmNet.Features.Planning;

/// <summary>What a planned change of the policy would interrupt.</summary>
internal static class PolicyCuts
{
    private const int MaxWarnings = 32;

    /// <summary>Adds warnings to the steps. The nodes are asked for their traffic only if the policy changes.</summary>
    public static async Task WarnAsync(StoreView before, StoreView after, List<PlanStep> steps, Func<Task<TrafficReport>> readTraffic)
    {
        var changes = steps.FindAll(step => step.Action != "none" && step.Error.Length == 0 && step.Kind is "service" or "network");
        if (after.PolicyHolders.Count == 0 || changes.Count == 0 || !before.Services.All.Any(old => Differs(before, after, old)))
        {
            return;
        }

        var traffic = await readTraffic();
        var cuts = traffic.Edges.Concat(traffic.Egress ?? []).Where(edge => Allows(before, edge) && !Allows(after, edge)).ToList();
        foreach (var edge in cuts.Take(MaxWarnings))
        {
            var port = edge.Port == 0 ? $"other {edge.Protocol} ports" : $"port {edge.Port}/{edge.Protocol}";
            StepOf(after.Services.Get(edge.To) is null ? edge.From : edge.To).Warnings.Add(
                $"the network policy cuts {Wording.Count(edge.Connections, "connection")} from {NameOf(edge.From)} to {NameOf(edge.To)}, {port}");
        }

        changes[0].Warnings.AddRange(cuts.Count > MaxWarnings ? [$"the network policy cuts {cuts.Count - MaxWarnings} more kinds of connections"] : []);
        changes[0].Warnings.AddRange(traffic.Missing.Take(1).Select(_ =>
            $"{Wording.Count(traffic.Missing.Count, "node")} did not tell their connections, so the network policy may cut more"));
        foreach (var (serviceId, text) in PolicyEnforcer.Evictions(before, after))
        {
            StepOf(serviceId).Warnings.Add(text);
        }

        PlanStep StepOf(string serviceId) => changes.Find(step => step.Id == serviceId) ?? changes[0];

        string NameOf(string end) => before.Services.Get(end)?.Spec.Annotations.Name ?? (end == TrafficEdge.Outside ? "standalone containers" : end);
    }

    private static bool Differs(StoreView before, StoreView after, Service old) => after.Services.Get(old.Id) is { } now
        && (!Rules(before, old).Equals(Rules(after, now))
            || NetworksOf(after, now.Spec).Any(network => IsolationOf(network) != IsolationOf(before.Networks.Get(network.Id))
                || (before.Networks.Get(network.Id) is { } earlier
                    && !ClientsOf(before, earlier).SequenceEqual(ClientsOf(after, network)))));

    private static ServicePolicy Rules(StoreView view, Service service) =>
        Describe(view, service.Id, service.Spec.Annotations, NetworksOf(view, service.Spec), ports: []);

    /// <summary>An edge does not say which network it uses, so any that allows it counts. Published ports are no matter of accept rules.</summary>
    private static bool Allows(StoreView view, TrafficEdge edge)
    {
        var (client, protocol) = (view.Services.Get(edge.From), PolicyText.ProtocolOf(edge.Protocol));
        var from = client is null ? null : PolicyRules.ToWorkload(Rules(view, client));
        if (view.Services.Get(edge.To) is not { } server)
        {
            // A task without a network may ask its name servers, which only its node knows.
            var isDns = edge.Port == PolicyText.DnsPort && client is not null && !NetworksOf(view, client.Spec).Any();
            return isDns || !IPAddress.TryParse(edge.To, out var address)
                || from?.DecideEgress(address, protocol, edge.Port) != PolicyMode.Deny;
        }

        var shared = NetworksOf(view, server.Spec).Where(network => !NetworkRules.IsIngress(network)
            && (client is null || NetworksOf(view, client.Spec).Contains(network))).ToList();
        var isPublished = (server.Endpoint?.Ports ?? []).Any(port => port.PublishedPort == edge.Port);
        var to = PolicyRules.ToWorkload(Rules(view, server));
        return (client is null && (isPublished || edge.From != TrafficEdge.Outside)) || shared.Count == 0
            || shared.Exists(network => to.Decide(from, IsolationOf(network), protocol, edge.Port) != PolicyMode.Deny
                || (to with { Accept = PolicyRules.ToAcceptRules(ClientsOf(view, network)) })
                    .FindRule(from, protocol, edge.Port) is not null);
    }
}
