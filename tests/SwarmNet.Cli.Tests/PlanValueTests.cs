using System.Text.Json.Nodes;
using SwarmNet.Cli.Commands;

namespace SwarmNet.Cli.Tests;

/// <summary>What may be a password stays out of plans, and out of the arguments of other programs.</summary>
[TestFixture]
internal sealed class PlanValueTests
{
    private const string Marker = "m4rk3r";

    [TestCase("ContainerSpec.Env[A]", Marker)]
    [TestCase("ContainerSpec.Args", $"[\"{Marker}\"]")]
    [TestCase("ContainerSpec.Command", $"[\"{Marker}\"]")]
    [TestCase("ContainerSpec.Healthcheck.Test", $"[\"CMD\",\"{Marker}\"]")]
    [TestCase("ContainerSpec.Labels[swarmnet.pre-stop]", Marker)]
    [TestCase("ContainerSpec.Labels[proxy.basicauth.users]", Marker)]
    [TestCase("ContainerSpec.Labels[backup]", $"s3://me:{Marker}@host")]
    [TestCase("ContainerSpec.Mounts[/d].VolumeOptions.DriverConfig.Options[o]", Marker)]
    [TestCase("ContainerSpec.Mounts[/d]", "{\"VolumeOptions\":{\"DriverConfig\":{\"Options\":{\"o\":\"" + Marker + "\"}}}}")]
    [TestCase("ContainerSpec.Labels[dsn]", $"host=db password={Marker}")]
    [TestCase("ContainerSpec.Labels[db]", $"root:{Marker}@tcp(db)/shop")]
    [TestCase("ContainerSpec.Labels[backup.command]", $"mysqldump -p{Marker}")]
    [TestCase("ContainerSpec.Labels[hook]", $"https://chat.example/hooks/{Marker}")]
    [TestCase("ContainerSpec.Mounts[/d]", "{\"VolumeOptions\":{\"Labels\":{\"swarmnet.a\":\"b\",\"note\":\"" + Marker + "\"}}}")]
    [TestCase("LogDriver.Options[splunk-url]", Marker)]
    public void A_plan_shows_a_value_only_for_a_flag(string field, string value)
    {
        var change = new JsonObject { ["Field"] = $"TaskTemplate.{field}", ["From"] = value, ["To"] = value + "2" };
        using var engine = new CannedEngine().On("GET /services", "[]").On("GET /networks", "[]")
            .On("POST /swarm/plan", $$"""{"Steps":[{"Kind":"service","Name":"shop_a","Action":"update","Changes":[{{change}}]}]}""");
        Assert.That(Plan(), Does.Contain(field.Split('.', 2)[1]).And.Contain("(hidden) -> (hidden)").And.Not.Contain(Marker));
        Assert.That(Plan("--format", "json"), Does.Contain("(hidden)").And.Not.Contain(Marker));
        Assert.That(Plan("--show-values"), Does.Contain(Marker));

        string Plan(params string[] flags) => new Cli("swarm") { Input = "services: {a: {image: 'app:1'}}"u8.ToArray() }
            .Run(engine, ["stack", "plan", "--resolve-image", "never", "-c", "-", .. flags, "shop"]).Out;
    }

    [Test]
    public void Buildx_gets_values_through_its_environment()
    {
        var (flags, variables) = BuildxArguments.Of([$"https_proxy=http://me:{Marker}@proxy", "PATH=/opt", "EMPTY="]);
        Assert.That(flags, Is.EqualTo(["--build-arg=https_proxy", "--build-arg=PATH=/opt", "--build-arg=EMPTY="]));
        Assert.That(variables.Single().Value, Does.Contain(Marker));
    }
}
