using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Gossip;
using SwarmNet.Manager.NewNodes;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>Examines the whole swarm when somebody asks, and a node when it joins.</summary>
internal sealed class SwarmDoctor(AskNode ask, TimeProvider time)
{
    /// <summary>Not the whole pool is compared with the hosts' routes: the default one overlaps most private networks somewhere.</summary>
    public const int SubnetsAhead = 16;

    public async Task<DoctorReport> ExamineAsync(StoreView view, string ownId, bool hasLeader, bool repair, CancellationToken cancellationToken)
    {
        var survey = new Survey(view, view.Nodes.All.OrderBy(node => node.Description?.Hostname, StringComparer.Ordinal), ask, time);
        foreach (var node in survey.Nodes.Where(node => node.Node.Id != ownId))
        {
            node.Silence = !hasLeader ? ExaminedNode.NoLeader
                : node.Node is { Status.State: NodeState.Ready, Description.AnswersProbes: true } ? null : "it has no session";
        }

        foreach (var node in survey.Nodes)
        {
            node.CertificateFault = CertificateAdvice.Of(view, node.Node, time.GetUtcNow());
        }

        var overlays = AddressSupply.Overlays(view).ToList();

        // The ingress network may overlap anything that a host has.
        var subnets = overlays.Where(network => !network.Spec.Ingress)
            .SelectMany(network => network.Ipam.Configs.Select(config => (config.Subnet, (string?)network.Spec.Annotations.Name)))
            .Concat(AddressSupply.NextSubnets(view, SubnetsAhead).Select(subnet => (Subnet: $"{subnet}", (string?)null))).DistinctBy(use => use.Subnet).ToDictionary();
        await survey.ProbeAsync(cancellationToken);

        foreach (var node in survey.Nodes.Where(node => hasLeader && node is { Silence: not null, Node.ManagerStatus: not null }))
        {
            node.IsDeadManager = node.CertificateFault is null
                && node.Node is { Status.State: NodeState.Down } or { ManagerStatus.Reachability: Reachability.Unreachable };
        }

        // Now: a node whose broken paths make its later answers late has still shown them.
        var paths = PathFindings.Of([.. survey.Paths.Where(path => !path.To.IsDeadManager)], survey.DataPort);
        var pairs = survey.Paths.Where(path => path.HasFrames).DistinctBy(path => (Math.Min(path.From.Number, path.To.Number), Math.Max(path.From.Number, path.To.Number))).Count();
        var hasEncrypted = !survey.IsWireGuardOnly && overlays.Exists(network => network.DriverState.Options.ContainsKey("encrypted"));
        var ports = FirewallFindings.Ports(survey, hasEncrypted);

        // In this order, so that the probes show what a repair has achieved.
        await survey.ExamineNetworksAsync(repair, cancellationToken);
        await survey.ReadFactsAsync(new([.. subnets.Keys], hasEncrypted) { Ports = ports, WantsOutcomes = true }, cancellationToken);
        var now = time.GetUtcNow();
        Finding[] findings =
        [
            .. SwarmFindings.Quorum(survey.Nodes, hasLeader), .. paths, .. NodeFindings.Of(survey.Nodes, subnets, repair, now),
            .. SwarmFindings.Pools(view), .. CertificateFindings.OfRoot(view, now), .. UpgradeFindings.Of(view, survey.Nodes, ownId),
            .. view.Features.OfType<ExplainingFeature>().SelectMany(feature => feature.Examine(view, now)),
            .. FirewallFindings.Of(survey), .. WireGuardFindings.OfSwitch(view), .. WireGuardFindings.OfClearText(view),
        ];
        findings = [.. findings, .. OutcomeFindings.Of(survey.Nodes, findings)];
        return new DoctorReport
        {
            Nodes = survey.Nodes.Count(node => node.Silence is null),
            Pairs = pairs,
            Findings = [.. findings.OrderBy(one => (one.Repaired, one.Severity != Finding.Error)).Select(one => one.Printable())],
            FastPathNodes = survey.Nodes.Count(node => node.Facts?.FastPath?.IsOn == true),
            Probes = OutcomeFindings.Counts(survey.Nodes),
            WireGuard = WireGuardFindings.PathsOf(survey.Nodes),
        };
    }

    /// <inheritdoc cref="AdmissionTrial"/>
    public async Task<NodeAdmission?> TryAsync(StoreView view, Node node, IReadOnlyList<Node> witnesses, CancellationToken cancellationToken)
    {
        // All that a healthy node costs: one round with one witness.
        var first = new Survey(view, [node, witnesses[0]], ask, time) { IsBrief = true, IsSingleRound = true };
        await first.ProbeAsync(cancellationToken);
        if (first.Nodes[0].Silence is not null || (HasPassed(first) && first.Nodes[0].End?.GossipFault is null))
        {
            return Verdict(first);
        }

        var second = new Survey(view, [node, .. witnesses], ask, time) { IsBrief = true, IsEnough = HasPassed };
        await second.ProbeAsync(cancellationToken);
        return Verdict(second);
    }

    private static bool HasPassed(Survey survey) => Works(survey, survey.Nodes[0]);

    /// <summary>Whether it exchanges traffic with any other node, both ways.</summary>
    private static bool Works(Survey survey, ExaminedNode node) => survey.Paths
        .Where(path => (path.From == node || path.To == node) && path is { HasFrames: true, LacksFrames: false, Closed: [] })
        .CountBy(path => path.From == node ? path.To : path.From)
        .Any(ways => ways.Value == 2);

    /// <summary>The fault is the first node's when it can make no tunnel, or works or gossips with nobody while others do.</summary>
    private static NodeAdmission? Verdict(Survey survey)
    {
        var node = survey.Nodes[0];
        if (node.End is { Fault.Length: > 0 } end)
        {
            return Fail([new Finding(Finding.Error, "overlay", node.Name, end.Fault, end.Cure)], isHeld: true);
        }

        if (node.Silence is not null || survey.Nodes.Skip(1).All(witness => witness.Silence is not null))
        {
            return null;
        }

        var hasPassed = HasPassed(survey);
        var verdict = hasPassed ? new NodeAdmission() : Fail(
            PathFindings.Of([.. survey.Paths.Where(path => path.From == node || path.To == node)], survey.DataPort), isHeld: survey.Nodes.Any(witness => Works(survey, witness)));
        if (node.End?.GossipFault is { } fault)
        {
            var remedy = (hasPassed ? null : WireGuardFindings.GossipRemedyFor(survey.Nodes))
                ?? $"allow {GossipOptions.DefaultPort}/tcp and /udp between the nodes, and stop other programs on that port";
            var gossip = Fail([new Finding(Finding.Error, "gossip", node.Name, fault, remedy)], isHeld: false).Fault;
            var hasPaths = verdict.Fault.Length == 0;
            verdict.Fault = hasPaths ? gossip : $"{verdict.Fault}; {gossip}";
            verdict.IsHeld |= hasPassed && survey.Nodes.Any(witness => witness is { Silence: null, End.GossipFault: null });
            (verdict.LacksGossip, verdict.HasPaths) = (true, hasPaths);
        }

        return verdict;
    }

    private static NodeAdmission Fail(IEnumerable<Finding> findings, bool isHeld) =>
        new() { IsHeld = isHeld, Fault = string.Join("; ", findings.Take(3).Select(finding => finding.Printable()).Select(finding => $"{finding.Text} (remedy: {finding.Cure})")) };
}
