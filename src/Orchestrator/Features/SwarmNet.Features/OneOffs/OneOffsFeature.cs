using SwarmNet.Engine.Containers;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.OneOffs;

/// <summary>A one-off command is a job that a client has made from a service, with the label <c>swarmnet.one-off-of</c>.</summary>
internal sealed class OneOffsFeature : DaemonFeature
{
    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("one-off-");

    public override IEnumerable<IReconciler> Reconcilers() => [new OneOffReaper()];

    /// <summary>The name under which a task uses volumes. Each one-off job has a new name, so it counts as its service.</summary>
    public static string OwnerOf(SwarmTask task) =>
        (task.JobIteration is null ? null : KnownLabels.OneOffOf.TextIn(task.ServiceAnnotations?.Labels)) is { Length: <= 63 } service
            ? service
            : Wording.ServiceOf(task);

    public override IEnumerable<INodePart> NodeParts(NodeHost host) =>
        host.Containers is ContainerEngine engine ? [new AttachedStart(engine, TimeProvider.System)] : [];
}
