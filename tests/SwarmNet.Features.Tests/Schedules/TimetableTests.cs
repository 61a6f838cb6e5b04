using System.Globalization;
using SwarmNet.Features.Schedules;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Schedules;

[TestFixture]
internal sealed class TimetableTests
{
    // Times are UTC. In Berlin 02:00 to 03:00 is left out on 2027-03-28 and comes twice on 2027-10-31.
    [TestCase("0 3 * * *", "01-01 03:00:00", "01-02 03:00:00,01-03 03:00:00")]
    [TestCase("*/20 * * * * *", "01-01 00:00:00", "01-01 00:00:20,01-01 00:00:40")]
    [TestCase("0 30 1 ? * MON", "01-01 00:00:00", "01-04 01:30:00,01-11 01:30:00")]
    [TestCase("0 0 5 * MON", "01-01 00:00:00", "01-04 00:00:00,01-05 00:00:00,01-11 00:00:00", Description = "either day, as in a crontab")]
    [TestCase("@hourly", "01-01 00:10:00", "01-01 01:00:00,01-01 02:00:00")]
    [TestCase("@weekly", "01-01 00:10:00", "01-03 00:00:00")]
    [TestCase("@every 1h30m", "01-01 00:10:00", "01-01 01:40:00,01-01 03:10:00")]
    [TestCase("TZ=Asia/Tokyo @daily", "01-01 00:00:00", "01-01 15:00:00")]
    [TestCase("CRON_TZ=Europe/Berlin 30 2 * * *", "03-27 00:00:00", "03-27 01:30:00,03-28 01:00:00,03-29 00:30:00")]
    [TestCase("CRON_TZ=Europe/Berlin 30 2 * * *", "10-30 00:00:00", "10-30 00:30:00,10-31 00:30:00,11-01 01:30:00")]
    [TestCase("CRON_TZ=Europe/Berlin 30 * * * *", "10-31 00:00:00", "10-31 00:30:00,10-31 01:30:00,10-31 02:30:00")]
    public void The_next_times_are(string rule, string from, string expected)
    {
        var times = Timetable.Read(new Dictionary<string, string> { ["l"] = rule }, "l");
        var origin = DateTimeOffset.Parse($"2027-{from}Z", CultureInfo.InvariantCulture);
        var time = origin;
        var found = expected.Split(',').Select(_ => (time = times.After(time, origin)!.Value).ToString("MM-dd HH:mm:ss", CultureInfo.InvariantCulture));
        Assert.That(string.Join(',', found), Is.EqualTo(expected));
    }

    [TestCase("swarmnet.schedule=0 3 * *", "five fields")]
    [TestCase("swarmnet.schedule=", "five fields")]
    [TestCase("swarmnet.schedule=0 25 * * *", "Hours")]
    [TestCase("swarmnet.schedule=H 3 * * *", "five fields")]
    [TestCase("swarmnet.schedule=@reboot", "five fields")]
    [TestCase("swarmnet.schedule=0 0 30 2 *", "a day that exists")]
    [TestCase("swarmnet.schedule=@every 999ms", "a second or more")]
    [TestCase("swarmnet.schedule=@every 367d", "at most 366d")]
    [TestCase("swarmnet.schedule=@daily;swarmnet.timezone=Europe/Atlantis", "install tzdata")]
    [TestCase("swarmnet.schedule=@daily;swarmnet.timezone=Europe", "install tzdata")]
    [TestCase("swarmnet.schedule=@daily;swarmnet.timezone=Europe/berlin", "install tzdata")]
    [TestCase("swarmnet.schedule=@daily;swarmnet.timezone=../../../etc/localtime", "install tzdata")]
    [TestCase("swarmnet.schedule=TZ=UTC @daily;swarmnet.timezone=UTC", "both name a time zone")]
    [TestCase("swarmnet.schedule=@daily;swarmnet.schedule-overlap=allow", "skip, replace or queue")]
    [TestCase("swarmnet.schedule=@daily;swarmnet.schedule-keep=0", "from 1 to 50")]
    [TestCase("swarmnet.schedule=@daily;swarmnet.schedule-keep=51", "from 1 to 50")]
    [TestCase("swarmnet.timezone=UTC", "is for a service with a schedule")]
    [TestCase("swarmnet.schedule=@daily;swarm.cronjob.schedule=@daily", "both give a schedule")]
    [TestCase("swarm.cronjob.enable=yes;swarm.cronjob.schedule=@daily", "true or false")]
    [TestCase("swarm.cronjob.enable=true;swarm.cronjob.schedule=@daily;swarm.cronjob.replicas=0", "from 1 to 10000")]
    public void Nonsense_is_refused(string labels, string words)
    {
        var spec = Specs.Job("job", 1, 1);
        spec.Annotations.Labels.Add(labels.Split(';').Select(label => label.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]));
        AssertRefused(spec, words);
    }

    [Test]
    public void Only_a_job_has_a_schedule_and_a_short_one()
    {
        var (web, job) = (Specs.Replicated("web", 1), Specs.Job("job", 1, 1));
        web.Annotations.Labels[Schedule.Label] = "@daily";
        AssertRefused(web, "replicated-job or global-job");
        job.Annotations.Labels[Schedule.Label] = "@daily".PadRight(200);
        Validation.Check(job);
        job.Annotations.Labels[Schedule.Label] += " ";
        AssertRefused(job, "at most 200");
    }

    private static void AssertRefused(ServiceSpec spec, string words) =>
        Assert.That(() => Validation.Check(spec), Throws.InstanceOf<ControlException>().With.Message.Contains(words));
}
