using SwarmNet.Cli.Commands.StackBackups;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Objects;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Tests.Projects;

public sealed class RestoreWaitTests
{
    [TestCase("seed:completed:optional", "", true)]
    [TestCase("seed:completed:optional", "seed:started", false)]
    [TestCase("", "", false)]
    public void A_failure_is_a_warning_only_if_every_dependant_can_do_without_the_service(string ofWeb, string ofWorker, bool isExcused)
    {
        var wait = new RestoreWait([ServiceWith(ofWeb), ServiceWith(ofWorker)]);

        var verdict = wait.Judge(new(Standing.Failed, "failed for good") { Name = "seed" }, ServiceWith(""), [], isChanged: true);

        Assert.That(verdict.Standing, Is.EqualTo(isExcused ? Standing.Done : Standing.Failed));
        Assert.That((verdict.IsWarning, wait.ExcusesFailure), Is.EqualTo((isExcused, isExcused)));
    }

    private static EngineService ServiceWith(string dependencies) =>
        Json.Parse($$"""{"Spec": {"Labels": {"swarmnet.depends-on": "{{dependencies}}"} } }""").Read<EngineService>();
}
