using SwarmNet.Agent.Network.Policy;
using SwarmNet.Features.Policy;
using SwarmNet.Features.Tests.Diagnostics;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Upgrades;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Policy;

/// <summary>A simulated swarm of this release, with the network "back".</summary>
internal abstract class PolicyFixture : WhyFixture
{
    protected const string Accept = "swarmnet.accept-from", Egress = "swarmnet.egress-to", Mode = "swarmnet.policy-mode";
    protected const string Isolate = "swarmnet.isolate", Limit = "swarmnet.egress-limit", Stack = "com.docker.stack.namespace";

    protected string NetworkId { get; set; } = "";

    protected ControlApi Control => new(Swarm.Store);

    [SetUp]
    public void Prepare()
    {
        Swarm.Nodes.ForEach(each => Swarm.UpdateNode(each.Id, node => Releases.Run(node, FeatureLevel.Current)));
        NetworkId = Swarm.AddNetwork("back");
    }

    protected static NUnit.Framework.Constraints.Constraint IsRefused(string text) =>
        Throws.TypeOf<ControlException>().With.Message.Contains(text);

    protected List<SwarmTask> Running(string service) => [.. Swarm.Running(Named(service).Id)];

    protected (AssignmentSet Stream, AssignedPolicy Assigned) Open(string node) =>
        (new AssignmentSet(node, new PolicyAssignments(Swarm.Store).Open(node)), new AssignedPolicy());

    /// <summary>What a node that connects now is told.</summary>
    protected AssignedPolicy AssignedTo(string node)
    {
        var (stream, assigned) = Open(node);
        assigned.Apply(stream.Next(Swarm.View)!);
        return assigned;
    }

    protected Task IsolateAsync(string? isolation, string? clients = null) => NetworkLabels.UpdateAsync(
        Control, NetworkId, version: null,
        new[] { (Name: Isolate, Text: isolation), (Name: Accept, Text: clients) }.Where(label => label.Text is not null)
            .ToDictionary(label => label.Name, label => label.Text!),
        default);

    /// <summary>Sets a label of a service, or with an empty text removes it.</summary>
    protected Task SetAsync(string service, string label, string text) => UpdateAsync(service, spec =>
    {
        spec.Annotations.Labels.Remove(label);
        spec.Annotations.Labels.Add(text.Length > 0 ? new Dictionary<string, string> { [label] = text } : []);
    });

    protected ServiceSpec Spec(string name, ulong replicas, params (string Name, string Text)[] labels)
    {
        var spec = Specs.Replicated(name, replicas, NetworkId);
        spec.Annotations.Labels.Add(labels.ToDictionary());
        return spec;
    }

    protected Task ServeAsync(string name, ulong replicas, params (string Name, string Text)[] labels) =>
        CreateAsync(Spec(name, replicas, labels));
}
