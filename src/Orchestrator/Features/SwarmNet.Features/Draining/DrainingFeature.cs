using SwarmNet.Protocol.Extensions.Draining;

namespace SwarmNet.Features.Draining;

/// <summary>Drain time and <c>pre_stop</c> are the nodes' work: a manager checks them, and allows for their time.</summary>
internal sealed class DrainingFeature : ManagerFeature
{
    public override void Prepare(ServiceSpec spec) => DrainLabels.HooksOf(spec.Task?.Container);

    public override TimeSpan TimeBeforeSignal(SwarmTask task)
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
}
