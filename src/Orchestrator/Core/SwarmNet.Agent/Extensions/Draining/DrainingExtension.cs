using SwarmNet.Agent.Executor;

namespace SwarmNet.Agent.Extensions.Draining;

/// <summary>No request is lost when a task stops.</summary>
internal sealed class DrainingExtension : AgentExtension
{
    public override Task<string> BeforeSignalAsync(StoppingTask stopping, CancellationToken cancellationToken) => new TaskDrain(stopping).RunAsync(cancellationToken);
}
