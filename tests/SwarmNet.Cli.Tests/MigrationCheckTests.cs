using System.Text.Json.Nodes;
using SwarmNet.Cli.Migration;
using SwarmNet.Cli.Objects;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Migration;

namespace SwarmNet.Cli.Tests;

internal sealed class MigrationCheckTests
{
    [Test]
    public void The_flags_of_dockerd_are_settings_too()
    {
        var flags = DockerSettings.OfFlags(
            "dockerd -H fd:// -D --label a=1 --label=b=2 --icc=false --unknown --config-file /etc/d.json --mtu 1400".Split(' '),
                out var file);
        Assert.That(
            flags.ToJsonString(), Is.EqualTo("""{"hosts":["fd://"],"debug":true,"labels":["a=1","b=2"],"icc":false,"mtu":"1400"}"""));
        Assert.That(file, Is.EqualTo("/etc/d.json"));
    }

    [Test]
    public void Each_setting_is_copied_or_named_and_none_of_the_daemons_is_lost()
    {
        var own = Object("""{"labels": ["own=1"], "mtu": 1300}""");
        var docker = Object("""
            {"labels": ["disk=ssd"], "mtu": 1400, "insecure-registries": ["r:5000"], "data-root": "/srv", "bip": "10.9.0.1/24",
             "hosts": ["fd://"], "userns-remap": "default", "storage-driver": "overlay2"}
            """);
        var findings = new Findings();
        var merged = DockerSettings.Merge(own, docker, Refusal, findings);
        Assert.That(merged.ToJsonString(), Is.EqualTo("""{"labels":["own=1","disk=ssd"],"mtu":1300,"insecure-registries":["r:5000"]}"""));
        Assert.That(findings.Warnings.Select(line => line.Split(' ')[2]), Is.EqualTo(["bip", "mtu"]));
        Assert.That(findings.Losses.Select(line => line.Split(' ')[2]), Is.EqualTo(["userns-remap"]));
        Assert.That(DockerSettings.Merge(merged, docker, Refusal, findings).ToJsonString(), Is.EqualTo(merged.ToJsonString()), "repeated");

        static string? Refusal(JsonObject settings) => settings.ContainsKey("userns-remap") ? "not supported" : null;
    }

    [Test]
    public void What_stays_down_or_loses_data_needs_force()
    {
        var findings = new Findings();
        var running = Json.Parse("""
            [{"Name": "/alone"},
             {"Name": "/db.1.t1", "Config": {"Labels": {"com.docker.swarm.task.id": "t1"}},
              "HostConfig": {"LogConfig": {"Type": "awslogs"}, "Mounts": [{"Source": "data"}]},
              "Mounts": [{"Type": "volume", "Name": "data", "Destination": "/data"},
                         {"Type": "volume", "Name": "0a", "Destination": "/x"}]}]
            """);
        ContainerCheck.Tasks(running.ReadAll<ContainerDetails>(), findings);
        Assert.That(findings.Effects, Has.One.Items.And.All.StartsWith("Task db.1 restarts"));
        Assert.That(findings.Losses, Has.Count.EqualTo(2).And.One.Contains("awslogs").And.One.Contains("empty /x"));
        Assert.That((findings.Allow(isForced: false), findings.Allow(isForced: true)), Is.EqualTo((false, true)));
    }

    [Test]
    public void A_volume_that_could_not_keep_its_driver_or_options_is_an_obstacle()
    {
        var findings = new Findings();
        SourceVolume[] volumes =
        [
            new("plain", "local", [], []), new("known", "rclone", [], []), new("plugin", "ceph", [], []),
            new("bound", "local", [], new() { ["type"] = "none", ["o"] = "bind", ["device"] = "/gone" }),
            new("odd", "local", [], new() { ["type"] = "9p", ["device"] = "tag" }),
        ];
        ContainerCheck.Volumes(volumes, new HashSet<string> { "plain" }, new HashSet<string> { "rclone:latest" }, _ => false, findings);
        Assert.That(findings.Obstacles.Select(line => line.Split(' ')[1]), Is.EqualTo(["plugin", "bound", "odd"]));
        Assert.That(findings.Warnings, Has.Count.EqualTo(2).And.One.Contains("plain.replaced-").And.One.Contains("known is not copied"));
        Assert.That(findings.Allow(isForced: true), Is.False);
    }

    [TestCase("--back --dry-run", "do not go with")]
    [TestCase("--check /tmp/file", "do not go with")]
    [TestCase("--back --force", "does not go with")]
    [TestCase("--return-data", "needs --back")]
    public void Flags_that_would_be_ignored_are_refused(string flags, string error) =>
        Assert.That(new Cli("swarm").Run(null, ["migrate", .. flags.Split(' ')]).Error, Does.Contain(error));

    private static JsonObject Object(string json) => JsonNode.Parse(json)!.AsObject();
}
