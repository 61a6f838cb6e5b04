using SwarmNet.Agent.Executor;

namespace SwarmNet.Agent.Extensions;

/// <summary>A node's part of something that Docker's swarm does not have: one folder below this one, which enters itself as its part in the manager does.</summary>
internal abstract partial class AgentExtension
{
    public static IReadOnlyList<AgentExtension> All { get; } = Collect();

    /// <summary>Takes the place of the fixed delay between leaving service discovery and the stop signal; null leaves that as it is.</summary>
    /// <returns>What went wrong, for the task's last status; empty for nothing. It throws only when cancelled.</returns>
    public virtual Task<string>? BeforeSignalAsync(StoppingTask stopping, CancellationToken cancellationToken) => null;

    private static List<AgentExtension> Collect()
    {
        List<AgentExtension> all = [];
        AddDraining(all);
        return all;
    }

    static partial void AddDraining(List<AgentExtension> all);
}
