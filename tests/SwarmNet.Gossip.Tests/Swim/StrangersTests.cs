using System.Net;
using Microsoft.Extensions.Logging;
using SwarmNet.Gossip.Swim;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tests;

public class StrangersTests
{
    [Test]
    public void Forged_sources_delay_warnings_about_packets_by_a_minute_and_no_others()
    {
        Lines log = new();
        Strangers strangers = new(log);
        for (uint host = 1; host <= 5000; host++)
        {
            strangers.ReportPacket(new(host, 1), WireStatus.WrongKey, TimeSpan.Zero);
        }

        Assert.That(log.All, Has.Count.EqualTo(WarningBudget.PerMinute + 1));
        Assert.That(log.All[^1], Does.Contain("the rest is not logged"));

        strangers.Report(MemberAddress.From(IPEndPoint.Parse("192.0.2.1:1")), WireStatus.WrongKey, TimeSpan.Zero);
        Assert.That(log.All[^1], Does.Contain("192.0.2.1"), "a stream's source is not forged");

        strangers.ReportPacket(MemberAddress.From(IPEndPoint.Parse("192.0.2.2:1")), WireStatus.WrongKey, TimeSpan.FromMinutes(1));
        Assert.That(log.All[^1], Does.Contain("192.0.2.2"));
    }

    private sealed class Lines : ILogger
    {
        public List<string> All { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            All.Add(formatter(state, exception));
    }
}
