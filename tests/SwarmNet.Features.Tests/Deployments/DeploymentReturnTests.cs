using SwarmNet.Protocol;
using FailureAction = SwarmNet.Protocol.UpdateConfig.Types.FailureAction;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Tests.Deployments;

/// <summary>The web service rolls back when it fails. The worker and the database would only pause.</summary>
[TestFixture(true)]
[TestFixture(false)]
internal sealed class DeploymentReturnTests(bool usesJob)
{
    private SimStack _stack = null!;

    [TearDown]
    public async Task StopAsync() => await _stack.DisposeAsync();

    [Test]
    public async Task The_others_return_after_their_dependants_under_any_leader_and_no_job_runs_again([Values] bool hasFailovers)
    {
        await StartAsync(_ => { });
        await _stack.DeployAsync("v2-bad-web", seconds: 0);
        for (var second = 0; second < 60; second++)
        {
            _stack.Pass(1);
            if (_stack.Find("db")!.UpdateStatus is { IsReturn: true })
            {
                Assert.That(_stack.Serving("web", "worker"), Is.EqualTo(["v1"]), "the database has returned before its dependants");
            }

            if (hasFailovers)
            {
                _stack.Swarm.Elect();
            }
        }

        Assert.That(_stack.Serving("db", "web", "worker"), Is.EqualTo(["v1"]));
        Assert.That((_stack.State.Latest!.Outcome, _stack.State.Latest.IsReturning), Is.EqualTo((Outcome.Failed, false)));
        Assert.That(_stack.Latest!.Message, Does.StartWith("web: update rolled back"));
        Assert.That((_stack.Trouble, _stack.Runs.Count), Is.EqualTo(((object?)null, 2)));
    }

    [Test]
    public async Task A_service_that_starts_first_also_does_so_when_it_returns()
    {
        await StartAsync(spec => spec.Update.Order = UpdateConfig.Types.UpdateOrder.StartFirst);
        _stack.Swarm.AfterStep = () => Assert.That(_stack.Swarm.Running(_stack.Find("db")!.Id), Is.Not.Empty);
        await _stack.DeployAsync("v2-bad-web", seconds: 60);
        Assert.That(_stack.Serving("db"), Is.EqualTo(["v1"]));
    }

    [Test]
    public async Task A_new_image_that_has_run_on_a_volume_stays_with_its_dependencies()
    {
        await StartAsync(spec =>
        {
            if (spec.Annotations.Name == "worker")
            {
                spec.Annotations.Labels[ServiceDependency.Label] = "db:started";
                spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Volume, Source = "data", Target = "/data" });
            }
        });
        await _stack.DeployAsync("v2-bad-web", seconds: 60);
        Assert.That(_stack.Serving("db", "worker"), Is.EqualTo(["v2-bad-web"]));
        Assert.That(_stack.Trouble!.Text, Is.EqualTo("deployment 2 has left it on different releases: "
            + "db runs deployment 2, because worker depends on it; web runs deployment 1; "
            + "worker runs deployment 2, because its new image has run on a writable volume, and may have converted the data"));

        await _stack.DeployAsync("v2-bad-web", seconds: 60);
        Assert.That(_stack.Trouble!.Text, Does.Contain("web runs deployment 1; worker runs deployment 3"));
    }

    [Test]
    public async Task A_return_lifts_no_protection()
    {
        await StartAsync(spec =>
        {
            if (spec is { Annotations.Name: "db", Task.Container.Image: not "v1" })
            {
                spec.Annotations.Labels["swarmnet.egress-to"] = "none";
            }
        });
        await _stack.DeployAsync("v2-bad-web", seconds: 60);
        Assert.That(_stack.Trouble!.Text, Does.Contain("db runs deployment 2, because otherwise the protection swarmnet.egress-to"));
    }

    [Test]
    public async Task A_paused_update_returns_nothing_and_is_named()
    {
        await StartAsync(_ => { });
        await _stack.DeployAsync("v2-bad-worker", seconds: 60);
        Assert.That(_stack.Serving("db", "web"), Is.EqualTo(["v2-bad-worker"]));
        Assert.That(_stack.Trouble!.Text, Does.Contain("web runs deployment 2; worker"));
    }

    private async Task StartAsync(Action<ServiceSpec> shape)
    {
        _stack = new SimStack(1, usesJob) { HasDatabase = true };
        _stack.Shape = spec =>
        {
            spec.Update.FailureAction = spec.Annotations.Name == "web" ? FailureAction.Rollback : FailureAction.Pause;
            shape(spec);
        };
        await _stack.DeployAsync("v1");
    }
}
