using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;
using RestartPolicy = SwarmNet.Engine.Containers.RestartPolicy;

namespace SwarmNet.Engine.Tests.Containers;

public sealed class RestartDecisionTests
{
    [Test]
    public void A_job_is_repeated_at_the_engines_start_only_if_its_exit_would_repeat_it(
        [Values(0, 2)] int most, [Values(0, 1, 2)] int restarts, [Values(0, 1)] int exitCode)
    {
        var file = new ContainerFile
        {
            Id = "job",
            ImageId = "",
            Cgroup = "",
            Created = DateTimeOffset.UnixEpoch,
            StartedAt = DateTimeOffset.UnixEpoch,
            Config = new() { Spec = new ContainerSpec(), Host = new() { RestartPolicy = new RestartPolicy("on-failure", most) } },
            Restarts = restarts,
            ExitCode = exitCode,
        };
        var isRepeated = exitCode != 0 && (most, restarts) != (2, 2);
        Assert.That((RestartDecision.AtStart(file), RestartDecision.After(file) is not null), Is.EqualTo((isRepeated, isRepeated)));
    }
}
