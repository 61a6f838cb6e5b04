using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

/// <summary>A service, with the members that SwarmNet adds.</summary>
internal sealed class EngineService : SwarmService
{
    /// <summary>The counts are 0 unless the request had <c>status=true</c>.</summary>
    public new Counts ServiceStatus { get; set; } = new(0, 0, 0, "");

    /// <summary>Names of the service that lead to another project's service.</summary>
    public IList<string> YieldedNames { get; set; } = [];

    internal sealed record Counts(long RunningTasks, long DesiredTasks, long CompletedTasks, string Standby, string Outcome = "");
}
