using System.Net;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

[CancelAfter(30_000)]
public sealed class ManagerWatchTests
{
    [TestCase("192.0.2.1", false, 1, true)]
    [TestCase("192.0.2.1", true, 1, false)]
    [TestCase("192.0.2.2", false, 0, false)]
    [TestCase("192.0.2.1 192.0.2.2", false, 0, false)]
    public async Task A_manager_is_left_when_it_is_suspected_and_silent_and_another_is_not(
        string lost, bool answers, int questions, bool isLeft, CancellationToken cancellationToken)
    {
        var (time, managers, own, asked) = (new ManualTime(), new RemoteManagers(), new Peer { Addr = "192.0.2.1:2377" }, 0);
        managers.Observe(own, RemoteManagers.Observation);
        managers.Observe(new Peer { Addr = "192.0.2.2:2377" }, RemoteManagers.Observation);
        var options = new AgentSessionOptions
        {
            StateDirectory = "",
            Security = null!,
            Host = new TestHost(),
            Time = time,
            LostHosts = () => [.. lost.Split(' ').Select(IPAddress.Parse)],
        };

        var watch = new ManagerWatch(options, managers)
            .UntilLostAsync(own, _ => Task.FromResult(++asked > 0 && answers), cancellationToken);
        var end = time.GetUtcNow().AddSeconds(5);
        await time.AdvanceUntilAsync(
            () => time.GetUtcNow() >= end && asked >= questions && (watch.IsCompleted || !isLeft),
            TimeSpan.FromHours(1),
            cancellationToken);

        Assert.That((asked, watch.IsCompletedSuccessfully), Is.EqualTo((questions, isLeft)));
    }
}
