using SwarmNet.EngineApi.Extensions.Schedules;

namespace SwarmNet.EngineApi.Extensions;

internal abstract partial class ApiExtension
{
    static partial void AddSchedules(List<ApiExtension> all) => all.Add(new ScheduleRoutes());
}
