using System.Globalization;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Ca;
using SwarmNet.Features.Diagnostics;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Rebalancing;
using SwarmNet.Features.Subnets;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Files;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Diagnostics.Remedies;

/// <summary>Reads advice, and gives its commands to a simulated swarm's control API as the command line would.</summary>
internal abstract class SimulatedOperator : WhyFixture
{
    /// <summary>The words that an operator fills in.</summary>
    private static readonly Dictionary<string, string> s_words = new()
    {
        ["SIZE"] = "64",
        ["TIME"] = "60",
        ["IMAGE"] = "web:2",
        ["NODE"] = "n2",
        ["CIDR"] = "172.30.0.0/16",
        ["NAME"] = "shared",
        ["SERVICE"] = "web",
        ["…"] = "none",
    };

    private string _credentials = "";

    protected ControlApi Control => new(Swarm.Store);

    /// <summary>The cards of n2 whose checksum offload has been turned off.</summary>
    protected HashSet<string> WithoutOffload { get; } = [];

    /// <summary>Runs the printed commands of these kinds, which must all be in one piece of advice.</summary>
    protected Task FollowAsync(Explanation page, params string[] kinds) =>
        FollowAsync(page.Reasons.Select(reason => (reason.Remedy, reason.Remedies)), kinds);

    protected Task FollowAsync(IEnumerable<Finding> findings, params string[] kinds) =>
        FollowAsync(findings.Select(finding => (finding.Cure, finding.Printable().Remedies)), kinds);

    protected async Task ClusterAsync(Action<ClusterSpec> change)
    {
        var cluster = Swarm.View.Cluster!.Clone();
        change(cluster.Spec);
        await Control.UpdateClusterAsync(null, cluster.Meta.Version.Index, cluster.Spec, new(), default);
    }

    protected Task RunAsync(params string[] command) => command switch
    {
        ["swarm", "login"] => Task.FromResult(_credentials = "user:password"),
        ["swarm", "service", "update", .. var flags, var name] => UpdateAsync(name, spec => Apply(spec, flags)),
        ["swarm", "service", "restart", var name] => UpdateAsync(name, spec => spec.Task.ForceUpdate++),
        ["swarm", "service", "scale", var scale] =>
            UpdateAsync(scale.Split('=')[0], spec => spec.Replicated.Replicas = (ulong)Number(scale.Split('=')[1])),
        ["swarm", "service", "rebalance", var name] => Rebalance.BeginAsync(Control, Named(name).Id, isNamed: true, default),
        ["swarm", "node", "rm", .. var flags, var id] => Control.RemoveNodeAsync(id, flags is ["--force"], default),
        ["swarm", "node", "demote", var id] => NodeAsync(id, spec => spec.DesiredRole = NodeRole.Worker),
        ["swarm", "node", "update", "--availability", var word, var id] =>
            NodeAsync(id, spec => spec.Availability = System.Enum.Parse<NodeAvailability>(word, ignoreCase: true)),
        ["swarm", "node", "update", "--label-add", var label, var id] =>
            NodeAsync(id, spec => spec.Annotations.Labels[label.Split('=')[0]] = label.Split('=')[1]),
        ["swarm", "update", "--default-addr-pool-add", var pool] =>
            ClusterAsync(spec => spec.Annotations.Labels[SubnetsFeature.PoolAddLabel] = pool),
        ["swarm", "update", "--dispatcher-heartbeat", var time] =>
            ClusterAsync(spec => spec.Dispatcher.HeartbeatPeriod = new Duration { Seconds = Number(time.TrimEnd('s')) }),
        ["swarm", "update", "--cert-expiry", var time] =>
            ClusterAsync(spec => spec.CaConfig.NodeCertExpiry = new Duration { Seconds = 3600 * Number(time.TrimEnd('h')) }),
        ["swarm", "ca", "--rotate"] => ClusterAsync(spec => spec.CaConfig.ForceRotate++),
        ["swarm", "network", "create", "-d", "overlay", var name] =>
            Control.CreateNetworkAsync(new() { Annotations = new() { Name = name } }, default),
        ["swarm", "network", "prune"] => Task.WhenAll(Swarm.View.Networks.All
            .Where(network => !network.Spec.Ingress && Ask.Of(network).Reasons.Count == 0 && network.Ipam is not null)
            .Select(network => Control.RemoveNetworkAsync(network.Id, default))),
        ["swarm", "secret", "update", var name, "FILE"] when Swarm.View.Secrets.FindByName(name) is { } old => RewriteAsync(old),
        ["ethtool", "-K", var card, "tx-checksum-ip-generic", "off", ..] => Task.FromResult(WithoutOffload.Add(card)),
        _ => throw new AssertionException($"the simulation has no command {string.Join(' ', command)}"),
    };

