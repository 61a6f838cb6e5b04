using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Schedules;

/// <summary>What the labels of a scheduled service say.</summary>
/// <param name="Times">When runs are due; null while swarm-cronjob's label disables it.</param>
/// <param name="Overlap">For a run that is due while another still runs.</param>
/// <param name="Keep">So many runs keep their tasks, the newest included.</param>
/// <param name="Shape">The tasks of a run, where the service's mode does not say it.</param>
internal sealed record Schedule(Timetable? Times, Overlap Overlap, int Keep, ReplicatedJob? Shape)
{
    public const string Label = "swarmnet.schedule";
    public const string OverlapLabel = "swarmnet.schedule-overlap";
    public const string KeepLabel = "swarmnet.schedule-keep";

    private const int MaxReplicas = 10_000;

    /// <summary>Whether it runs by a schedule, readable or not. One that has done so and is disabled now waits, instead of running as any service would.</summary>
    public static bool IsOn(Service service) => IsEnabled(service.Spec) || (service.Runs is not null && IsCronjob(service.Spec));

    /// <summary>Throws a <see cref="FormatException"/> for labels that make no sense, or would have no effect.</summary>
    public static void Check(ServiceSpec spec)
    {
        var labels = spec.Annotations.Labels;
        if (labels.ContainsKey(Label) && spec.ReplicatedJob is null && spec.GlobalJob is null)
        {
            throw new FormatException($"only a job can have a schedule (label {Label}): give it the mode replicated-job or global-job");
        }

        if (labels.ContainsKey(Label) && labels.ContainsKey(CronjobLabels.Schedule))
        {
            throw new FormatException($"the labels {Label} and {CronjobLabels.Schedule} both give a schedule: keep one of the two");
        }

        if (labels.ContainsKey(Label) || IsCronjob(spec))
        {
            CronjobLabels.CheckBooleans(spec);
            Read(spec);
        }
        else if (Array.Find([Timetable.ZoneLabel, OverlapLabel, KeepLabel], labels.ContainsKey) is { } lone)
        {
            throw new FormatException($"the label {lone} is for a service with a schedule: remove it, or add {Label}");
        }
    }

    /// <summary>Of a service that has one. Throws a <see cref="FormatException"/>.</summary>
    public static Schedule Read(ServiceSpec spec)
    {
        var (labels, isCronjob) = (spec.Annotations.Labels, IsCronjob(spec));
        var overlap = KnownLabels.ScheduleOverlap.Read(labels) switch
        {
            "replace" => Overlap.Replace,
            "queue" => Overlap.Queue,
            null when isCronjob && !CronjobLabels.IsTrue(spec, CronjobLabels.SkipRunning) => Overlap.Replace,
            _ => Overlap.Skip,
        };
        var replicas = (ulong?)(isCronjob ? LabelValue.Count(labels, CronjobLabels.Replicas, 1, MaxReplicas) : null);
        var shape = spec switch
        {
            { Replicated: not null } => new ReplicatedJob { MaxConcurrent = replicas ?? 1, TotalCompletions = replicas ?? 1 },
            { ReplicatedJob: { } job } when replicas is { } concurrent => new ReplicatedJob { MaxConcurrent = concurrent, TotalCompletions = job.TotalCompletions },
            _ => null,
        };
        var times = IsEnabled(spec) ? Timetable.Read(labels, isCronjob ? CronjobLabels.Schedule : Label) : null;
        return new(times, overlap, KnownLabels.ScheduleKeep.Read(labels)!.Value, shape);
    }

    private static bool IsEnabled(ServiceSpec spec) => spec.Annotations?.Labels.ContainsKey(Label) == true || (IsCronjob(spec) && CronjobLabels.IsTrue(spec, CronjobLabels.Enable));

    private static bool IsCronjob(ServiceSpec spec) => spec.Annotations?.Labels.ContainsKey(CronjobLabels.Schedule) == true && CronjobLabels.Fit(spec);
}
