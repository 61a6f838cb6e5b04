using SwarmNet.Engine.Containers;

namespace SwarmNet.Daemon.Tests;

internal sealed class ContainerProblemTests
{
    [Test]
    public void A_paused_task_is_a_problem_of_its_service_and_a_paused_standalone_container_is_none()
    {
        var problem = ContainerProblems.ProblemsOf(
        [
            Container("web.1", ContainerState.Paused, "web"), Container("web.2", ContainerState.Running, "web"),
            Container("box", ContainerState.Paused, service: null),
        ]).Single();

        Assert.That((problem.Subject, problem.ServiceIds.Single(), problem.IsWarning), Is.EqualTo(("task web.1", "web", false)));
    }

    private static ContainerRecord Container(string name, ContainerState state, string? service) => new()
    {
        Id = name,
        Config = new() { Name = name, Spec = new() },
        State = state,
        Labels = service is null ? [] : new Dictionary<string, string> { ["com.docker.swarm.service.id"] = service },
    };
}
