using SwarmNet.Grammar;

namespace SwarmNet.Features.Schedules;

/// <summary>The labels of crazy-max/swarm-cronjob, with which people have scheduled services from outside the swarm.</summary>
internal static class CronjobLabels
{
    public const string Enable = "swarm.cronjob.enable";
    public const string Schedule = "swarm.cronjob.schedule";
    public const string SkipRunning = "swarm.cronjob.skip-running";
    public const string Replicas = "swarm.cronjob.replicas";

    /// <summary>Whether its tasks are meant to end. That program also restarts other services by these labels, which is left to it.</summary>
    public static bool Fit(ServiceSpec spec) => spec.ReplicatedJob is not null || spec.GlobalJob is not null
        || spec is { Task.Restart.Condition: RestartPolicy.Types.Condition.RestartOnNone }
            or { Task.Restart.Condition: RestartPolicy.Types.Condition.RestartOnFailure, Replicated.Replicas: 0 };

    public static bool IsTrue(ServiceSpec spec, string name) =>
        spec.Annotations.Labels.TryGetValue(name, out var text) && BooleanText.Parse(text) == true;

    public static void CheckBooleans(ServiceSpec spec)
    {
        foreach (var name in (string[])[Enable, SkipRunning])
        {
            if (spec.Annotations.Labels.TryGetValue(name, out var text) && BooleanText.Parse(text) is null)
            {
                throw LabelValue.Wrong(name, text, "true or false");
            }
        }
    }
}
