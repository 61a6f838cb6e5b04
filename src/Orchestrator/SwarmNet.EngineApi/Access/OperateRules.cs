using Google.Protobuf;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Access;

/// <summary>The role <c>operate</c> decides how often and where things run, never what runs.</summary>
public static class OperateRules
{
    /// <summary>An <see cref="Admission"/>.</summary>
    public static void Admit(StoreView view, IMessage? before, IMessage? after)
    {
        var refusal = (before, after) switch
        {
            (Service was, Service now) when RunsTheSame(was.Spec, now.Spec) => PreparesLift(view, was, now)
                ? "may not stop or start a service in the update that restarts it, because a rollback would then lift a protection"
                : null,
            (Service was, Service now) when now.Spec.Equals(was.PreviousSpec) && Lift.Of(view, was.Spec, now.Spec) is [var lift, ..] =>
                $"may not roll back where that lifts a protection ({lift.Text})",
            (Service was, Service now) when now.Spec.Equals(was.PreviousSpec) => HostPowers.Of(view, was.Spec) is null && HostPowers.Of(view, now.Spec) is { } power
                ? $"may not roll back to a specification that has {power}"
                : null,
            (Node was, Node now) => Fixed(was.Spec).Equals(Fixed(now.Spec)) ? null : "may change a node's availability, and nothing else of it",
            _ => "may scale, restart (--force) and roll back a service, and change nothing else of it",
        };
        if (refusal is not null)
        {
            throw Refuse.Denied($"the role operate {refusal}: ask an admin");
        }
    }

    /// <summary>Whether the two differ in nothing but replicas, forced updates and the like.</summary>
    internal static bool RunsTheSame(ServiceSpec a, ServiceSpec b) => Fixed(a).Equals(Fixed(b));

    /// <summary>Such an update keeps the previous specification, to which the swarm goes back by itself if the new tasks fail.</summary>
    private static bool PreparesLift(StoreView view, Service was, Service now) => was.Spec.Task.ForceUpdate != now.Spec.Task.ForceUpdate
        && KnownLabels.Stopped.TextIn(was.Spec.Annotations.Labels) != KnownLabels.Stopped.TextIn(now.Spec.Annotations.Labels)
        && now is { Spec.Update.FailureAction: UpdateConfig.Types.FailureAction.Rollback, PreviousSpec: { } previous }
        && Lift.Of(view, now.Spec, previous).Count > 0;

    private static NodeSpec Fixed(NodeSpec spec) => new(spec) { Availability = default, Annotations = spec.Annotations ?? new Annotations() };

    private static ServiceSpec Fixed(ServiceSpec given)
    {
        var spec = ServiceDefaults.Canonical(given);
        spec.Task.ForceUpdate = 0;
        spec.Replicated?.Replicas = 0;
        spec.ReplicatedJob?.TotalCompletions = 0;
        spec.ReplicatedJob?.MaxConcurrent = 0;
        spec.Annotations.Labels.Remove(KnownLabels.Stopped.Name);
        if (spec.Task.Container is { } container)
        {
            // Docker's client sorts these at every update.
            Sort(container.Mounts, mount => mount.Target);
            Sort(container.Ulimits, limit => limit.Name);
        }

        return spec;
    }

    private static void Sort<T>(Google.Protobuf.Collections.RepeatedField<T> items, Func<T, string> key)
    {
        var sorted = items.OrderBy(key, StringComparer.Ordinal).ToList();
        items.Clear();
        items.Add(sorted);
    }
}
