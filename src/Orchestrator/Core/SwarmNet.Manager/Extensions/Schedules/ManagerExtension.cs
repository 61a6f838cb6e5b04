using SwarmNet.Manager.Extensions.Schedules;

namespace SwarmNet.Manager.Extensions;

internal abstract partial class ManagerExtension
{
    static partial void AddSchedules(List<ManagerExtension> all) => all.Add(new SchedulesExtension());
}
