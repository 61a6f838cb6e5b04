using SwarmNet.Cli.Extensions.Schedules;

namespace SwarmNet.Cli.Extensions;

internal abstract partial class CliExtension
{
    static partial void AddSchedules(List<CliExtension> all) => all.Add(new ScheduleCommands());
}
