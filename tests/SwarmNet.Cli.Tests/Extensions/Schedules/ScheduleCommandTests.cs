using System.Text.Json.Nodes;

namespace SwarmNet.Cli.Tests.Extensions.Schedules;

[TestFixture]
internal sealed class ScheduleCommandTests
{
    private const string Runs = "GET /swarmnet/services/job/runs";

    [Test]
    public void Runs_are_listed_in_the_time_zone_of_the_schedule()
    {
        using var engine = new CannedEngine().On(Runs, """
            [{"State":"missed","DueAt":"2027-03-25T03:00:00+01:00","Count":2,"Message":"no leader"},
             {"Run":7,"State":"complete","DueAt":"2027-03-27T09:10:11.5+01:00","StartedAt":"2027-03-27T08:10:11Z","EndedAt":"2027-03-27T08:10:41Z","Count":1,"ByHand":true},
             {"State":"planned","DueAt":"2027-03-28T03:00:00+02:00","Count":1}]
            """);
        Assert.That(new Cli().Run(engine, "service", "runs", "--format", "{{.Run}}|{{.Due}}|{{.State}}|{{.Took}}|{{.Message}}", "job").Out, Is.EqualTo("""
            |2027-03-25 03:00:00 +01:00|missed (2 runs)||no leader
            7|2027-03-27 09:10:11 +01:00|complete (by hand)|30 seconds|
            |2027-03-28 03:00:00 +02:00|planned||

            """));
    }

    [TestCase("complete", 0, "run 2: complete\n", "")]
    [TestCase("failed", 1, "", "run 2 of job failed: why\n")]
    public void A_run_by_hand_is_a_forced_update_and_ends_as_the_run_does(string end, int exitCode, string last, string error)
    {
        static string List(string state) => $$"""
            [{"Run":1,"State":"complete","DueAt":"2027-03-25T03:00:00Z","ByHand":true},
             {"Run":2,"State":"{{state}}","DueAt":"2027-03-26T03:00:00Z","ByHand":true,"Message":"why"},{"State":"planned"}]
            """;
        using var engine = Job(""","JobStatus":{}""").On(Runs, List("running")).On(Runs, List(end));
        Assert.That(new Cli().Run(engine, "service", "run", "job"), Is.EqualTo(new Cli.Result(exitCode, "job\nrun 2: running\n" + last, error)));
        Assert.That((int)JsonNode.Parse(engine.Requests.Single(request => request.Method == "POST").Body)!["TaskTemplate"]!["ForceUpdate"]!, Is.EqualTo(4));
    }

    [Test]
    public void What_is_no_job_is_not_run()
    {
        using var engine = Job("");
        Assert.That(new Cli().Run(engine, "service", "run", "job").Error, Does.StartWith("service job is no job"));
        Assert.That(engine.Requests.Select(request => request.Method), Has.None.EqualTo("POST"));
    }

    [Test]
    public void The_flags_are_labels()
    {
        using var engine = Job("");
        new Cli().Run(engine, "service", "update", "-d", "--schedule", "0 3 * * *", "--timezone", "Europe/Berlin", "--schedule-overlap", "queue", "--schedule-keep", "2", "job");
        var labels = JsonNode.Parse(engine.Requests.Single(request => request.Method == "POST").Body)!["Labels"]!.AsObject().Select(label => $"{label.Key}={label.Value}");
        Assert.That(labels, Is.EquivalentTo(new[] { "swarmnet.schedule=0 3 * * *", "swarmnet.timezone=Europe/Berlin", "swarmnet.schedule-overlap=queue", "swarmnet.schedule-keep=2" }));
    }

    private static CannedEngine Job(string status) => new CannedEngine()
        .On("GET /services/job?insertDefaults=false", """{"ID":"s1","Version":{"Index":5},"Spec":{"TaskTemplate":{"ForceUpdate":3,"ContainerSpec":{"Image":"x"}}}""" + status + "}")
        .On("POST /services/s1/update?version=5", "{}");
}
