using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Network;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol.Extensions.Draining;

namespace SwarmNet.Features.Draining;

/// <summary>Drain time and <c>pre_stop</c> are the nodes' work: a manager checks them, and allows for their time.</summary>
internal sealed class DrainingFeature : DaemonFeature
{
    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("drain-time", "pre-stop");

    public override void Prepare(ServiceSpec spec) => DrainLabels.HooksOf(spec.Task?.Container);

    public override TimeSpan TimeBeforeSignal(SwarmTask task) => TimeOf(task);

    /// <inheritdoc cref="TimeBeforeSignal"/>
    public static TimeSpan TimeOf(SwarmTask task)
    {
        try
        {
            var hooks = DrainLabels.HooksOf(task.Spec?.Container).Count > 0 ? DrainLabels.HookTimeOf(task.Spec!.Container) : TimeSpan.Zero;
            return (DrainLabels.DrainTimeOf(task.ServiceAnnotations) ?? TimeSpan.Zero) + hooks;
        }
        catch (FormatException)
        {
            // Stored before anybody checked it; its node cannot read it either.
            return TimeSpan.Zero;
        }
    }

    public override IEnumerable<IReconciler> Reconcilers() => [new DrainTimeCopier()];

    public override IEnumerable<INodePart> NodeParts(NodeHost host) => [new Part()];

    private sealed class Part : INodePart
    {
        public ContainerExecutorOptions Configure(ContainerExecutorOptions options, NodeNetwork network) =>
            options with { BeforeSignal = TaskDrain.BeforeSignalAsync };
    }
}
