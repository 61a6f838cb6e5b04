namespace SwarmNet.Features.Schedules;

/// <summary>A run of a scheduled service as people see it; or several in a row that did not take place.</summary>
/// <param name="State"><c>planned</c>, <c>waiting</c>, <c>running</c>, <c>complete</c>, <c>failed</c>, <c>cancelled</c>, <c>skipped</c> or <c>missed</c>.</param>
/// <param name="DueAt">With the offset of the schedule's time zone, where this host knows that.</param>
/// <param name="Run">What is stored of it.</param>
public sealed record ListedRun(string State, DateTimeOffset DueAt, JobRun Run)
{
    private const int Planned = 3;

    /// <summary>The last runs and the next few, by the time at which they were due.</summary>
    public static List<ListedRun> Of(Service service)
    {
        var (runs, times) = (service.Runs ?? new JobRuns(), TimesOf(service));
        var list = runs.Past.Append(runs.Running).Append(runs.Waiting).OfType<JobRun>().OrderBy(run => run.DueAt)
            .Select(run => new ListedRun(Wording.Of(run.State), Local(run.DueAt.ToDateTimeOffset()), run)).ToList();
        var next = runs.NextAt?.ToDateTimeOffset();
        for (var i = 0; i < Planned && next is { } at; i++, next = times?.After(at, at))
        {
            list.Add(new("planned", Local(at), new JobRun { Message = runs.Problem }));
        }

        return list;

        DateTimeOffset Local(DateTimeOffset time) => TimeZoneInfo.ConvertTime(time, times?.Zone ?? TimeZoneInfo.Utc);
    }

    private static Timetable? TimesOf(Service service)
    {
        try
        {
            return Schedule.IsOn(service) ? Schedule.Read(service.Spec).Times : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
