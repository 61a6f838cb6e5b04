using System.Diagnostics.Metrics;
using System.Text.Json;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Live;
using SwarmNet.Features.Metrics;
using SwarmNet.Features.Tests.Volumes.Simulation;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes;

public sealed class LossReportTests
{
    [Test]
    public async Task The_dashboard_and_the_alerts_metric_show_a_loss_until_it_is_dismissed()
    {
        await using var swarm = new SimSwarm(1);
        var spec = SimSwarm.Service("db", null, "data");
        spec.Annotations.Labels["swarmnet.volume-copy-every"] = "5s";
        swarm.Standbys.IsUnreliable = false;
        swarm.Cluster.AddService(spec);
        Pass(seconds: 17);
        var lost = swarm.Hosts.Single(host => host.Disk.IsMounted("data"));
        swarm.PowerOff(lost);
        Assert.That(swarm.Standbys.FailOver("data"), Is.Null);
        lost.Start();
        Pass(seconds: 20);

        var since = $"{VolumeLosses.All(swarm.View).Single().Since.ToDateTimeOffset():u}";
        Assert.That(TroubleInDashboard(swarm), Does.StartWith($"lost what was written from {since} to ").And.EndWith($" on {lost.Name}"));
        Assert.That(TroubleInDashboard(swarm), Does.Contain("later writes if the host was only cut off"));
        Assert.That(LossMetrics(swarm), Is.EqualTo([$"True volume=data kept_on={lost.Name} since={since}"]));

        swarm.Try(transaction => VolumeLosses.Dismiss(transaction, "data"));
        Assert.That((TroubleInDashboard(swarm), LossMetrics(swarm).Count), Is.EqualTo(("", 0)));

        void Pass(int seconds) => Enumerable.Range(0, seconds * 10).ToList().ForEach(_ => swarm.Tick());
    }

    private static string? TroubleInDashboard(SimSwarm swarm)
    {
        var service = swarm.View.Services.FindByName("db")!;
        return LiveRows.Of(service, swarm.View, new Explainer(swarm.View, swarm.Cluster.Now).Of(service)).Trouble;
    }

    /// <summary>Whether each value would fire the alert, and its tags.</summary>
    private static List<string> LossMetrics(SimSwarm swarm)
    {
        List<string> measured = [];
        using var metrics = new AlertMetrics(() => swarm.View, () => null, Path.GetTempPath(), TimeProvider.System);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "swarmnet.volume.lost")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, value, tags, _) =>
            measured.Add($"{value > 0} {string.Join(' ', tags.ToArray().Select(tag => $"{tag.Key}={tag.Value}"))}"));
        listener.Start();
        listener.RecordObservableInstruments();
        return measured;
    }
}
