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
}
