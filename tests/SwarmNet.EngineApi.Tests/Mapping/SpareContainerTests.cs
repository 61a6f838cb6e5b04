using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Runtime;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Mapping;

internal sealed class SpareContainerTests
{
    private static readonly DateTimeOffset s_now = DateTimeOffset.UnixEpoch.AddDays(1);

    [TestCase("", ContainerState.Created, true)]
    [TestCase("", ContainerState.Exited, true)]
    [TestCase("", ContainerState.Running, false)]
    [TestCase("task", ContainerState.Created, false)]
    [TestCase("task", ContainerState.Exited, true)]
    [TestCase("task", ContainerState.Restarting, false)]
    [TestCase("task", ContainerState.Running, false)]
    public void A_prune_takes_stopped_containers_and_those_of_ended_tasks(string owner, ContainerState state, bool isSpare) =>
        Assert.That(Spare([Container(owner, state)]), Has.Count.EqualTo(isSpare ? 1 : 0));

    [TestCase(59, 600, false)]
    [TestCase(600, 59, false)]
    [TestCase(60, 60, true)]
    public void A_task_has_a_minute_to_report_its_end(int secondsSinceEnd, int uptimeSeconds, bool isSpare)
    {
        var ended = Container("task", ContainerState.Exited) with { FinishedAt = s_now.AddSeconds(-secondsSinceEnd) };

        Assert.That(Spare([ended], uptimeSeconds), Has.Count.EqualTo(isSpare ? 1 : 0));
    }

    [TestCase("data", ContainerState.Running, true)]
    [TestCase("other", ContainerState.Running, false)]
    [TestCase("data", ContainerState.Exited, false)]
    public void An_ended_task_keeps_its_container_unless_a_running_one_has_its_volumes(string volume, ContainerState state, bool isSpare)
    {
        var ended = Container("old", ContainerState.Exited) with { MountPoints = [new("volume", "/data", Volume: "data")] };
        var successor = Container("new", state) with { MountPoints = [new("volume", "/data", Volume: volume)] };

        Assert.That(Spare([ended, successor]), Has.Count.EqualTo(isSpare ? 1 : 0));
    }

    [Test]
    public void A_service_that_does_not_run_on_the_node_keeps_its_containers() =>
        Assert.That(Spare([Container("job", ContainerState.Exited) with { Labels = LabelsOf("backup") }]), Is.Empty);

    /// <summary>A task of the service "web" runs beside the containers.</summary>
    private static List<ContainerRecord> Spare(ContainerRecord[] containers, int uptimeSeconds = 600) =>
        [.. new SpareContainers(s_now.AddSeconds(-uptimeSeconds)).Among([.. containers, Container("web", ContainerState.Running)], s_now)];

    private static Dictionary<string, string> LabelsOf(string service) => new() { ["com.docker.swarm.service.id"] = service };

    private static ContainerRecord Container(string owner, ContainerState state) => new()
    {
        Id = owner,
        Config = new ContainerConfig { Spec = new ContainerSpec(), Owner = owner },
        Labels = LabelsOf("web"),
        State = state,
        FinishedAt = state is ContainerState.Exited or ContainerState.Restarting ? s_now.AddMinutes(-5) : null,
        MountPoints = [new("bind", "/etc/app", "/srv/app")],
    };
}
