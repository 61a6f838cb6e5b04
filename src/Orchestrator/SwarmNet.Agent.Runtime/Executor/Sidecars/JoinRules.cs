using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Executor.Sidecars;

/// <summary>What keeps a task from starting in its owner's network.</summary>
internal enum JoinObstacle
{
    None,
    NoOwner,
    NotHealthy,
    MayStillTunnel,
    NoTunnel,
}

/// <summary>Decides when an owner has set its network up, so that no packet of a joining task goes past its tunnel. Pure.</summary>
internal static class JoinRules
{
    /// <summary>How long an owner that could make a tunnel gets for that, if nothing tells whether it will.</summary>
    public static readonly TimeSpan SetupTime = TimeSpan.FromSeconds(10);

    public static JoinObstacle Decide(ContainerRecord? owner, bool hasTunnel, bool needsTunnel, DateTimeOffset now)
    {
        if (owner is not { IsRunning: true })
        {
            return JoinObstacle.NoOwner;
        }

        if (needsTunnel && !hasTunnel)
        {
            return JoinObstacle.NoTunnel;
        }

        if (owner.Health == "healthy" || !NetworkSharing.MayChangeNetwork(owner.Config.Spec))
        {
            return JoinObstacle.None;
        }

        var isSetUp = now - owner.StartedAt >= SetupTime;
        if (owner.Health.Length == 0)
        {
            return hasTunnel || isSetUp ? JoinObstacle.None : JoinObstacle.MayStillTunnel;
        }

        // The owner's check may ask the very task that waits.
        return hasTunnel && isSetUp ? JoinObstacle.None : JoinObstacle.NotHealthy;
    }
}
