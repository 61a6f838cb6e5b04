namespace SwarmNet.Agent.Extensions;

internal abstract partial class AgentExtension
{
    static partial void AddDraining(List<AgentExtension> all) => all.Add(new Draining.DrainingExtension());
}
