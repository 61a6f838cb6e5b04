using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.Features.Schedules;

/// <summary>Answers <see cref="ScheduleCalls"/>.</summary>
internal static class ScheduleRoutes
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        [ScheduleCalls.Runs.Map((_, service) => RunsOf(ObjectLookup.Service(api.Cluster().View, service)))];

    private static List<ScheduledRun> RunsOf(Service service) => service.Runs is null
        ? throw new ApiException(409, $"service {service.Spec.Annotations.Name} has no schedule")
        : [.. ListedRun.Of(service).Select(listed => Describe(listed, listed.Run))];

    private static ScheduledRun Describe(ListedRun listed, JobRun run) => new()
    {
        Run = run.Iteration,
        State = listed.State,
        DueAt = listed.DueAt,
        StartedAt = run.StartedAt?.ToTime(),
        EndedAt = run.EndedAt?.ToTime(),
        Count = run.More + 1,
        ByHand = run.ByHand,
        Message = run.Message,
    };
}
