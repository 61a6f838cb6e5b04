using System.Text.Json.Nodes;

namespace SwarmNet.Cli.Tests;

/// <summary>Privileged mode and devices of services, and the swarm's policy: flags become labels.</summary>
[TestFixture]
internal sealed class HostAccessFlagTests
{
    private const string Service = """
        {"ID":"s1","Version":{"Index":5},"Spec":{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"busybox",
          "Labels":{"swarmnet.privileged":"true","swarmnet.devices":"/dev/a,/dev/b:/dev/c"}}}}}
        """;

    [TestCase("create -d --no-resolve-image --privileged --device /dev/b --device /dev/a", "true", "/dev/a,/dev/b")]
    [TestCase("create -d --no-resolve-image --privileged=false", null, null)]
    [TestCase("update -d --env-add A=1", "true", "/dev/a,/dev/b:/dev/c")]
    [TestCase("update -d --privileged=false --device-add /dev/x:/dev/c:r", null, "/dev/a,/dev/x:/dev/c:r")]
    [TestCase("update -d --device-rm /dev/b", "true", "/dev/a")]
    [TestCase("update -d --device-rm /dev/c", "true", "/dev/a")]
    [TestCase("update -d --device-rm /dev/b:/dev/c --device-rm /dev/a", "true", null)]
    public void Flags_of_a_service_are_its_container_labels(string line, string? privileged, string? devices)
    {
        var labels = Sent($"service {line} web")["TaskTemplate"]!["ContainerSpec"]!["Labels"];
        Assert.That(((string?)labels?["swarmnet.privileged"], (string?)labels?["swarmnet.devices"]), Is.EqualTo((privileged, devices)));
    }

    [TestCase("--allow-privileged", "true")]
    [TestCase("--allow-privileged=false", "false")]
    public void The_policy_is_one_more_label_of_the_swarm(string flag, string value) =>
        Assert.That(Sent($"swarm update {flag}")["Labels"]!.ToJsonString(), Is.EqualTo($$"""{"a":"b","swarmnet.allow-privileged":"{{value}}"}"""));

    [TestCase("service create --device /dev/a,/dev/b web", "not an absolute path without commas")]
    [TestCase("service create --container-label swarmnet.devices=x --device /dev/a web", "invalid device \"x\"")]
    [TestCase("swarm init --force-new-cluster --allow-privileged", "change --allow-privileged afterwards")]
    public void What_would_not_be_done_is_refused(string line, string sentence)
    {
        using var engine = new CannedEngine();
        Assert.That(new Cli().Run(engine, line.Split(' ')).Error, Does.Contain(sentence));
    }

    private static JsonNode Sent(string line)
    {
        using var engine = new CannedEngine()
            .On("GET /services/web?insertDefaults=false", Service).On("GET /swarm", """{"Version":{"Index":7},"Spec":{"Labels":{"a":"b"}}}""");
        new Cli().Run(engine, line.Split(' '));
        return JsonNode.Parse(engine.Requests.Single(request => request.Method == "POST").Body)!;
    }
}
