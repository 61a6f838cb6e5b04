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
        var file = Exited(new RestartPolicy("on-failure", most)) with { Restarts = restarts, ExitCode = exitCode };
        var isRepeated = exitCode != 0 && (most, restarts) != (2, 2);
        Assert.That((RestartDecision.AtStart(file), RestartDecision.After(file) is not null), Is.EqualTo((isRepeated, isRepeated)));
    }

    [Test]
    public void The_delay_doubles_up_to_a_minute_and_begins_anew_after_a_run_of_ten_seconds()
    {
        var file = Exited(new RestartPolicy("always"));
        List<double> delays = [];
        foreach (var seconds in Enumerable.Repeat(1, 12).Concat([10, 9, 0]))
        {
            var delay = RestartDecision.After(file with { FinishedAt = file.StartedAt + TimeSpan.FromSeconds(seconds) });
            file = file with { Restarts = file.Restarts + 1, RestartDelay = delay };
            delays.Add(delay!.Value.TotalMilliseconds);
        }

        Assert.That(delays, Is.EqualTo([100, 200, 400, 800, 1600, 3200, 6400, 12800, 25600, 51200, 60000, 60000, 100, 200, 400]));
    }

    [Test]
    public void A_failed_start_is_repeated_only_if_the_policy_made_it()
    {
        var failed = Exited(new RestartPolicy("always")) with { Error = "the volume's server does not answer" };
        Assert.That(RestartDecision.After(failed), Is.Null);
        Assert.That(RestartDecision.After(failed with { RestartDelay = TimeSpan.Zero }), Is.Not.Null);
    }

    private static ContainerFile Exited(RestartPolicy policy) => new()
    {
        Id = "job",
        ImageId = "",
        Cgroup = "",
        Created = DateTimeOffset.UnixEpoch,
        StartedAt = DateTimeOffset.UnixEpoch,
        Config = new() { Spec = new ContainerSpec(), Host = new() { RestartPolicy = policy } },
    };
}
