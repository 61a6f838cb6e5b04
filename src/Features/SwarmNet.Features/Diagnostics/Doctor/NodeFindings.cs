using SwarmNet.Manager.NewNodes;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>What the nodes' own answers mean. Pure.</summary>
internal static class NodeFindings
{
    /// <summary>Of each list that a node sends.</summary>
    private const int MaxItems = 20;
    private const long MiB = 1 << 20;

    /// <summary>What several nodes have in the same words is one finding.</summary>
    /// <param name="nodes">All nodes.</param>
    /// <param name="subnets">By subnet, the name of its network; null for those that are handed out next.</param>
    /// <param name="repair">Whether repairs were asked for.</param>
    /// <param name="now">This manager's time.</param>
    public static IEnumerable<Finding> Of(
        IReadOnlyList<ExaminedNode> nodes, IReadOnlyDictionary<string, string?> subnets, bool repair, DateTimeOffset now) =>
        Merge(nodes.SelectMany(node => State(node).Concat(Host(node.Name, node.Facts, subnets)).Concat(Networks(node, repair))
            .Concat(CertificateFindings.OfNode(node, now)).Distinct()))
        .Concat(Clocks(nodes));

    /// <summary>Makes one finding of those that differ only in their node, and puts the nodes' names before its text.</summary>
    public static IEnumerable<Finding> Merge(IEnumerable<Finding> findings) => findings
        .GroupBy(finding => finding with { Node = "" }, finding => finding.Node)
        .Select(same => same.Key with { Node = same.Count() == 1 ? same.First() : "", Text = $"{Wording.Names(same)}: {same.Key.Text}" });

    private static IEnumerable<Finding> State(ExaminedNode node)
    {
        if (node.IsDeadManager || node.CertificateFault is not null)
        {
            yield break;
        }

        if (node.Node.Status is { State: NodeState.Down } status)
        {
            yield return new(Finding.Error, "node", node.Name, $"down ({status.Message})",
                "start its host and daemon; if it is lost permanently, run `swarm node rm NODE`");
            yield break;
        }

        // The doctor has just tested the unencrypted paths itself, and a node's verdict is some seconds older.
        var problems = NodeProblems.Of(node.Node).Where(one => one is not { PeerTaskId.Length: > 0, Kind: NodeProblem.Types.Area.Network });
        foreach (var problem in problems)
        {
            yield return Of(node.Name, problem);
        }

        if (node.Silence is { } silence and not ExaminedNode.NoLeader)
        {
            yield return node.Node.Description is { AnswersProbes: false }
                ? new(Finding.Warning, "node", node.Name, "not examined: a Docker engine", "check it by hand, or run this version there")
                : new(Finding.Error, "node", node.Name, $"not examined: {silence}",
                    "check that its daemon is running and can reach this manager's port and the leader, then try again");
        }

        if (node.Node.Admission is { LacksAddress: true } admission)
        {
            yield return new(
                Finding.Error, "address", node.Name, AdmissionRules.Message(admission), "see \"Moved addresses\" in the runbook");
        }
        else if (node.Node.Admission is { IsHeld: true, Fault.Length: > 0 })
        {
            yield return new(
                Finding.Warning,
                "admission",
                node.Name,
                "failed the overlay network check after joining or changing its address, and gets no tasks that need overlay networks",
                "it is admitted automatically once the fault is fixed; to admit it anyway, "
                    + $"run `swarm node update --label-add {AdmissionRules.Label}=true NODE`");
        }

        if (node.End is { Fault.Length: > 0 } end && node.Facts?.Lacks.Contains(new KernelLack(end.Fault, end.Cure)) != true)
        {
            yield return new(Finding.Error, "overlay", node.Name, end.Fault, end.Cure);
        }

        if (node.End?.ProbeFault is { } cause)
        {
            yield return new(
                Finding.Warning, "overlay", node.Name, $"its overlay traffic was not checked: {cause}",
                "run one daemon per host; `ip -d link show type vxlan` lists the devices of other programs");
        }

        if (node.End is { Device: "" } && node.Node.Admission is not { LacksAddress: true })
        {
            yield return new(
                Finding.Error, "address", node.Name, $"no link has its data path address {node.End.Address}",
                "restore that address on the host, or see \"Moved addresses\" in the runbook");
        }
    }

