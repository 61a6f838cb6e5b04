using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Schedules;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.StackBackups;

/// <summary>Keeps a restore from running a service again that had finished, and whose work is in the restored data. Pure.</summary>
internal static class FinishedServices
{
    /// <summary>The names of the services whose tasks have all ended for good. A schedule never ends.</summary>
    public static IEnumerable<string> Of(StackState stack) =>
        from service in stack.Services
        where StopMarks.IsLeftFinished(service) || HasEnded(stack, service)
        select service.Spec.Annotations.Name;

    /// <summary>Marks finished services as stopped, unless one that starts waits for their completion. Returns their names.</summary>
    /// <param name="specs">The services of a restore, which are changed.</param>
    /// <param name="finished">Null for an archive that does not tell.</param>
    public static List<string> KeepStopped(List<ServiceSpec> specs, List<string>? finished)
    {
        var wanted = specs.FindAll(spec => KnownLabels.Stopped.TextIn(spec.Annotations.Labels) != "true");
        var kept = wanted.Where(spec => finished?.Contains(spec.Annotations.Name) ?? IsOneShot(spec))
            .DistinctBy(spec => spec.Annotations.Name).ToDictionary(spec => spec.Annotations.Name);
        var starting = wanted.FindAll(spec => !kept.ContainsKey(spec.Annotations.Name));
        for (var i = 0; i < starting.Count; i++)
        {
            foreach (var dependency in DependenciesFeature.Of(starting[i]).Where(one => one.Condition == DependencyCondition.Completed))
            {
                if (kept.Remove(dependency.Service, out var awaited))
                {
                    starting.Add(awaited);
                }
            }
        }

        starting.ForEach(spec => WaiveDependencies(spec, kept.ContainsKey));
        kept.Values.ToList().ForEach(spec => spec.Annotations.Labels[KnownLabels.Stopped.Name] = "true");
        return [.. kept.Keys];
    }

    private static bool HasEnded(StackState stack, Service service) => !service.IsStopped() && !StackMounts.IsActive(stack.View, service)
        && UnmetDependency.Ends(stack.View, service) is var ends && ends.Count >= Math.Max(UnmetDependency.Wanted(stack.View, service), 1)
        && !IsCrashedServer(service.Spec, ends);

    private static bool IsCrashedServer(ServiceSpec spec, List<TaskState> ends) =>
        spec is { ReplicatedJob: null, GlobalJob: null } && IsServer(spec) && ends.Exists(state => state != TaskState.Complete);

    private static bool IsServer(ServiceSpec spec) =>
        spec.Endpoint?.Ports.Count > 0 || spec.Task.Container.Healthcheck is { Test: not ["NONE"] };

    private static bool IsOneShot(ServiceSpec spec)
    {
        if (spec.Annotations.Labels.Keys.Any(key => key is Schedule.Label or CronjobLabels.Schedule))
        {
            return false;
        }

        var isNeverRestarted = spec.Task.Restart?.Condition == RestartPolicy.Types.Condition.RestartOnNone;
        return spec.ReplicatedJob is not null || spec.GlobalJob is not null || (isNeverRestarted && !IsServer(spec));
    }

    /// <summary>A service would wait for ever for the start of one that is stopped.</summary>
    private static void WaiveDependencies(ServiceSpec spec, Func<string, bool> isKept)
    {
        var dependencies = DependenciesFeature.Of(spec);
        if (dependencies.Any(one => isKept(one.Service)))
        {
            spec.Annotations.Labels[ServiceDependency.Label] = string.Join(',', dependencies.Select(EntryOf));
        }

        string EntryOf(ServiceDependency one) =>
            $"{one.Service}:{one.Condition.ToString().ToLowerInvariant()}{(one.IsOptional || isKept(one.Service) ? ":optional" : "")}";
    }
}
