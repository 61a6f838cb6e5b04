using SwarmNet.Features.Schedules;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using State = SwarmNet.Protocol.JobRun.Types.State;

namespace SwarmNet.EngineApi.Tests.Server;

[TestFixture]
internal sealed class RunEventTests
{
    [Test]
    public void An_event_tells_what_is_new_of_the_runs()
    {
        var before = new Service
        {
            Id = "s",
            Spec = new ServiceSpec { Annotations = new Annotations { Name = "job" } },
            Runs = new JobRuns { Past = { new JobRun { State = State.Complete, Iteration = 6 } } },
        };
        var after = before.Clone();
        after.Runs.Past.Add(new JobRun { State = State.Missed, More = 2, Message = "no leader" });
        after.Runs.Running = new JobRun { State = State.Running, Iteration = 7 };

        var events = new ChangeEvents(new StoreEvent(StoreEventKind.Updated, before, after), StoreView.Empty, DateTimeOffset.UnixEpoch);
        RunEvents.Edit(events);
        var told = events.Main!;
        Assert.That(told.Attributes.Select(pair => $"{pair.Key}={pair.Value}"), Is.EquivalentTo(new[] { "name=job", "run.missed=3", "run.running=7", "reason=no leader" }));
    }
}
