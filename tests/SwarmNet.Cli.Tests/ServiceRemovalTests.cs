using System.Text.Json.Nodes;

namespace SwarmNet.Cli.Tests;

/// <summary>What the <c>--…-rm</c> flags of <c>service update</c> take: whatever a part of the service can be called.</summary>
[TestFixture]
internal sealed class ServiceRemovalTests
{
    private const string Secrets = "TaskTemplate.ContainerSpec.Secrets";
    private const string Spec = """
        {"ID":"s1","Version":{"Index":5},"Spec":{"Name":"web","Labels":{"tier":"front","a":"1"},
          "TaskTemplate":{
            "ContainerSpec":{"Image":"busybox","Env":["A=1","B=2"],"Hosts":["fd00::1 six","10.0.0.1 four"],
              "Mounts":[{"Type":"volume","Source":"v","Target":"/data"}],"Ulimits":[{"Name":"nofile","Soft":1,"Hard":2}],
              "Healthcheck":{"Test":["CMD-SHELL","true"],"Retries":2},"Privileges":{"CredentialSpec":{"File":"f"}},
              "Configs":[{"ConfigID":"c1x","ConfigName":"site","File":{"Name":"/site"}}],
              "Secrets":[{"SecretID":"k9old","SecretName":"k0","File":{"Name":"/etc/key"}},{"SecretID":"k9x","SecretName":"other","File":{"Name":"other"}}]},
            "Placement":{"Constraints":["node.role == manager"]}},
          "EndpointSpec":{"Ports":[{"Protocol":"tcp","TargetPort":80,"PublishedPort":8080,"PublishMode":"ingress"}]}}}
        """;

    [TestCase("--secret-rm k0", Secrets, "k9x")]
    [TestCase("--secret-rm k9old", Secrets, "k9x")]
    [TestCase("--secret-rm k9o", Secrets, "k9x", Description = "the beginning of one ID")]
    [TestCase("--secret-rm k7", Secrets, "k9old k9x", Description = "nothing of it")]
    [TestCase("--config-rm c1", "TaskTemplate.ContainerSpec.Configs", "")]
    [TestCase("--env-rm A", "TaskTemplate.ContainerSpec.Env", "B=2")]
    [TestCase("--env-rm A=1", "TaskTemplate.ContainerSpec.Env", "B=2")]
    [TestCase("--env-rm A=2", "TaskTemplate.ContainerSpec.Env", "A=1 B=2", Description = "another value was meant")]
    [TestCase("--label-rm tier=front", "Labels", "a")]
    [TestCase("--label-rm tier", "Labels", "a")]
    [TestCase("--constraint-rm node.role==manager", "TaskTemplate.Placement.Constraints", "")]
    [TestCase("--constraint-rm node.role!=manager", "TaskTemplate.Placement.Constraints", "node.role == manager")]
    [TestCase("--publish-rm 80", "EndpointSpec.Ports", "")]
    [TestCase("--publish-rm 8080", "EndpointSpec.Ports", "")]
    [TestCase("--publish-rm 8080:80", "EndpointSpec.Ports", "")]
    [TestCase("--mount-rm /data/", "TaskTemplate.ContainerSpec.Mounts", "")]
    [TestCase("--host-rm six:[fd00::1]", "TaskTemplate.ContainerSpec.Hosts", "10.0.0.1 four")]
    [TestCase("--health-cmd=", "TaskTemplate.ContainerSpec.Healthcheck.Test", "")]
    [TestCase("--credential-spec=", "TaskTemplate.ContainerSpec.Privileges.CredentialSpec", "")]
    [TestCase("--ulimit-rm nofile=1:2", "TaskTemplate.ContainerSpec.Ulimits", "")]
    public void A_part_is_removed_by_whatever_it_is_called(string flag, string part, string left) =>
        Assert.That(Left(Update(flag.Split(' ')), part), Is.EqualTo(left));

    [Test]
    public void A_secret_takes_the_file_of_one_that_is_removed_by_ID()
    {
        var spec = Update("--secret-rm", "k9old", "--secret-add", "source=k1,target=/etc/key");
        Assert.That(Left(spec, Secrets), Is.EqualTo("k9x new"));
    }

    [Test]
    public void The_beginning_of_two_IDs_is_refused()
    {
        using var engine = new CannedEngine().On("GET /services/web?insertDefaults=false", Spec);
        var result = new Cli().Run(engine, "service", "update", "-d", "--secret-rm", "k9", "web");
        Assert.That((result.ExitCode, result.Error), Is.EqualTo((1, "multiple secrets of the service have an ID that begins with k9: give more of it, or the name\n")));
    }

    private static JsonNode Update(params string[] flags)
    {
        using var engine = new CannedEngine()
            .On("GET /services/web?insertDefaults=false", Spec)
            .On("GET /secrets?filters=%7B%22name%22%3A%7B%22k1%22%3Atrue%7D%7D", """[{"ID":"new","Spec":{"Name":"k1"}}]""")
            .On("POST /services/s1/update?registryAuthFrom=spec&version=5", "{}");
        var result = new Cli().Run(engine, ["service", "update", "-d", .. flags, "web"]);
        Assert.That(result.ExitCode, Is.Zero, result.Error);
        return JsonNode.Parse(engine.Requests.Single(request => request.Method == "POST").Body)!;
    }

    private static string Left(JsonNode spec, string part)
    {
        var found = part.Split('.').Aggregate((JsonNode?)spec, (node, name) => node?[name]);
        return string.Join(' ', found switch
        {
            JsonObject map => map.Select(pair => pair.Key),
            JsonArray list => list.Select(item => item is JsonObject ? (string?)item["SecretID"] ?? item.ToJsonString() : (string?)item),
            _ => [],
        });
    }
}
