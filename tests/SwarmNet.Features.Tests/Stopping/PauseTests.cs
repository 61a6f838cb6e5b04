using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.StackBackups;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;

namespace SwarmNet.Features.Tests.Stopping;

[TestFixture]
internal sealed class PauseTests
{
    private const string Label = "swarmnet.stopped";

    private static readonly PauseRequest s_request = new() { Purpose = "backup", Services = ["db", "web"] };

    private readonly PauseSteps _steps = new("shop", "first");
    private SimCluster _cluster = null!;
    private SimService _db = null!;
    private SimService _web = null!;

    private (int Db, int Web) Running => (_cluster.Running(_db.Id).Count(), _cluster.Running(_web.Id).Count());

    [SetUp]
    public void SetUp()
    {
        _cluster = new SimCluster(1);
        _cluster.AddNodes(2);
        (_db, _web) = (Create("db"), Create("web"));
    }

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [Test]
    public void A_client_that_vanishes_after_any_write_leaves_nothing_stopped([Range(1, 6)] int writes, [Values] bool leaderDies)
    {
        Action<StoreTransaction>[] all =
        [
            one => _steps.Begin(one, s_request), one => _steps.Stop(one, "db"), one => _steps.Stop(one, "web"), one => _steps.Renew(one),
            one => _steps.Start(one, _db.Id), one => _steps.Start(one, _web.Id),
        ];
        Array.ForEach(all[..writes], write => _cluster.Commit(write));
        Pass(25);
        if (leaderDies)
        {
            _cluster.Elect();
        }

        Pass(35);
        Assert.That(Running, Is.EqualTo((1, 1)));
        Assert.That(StackPause.Of(_cluster.View, "shop"), Is.Null);
        AssertRefused(one => _steps.Renew(one), ErrorCode.PauseEnded);
    }

    [Test]
    public void A_renewed_pause_outlasts_elections_and_keeps_other_clients_out()
    {
        Pause();
        for (var round = 0; round < 6; round++)
        {
            Pass(25);
            _cluster.Elect();
            Pass(25);
            _cluster.Commit(one => _steps.Renew(one));
        }

        var other = new PauseSteps("shop", "second");
        AssertRefused(one => other.Begin(one, s_request), ErrorCode.PauseTaken);
        _cluster.Commit(one => Assert.That(other.Start(one, _db.Id) || other.End(one), Is.False));
        Assert.That(Running, Is.EqualTo((0, 0)));
        Assert.That(_db.Why.Reasons.Single().Text, Does.StartWith("is paused for a backup"));
        Assert.That(
            new StackContents(new StackState(_cluster.View, "shop")).Services.SelectMany(spec => spec.Annotations.Labels.Keys),
            Has.None.EqualTo(Label));
    }

    [Test]
    public void What_an_operator_has_stopped_stays_stopped([Values] bool isMeanwhile)
    {
        if (isMeanwhile)
        {
            Pause();
            _db.Update(spec => spec.Annotations.Labels.Remove(Label));
            _db.Update(spec => spec.Annotations.Labels[Label] = "true");
            AssertRefused(one => _steps.Renew(one), ErrorCode.PauseEnded);
        }
        else
        {
            _db.Update(spec => spec.Annotations.Labels[Label] = "true");
            Pause();
        }

        Pass(60);
        Assert.That(Running, Is.EqualTo((0, 1)));
    }

    [Test]
    public void A_service_that_was_updated_meanwhile_starts_in_its_new_version([Values(1, 22)] int updates)
    {
        Pause();
        for (var update = 1; update <= updates; update++)
        {
            _db.Update(spec => spec.Task.Container.Image = $"v{update}");
        }

        Pass(35);
        Assert.That(_cluster.Running(_db.Id).Single().Spec.Container.Image, Is.EqualTo($"v{updates}"));
    }

    [Test]
    public void No_service_starts_once_a_restore_has_taken_the_pause_over()
    {
        Pause();
        _cluster.Commit(one => _steps.Take(one));
        Pass(120);
        Assert.That(_db.Stored.IsStopped() && _web.Stored.IsStopped());
    }

    [Test]
    public void An_operators_stop_during_a_pause_lasts_and_leaves_the_pause_intact()
    {
        Pause();
        _cluster.Commit(one => StackHolds.KeepStopped(one, "shop", "db"));
        _cluster.Commit(one => _steps.Renew(one));
        Pass(35);

        Assert.That((Running, StackPause.Of(_cluster.View, "shop") is null), Is.EqualTo(((0, 1), true)));
    }

    [Test]
    public void A_backup_does_not_stop_a_service_that_would_lose_an_anonymous_volume()
    {
        _db.Update(spec =>
        {
            spec.Annotations.Labels["swarmnet.volume-policy"] = "anywhere";
            spec.Task.Container.Mounts.Add(new Protocol.Mount { Type = Protocol.Mount.Types.MountType.Volume, Target = "/a" });
        });

        Assert.That(Pause, Throws.TypeOf<ApiException>().With.Message.StartsWith("db would start again without its anonymous volume /a"));
    }

    private SimService Create(string name)
    {
        var spec = Specs.Replicated(name, 1);
        spec.Annotations.Labels[StoreView.StackLabel] = "shop";
        return new(_cluster, spec);
    }

    private void Pause()
    {
        new SwarmNet.Features.StackBackups.ProjectInventory(new(_cluster.View, "shop")).CheckPause(s_request);
        _cluster.Commit(one => _steps.Begin(one, s_request));
        s_request.Services.ForEach(name => _cluster.Commit(one => _steps.Stop(one, name)));
        Pass(2);
    }

    private void Pass(int seconds) => _cluster.Advance(TimeSpan.FromSeconds(seconds));

    private void AssertRefused(Action<StoreTransaction> write, ErrorCode code) =>
        Assert.That(Assert.Throws<ApiException>(() => _cluster.Commit(write))!.Code, Is.EqualTo(code));
}
