using SwarmNet.Engine.Containers;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.OneOffs;

/// <summary>A one-off command is a job that a client has made from a service, with the label <c>swarmnet.one-off-of</c>.</summary>
internal sealed class OneOffsFeature : DaemonFeature
{
    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("one-off-");

    public override IEnumerable<IReconciler> Reconcilers() => [new OneOffReaper()];

    public override IEnumerable<INodePart> NodeParts(NodeHost host) =>
        host.Containers is ContainerEngine engine ? [new AttachedStart(engine, TimeProvider.System)] : [];
}
