using SwarmNet.Agent.Executor.Sidecars;
using SwarmNet.Engine.Containers;

namespace SwarmNet.Agent.Tests.Executor;

internal sealed class JoinRulesTests
{
    [TestCase("CHOWN", "starting", 0, false, false, JoinObstacle.None)]
    [TestCase("CHOWN", "", 60, false, true, JoinObstacle.NoTunnel)]
    [TestCase("NET_ADMIN", "", 9, false, false, JoinObstacle.MayStillTunnel)]
    [TestCase("NET_ADMIN", "", 10, false, false, JoinObstacle.None)]
    [TestCase("NET_ADMIN", "", 1, true, true, JoinObstacle.None)]
    [TestCase("NET_ADMIN", "healthy", 1, false, false, JoinObstacle.None)]
    [TestCase("NET_ADMIN", "healthy", 600, false, true, JoinObstacle.NoTunnel)]
    [TestCase("NET_ADMIN", "starting", 1, true, false, JoinObstacle.NotHealthy)]
    [TestCase("NET_ADMIN", "starting", 10, true, false, JoinObstacle.None)]
    [TestCase("NET_ADMIN", "unhealthy", 600, false, false, JoinObstacle.NotHealthy)]
    public void A_task_waits_until_its_owner_has_set_the_network_up(
        string capability, string health, int age, bool hasTunnel, bool needsTunnel, JoinObstacle expected)
    {
        var owner = new ContainerRecord
        {
            Id = "owner",
            Config = new() { Name = "vpn", Spec = new() { CapabilityAdd = { capability } } },
            State = ContainerState.Running,
            StartedAt = DateTimeOffset.UnixEpoch,
            Health = health,
        };

        Assert.That(JoinRules.Decide(owner, hasTunnel, needsTunnel, DateTimeOffset.UnixEpoch.AddSeconds(age)), Is.EqualTo(expected));
    }
}
