using System.Text.Json.Nodes;

namespace SwarmNet.Cli.Tests.Extensions.Draining;

[TestFixture]
internal sealed class DrainFlagTests
{
    [TestCase("service create -d --no-resolve-image --drain-time 9s --pre-stop bye web")]
    [TestCase("service update -d --drain-time 9s --pre-stop bye web")]
    public void The_drain_time_is_a_label_of_the_service_and_the_hook_one_of_its_containers(string line)
    {
        using var engine = new CannedEngine()
            .On("GET /services/web?insertDefaults=false", """{"ID":"s1","Version":{"Index":5},"Spec":{"TaskTemplate":{"ContainerSpec":{"Image":"x"}},"Name":"web"}}""");
        new Cli().Run(engine, line.Split(' '));
        var spec = JsonNode.Parse(engine.Requests.Single(request => request.Method == "POST").Body)!;
        Assert.That(spec["Labels"]!.ToJsonString(), Is.EqualTo("""{"swarmnet.drain-time":"9s"}"""));
        Assert.That(spec["TaskTemplate"]!["ContainerSpec"]!["Labels"]!.ToJsonString(), Is.EqualTo("""{"swarmnet.pre-stop":"bye"}"""));
    }
}
