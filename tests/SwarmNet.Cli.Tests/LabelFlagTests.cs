using System.Text.Json.Nodes;

namespace SwarmNet.Cli.Tests;

[TestFixture]
internal sealed class LabelFlagTests
{
    private const string Labels = """{"a":"b","swarmnet.strategy":"random"}""";

    [TestCase("service create -d --no-resolve-image -l a=b --strategy binpack web", "binpack")]
    [TestCase("service update -d --strategy binpack web", "binpack")]
    [TestCase("service update -d --env-add A=1 web", "random")]
    [TestCase("service update -d --strategy= web", null)]
    [TestCase("swarm update --strategy spread", "spread")]
    [TestCase("update --strategy=", null)]
    public void A_flag_is_a_label_and_an_empty_one_removes_it(string line, string? value)
    {
        using var engine = new CannedEngine()
            .On("GET /services/web?insertDefaults=false", $$$"""{"ID":"s1","Version":{"Index":5},"Spec":{"Labels":{{{Labels}}},"TaskTemplate":{"ContainerSpec":{"Image":"x"}},"Name":"web"}}""")
            .On("GET /swarm", $$$"""{"Version":{"Index":7},"Spec":{"Labels":{{{Labels}}} }}""");
        new Cli().Run(engine, line.Split(' '));
        var labels = JsonNode.Parse(engine.Requests.Single(request => request.Method == "POST").Body)!["Labels"]!;
        Assert.That(((string?)labels["a"], (string?)labels["swarmnet.strategy"]), Is.EqualTo(("b", value)));
    }

    [Test]
    public void All_duration_flags_take_fractions_and_days_and_labels_get_a_form_that_earlier_releases_read()
    {
        using var engine = new CannedEngine().On("GET /swarm", """{"Version":{"Index":7},"Spec":{}}""");
        new Cli().Run(engine, "update --cert-grace 1.5d --cert-expiry 90d".Split(' '));
        var spec = JsonNode.Parse(engine.Requests.Single(request => request.Method == "POST").Body)!;
        Assert.That((string?)spec["Labels"]!["swarmnet.cert-grace"], Is.EqualTo("36h"));
        Assert.That((long?)spec["CAConfig"]!["NodeCertExpiry"], Is.EqualTo(90 * 86_400_000_000_000));
    }

    [Test]
    public void An_empty_reach_does_not_remove_the_limit()
    {
        using var engine = new CannedEngine().On("GET /swarm", """{"Version":{"Index":7},"Spec":{"Labels":{"swarmnet.reach":"none"}}}""");
        Assert.That(new Cli().Run(engine, "update", "--reach=").Error, Does.Contain("must be all, read or none"));
    }

    [Test]
    public void An_unknown_node_label_gets_a_warning()
    {
        using var engine = new CannedEngine().On("GET /nodes/n1", """{"ID":"n1","Version":{"Index":7},"Spec":{}}""")
            .On("POST /nodes/n1/update?version=7", "{}");
        var result = new Cli().Run(engine, "node update --label-add swarmnet.admitt=true --label-add zone=a n1".Split(' '));
        Assert.That((result.ExitCode, result.Error.Trim()), Is.EqualTo(
            (0, "the label \"swarmnet.admitt\" is unknown and has no effect: did you mean \"swarmnet.admit\"?")));
    }
}