    protected void UseRoot(TimeSpan age)
    {
        using var root = RootCa.Create(Swarm.Now - age);
        Swarm.Commit(t => t.Update(new Cluster(t.View.Cluster!)
        {
            RootCa = { CaCert = ByteString.CopyFrom(root.CertificatePem.Span), CaKey = ByteString.CopyFrom(root.KeyPem.Span) },
        }));
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private async Task FollowAsync(IEnumerable<(string Text, IReadOnlyList<Remedy> Remedies)> all, string[] kinds)
    {
        var pieces = all.ToList();
        var (advice, remedies) = pieces.Find(one => kinds.All(kind => one.Remedies.Any(remedy => IsOf(kind, remedy))));
        Assert.That(
            advice, Is.Not.Null, $"no advice has {string.Join(" and ", kinds)}:\n{string.Join('\n', pieces.Select(one => one.Text))}");
        Assert.That(
            remedies.Select(remedy => advice.IndexOf(remedy.Command, StringComparison.Ordinal)), Is.Ordered, "the least destructive first");
        foreach (var kind in kinds)
        {
            var command = remedies.First(remedy => IsOf(kind, remedy)).Command;
            await RunAsync([.. command.Split(' ').Select(word => s_words.GetValueOrDefault(word, word))]);
            Pass(10);
        }

        static bool IsOf(string kind, Remedy remedy) => remedy.Command.StartsWith(kind.Split(": ")[1], StringComparison.Ordinal);
    }

    private Task<Node> NodeAsync(string id, Action<NodeSpec> change)
    {
        var node = Swarm.View.Nodes.Get(id)!.Clone();
        change(node.Spec);
        return Control.UpdateNodeAsync(id, node.Meta.Version.Index, node.Spec, default);
    }

    private async Task RewriteAsync(Secret old) => await Control.UpdateFileAsync(
        old.Id, old.Meta.Version.Index, StoredFile.Of(new Secret(old) { Spec = { Data = ByteString.CopyFromUtf8("x") } })!, [], default);

    private void Apply(ServiceSpec spec, string[] flags)
    {
        var (task, container) = (spec.Task, spec.Task.Container);
        _ = flags switch
        {
            [] => (object)spec,
            ["--limit-memory", var size] => task.Resources = new() { Limits = new() { MemoryBytes = Number(size) << 20 } },
            ["--reserve-memory", var size] => task.Resources = new() { Reservations = new() { MemoryBytes = Number(size) << 20 } },
            ["--generic-resource-rm", var kind] => task.Resources.Reservations.Generic
                .Remove(task.Resources.Reservations.Generic.Single(resource => resource.DiscreteResourceSpec.Kind == kind)),
            ["--health-start-period", var time] => container.Healthcheck = new() { StartPeriod = new Duration { Seconds = Number(time) } },
            ["--with-registry-auth"] => (container.PullOptions = new() { RegistryAuth = _credentials }, task.ForceUpdate++),
            ["--image", var image] => (container.Image = image, task.Placement = null),
            ["--restart-condition", var word] => task.Restart = new()
            {
                Condition = word == "none" ? RestartPolicy.Types.Condition.RestartOnNone : RestartPolicy.Types.Condition.RestartOnFailure,
            },
            ["--force"] => task.ForceUpdate++,
            ["--label-rm", var label] => spec.Annotations.Labels.Remove(label),
            ["--network-add", var name] => Join(name),
            ["--accept-from" or "--egress-to", var rules] => spec.Annotations.Labels["swarmnet." + flags[0][2..]] = rules,
            _ => throw new AssertionException($"the simulation has no flag {string.Join(' ', flags)}"),
        };

        TaskSpec Join(string name)
        {
            task.Networks.Add(new NetworkAttachmentConfig { Target = Swarm.View.Networks.FindByName(name)!.Id });
            return task;
        }
    }
}