    /// <summary>What needs no swarm: disk, kernel and routes.</summary>
    public static IEnumerable<Finding> Host(string name, HostFacts? facts, IReadOnlyDictionary<string, string?> subnets)
    {
        if (facts is null)
        {
            yield break;
        }

        var isFull = facts.FreeBytes < 100 * MiB;
        if (isFull || facts.FreeBytes < Math.Min(facts.TotalBytes / 10, 10_240 * MiB))
        {
            yield return new(
                isFull ? Finding.Error : Finding.Warning,
                "disk",
                name,
                $"{facts.FreeBytes / MiB} MiB of {facts.TotalBytes / MiB} MiB are free for {facts.Folder}",
                facts.LogRemedy is { } remedy ? TaskStatusLimits.Cut(remedy, NodeProblems.MaxText) :
                "free disk space; on that node `swarm system df` shows what uses it, and `swarm system prune` removes what is not used");
        }

        if (facts.TimeWait != Overlay.Mesh.TimeWaitMode.Host)
        {
            var text = facts.TimeWait == Overlay.Mesh.TimeWaitMode.Shortened
                ? "its published ports are so busy that it forgets connections 10 s after both sides have closed them"
                : "its kernel lacks CONFIG_NF_CONNTRACK_TIMEOUT or CONFIG_NFT_LIMIT, so a busy port can fill its connection tracking table";
            yield return new(Finding.Warning, "network", name, text,
                "on that host, set net.netfilter.nf_conntrack_max to at least 300 for each new connection a second");
        }

        if (facts.IsDiskBroken)
        {
            yield return new(Finding.Error, "disk", name, "its state folder cannot be written",
                "look for I/O errors in that host's kernel log, repair the disk, and restart the host");
        }

        if (facts.DiskStall is { Length: > 0 } stall)
        {
            yield return new(Finding.Error, "disk", name, "its disk stalls", TaskStatusLimits.Cut(stall, NodeProblems.MaxText));
        }

        foreach (var finding in BridgedContainers.Findings(name, facts.Bridged ?? []))
        {
            yield return finding;
        }

        foreach (var lack in facts.Lacks.OfType<KernelLack>().Take(MaxItems))
        {
            yield return new(Finding.Error, "kernel", name, lack.Text, lack.Cure);
        }

        foreach (var lack in (facts.OptionalLacks ?? []).OfType<KernelLack>().Take(MaxItems))
        {
            yield return new(Finding.Warning, "kernel", name, lack.Text, lack.Cure);
        }

        // Of the subnets that no network has yet, the first.
        foreach (var (subnet, network) in subnets.Where(subnet => facts.Collisions.ContainsKey(subnet.Key)).DistinctBy(subnet => subnet.Value).Take(MaxItems))
        {
            var other = facts.Collisions[subnet];
            yield return network is null
                ? new(Finding.Warning, "route", name, $"the subnet {subnet}, which one of the next networks gets, overlaps {other}",
                    "create networks with a --subnet of your choice")
                : new(Finding.Error, "route", name, $"the subnet {subnet} of network {network} overlaps {other}",
                    "create the network again with another --subnet, or remove that from the host");
        }
    }

    private static IEnumerable<Finding> Networks(ExaminedNode node, bool repair)
    {
        var all = (node.Network?.Findings ?? []).OrderBy(difference => difference.Repaired).ToList();
        return all.Take(MaxItems + 1).Select((difference, index) => new Finding(
            Finding.Error,
            "network",
            node.Name,
            index < MaxItems ? $"{difference.Scope}: {difference.Object} {difference.Difference}" : $"{all.Count - MaxItems} more differences",
            difference.Repaired ? ""
                : !repair ? "`swarm doctor --repair`"
                : "fix the other findings first; if the difference remains, replace the tasks: `swarm service update --force SERVICE`",
            Repaired: difference.Repaired));
    }

    /// <summary>Against the median, for the manager that asks may be the one that is wrong; and only what the round trips cannot explain.</summary>
    private static IEnumerable<Finding> Clocks(IReadOnlyList<ExaminedNode> nodes)
    {
        var clocks = nodes.Where(node => node.Clock is not null).Select(node => (node.Name, node.Clock!.Value.Ahead, node.Clock.Value.Uncertainty)).OrderBy(clock => clock.Ahead).ToList();
        foreach (var clock in clocks)
        {
            var median = new[] { clocks[(clocks.Count - 1) / 2], clocks[clocks.Count / 2] }.MinBy(middle => middle.Ahead.Duration());
            var seconds = (clock.Ahead - median.Ahead).TotalSeconds;
            var certain = Math.Abs(seconds) - (clock.Uncertainty + median.Uncertainty).TotalSeconds;
            if (certain > 1)
            {
                yield return new(
                    certain > 300 ? Finding.Error : Finding.Warning,
                    "clock",
                    clock.Name,
                    $"{clock.Name}: its clock is {Math.Abs(seconds):0.0} s {(seconds > 0 ? "ahead of" : "behind")} the others",
                    "synchronize the hosts' clocks: `timedatectl set-ntp true`");
            }
        }
    }

    public static Finding Of(string node, NodeProblem problem) => new(
        problem is { IsWarning: true, FailsDoctor: false } ? Finding.Warning : Finding.Error,
        $"{problem.Kind}".ToLowerInvariant(),
        node,
        $"{problem.Subject}: {problem.Text}",
        problem.Remedy);
}
