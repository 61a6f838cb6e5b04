using System.Text.Json.Nodes;
using SwarmNet.Engine.Containers;

namespace SwarmNet.DockerEngine.Tests;

public sealed class ContainerAnswerTests
{
    [Test]
    public void What_the_engine_says_of_a_container_of_ours_is_read()
    {
        var container = ContainerAnswer.TryRead(Answer("swarmnet", "task1", null))!;
        Assert.Multiple(() =>
        {
            Assert.That((container.Id, container.Name, container.Config.Owner, container.Hostname), Is.EqualTo(("c1", "web.1", "task1", "h1")));
            Assert.That((container.State, container.Pid, container.Health, container.FinishedAt), Is.EqualTo((ContainerState.Running, 77, "starting", (DateTimeOffset?)null)));
            Assert.That(container.Config.Spec.Hosts, Is.EqualTo(new[] { "fd00::1 db" }));
        });
    }

    // Labels come from images, too; these would have folders of the host removed.
    [TestCase("runc", "task1", null)]
    [TestCase("swarmnet", "../../etc", null)]
    [TestCase("swarmnet", "", "../../../etc")]
    [TestCase("swarmnet", "", null)]
    public void Who_only_looks_like_ours_is_not(string runtime, string owner, string? files) => Assert.That(ContainerAnswer.TryRead(Answer(runtime, owner, files)), Is.Null);

    [Test]
    public void An_image_chooses_neither_a_tasks_folder_nor_a_pause_container()
    {
        var answer = Answer("swarmnet", "task1", "task2");
        answer["Config"]!["Labels"]!["swarmnet.pause"] = """{"Name": "victim"}""";
        var container = ContainerAnswer.TryRead(answer)!;
        Assert.That((ContainerRequest.FilesOf(container), PauseRequest.KeptIn(container.Labels)), Is.EqualTo(("task1", (JsonNode?)null)));
    }

    [TestCase("default", true)]
    [TestCase("host", false)]
    public void One_that_is_made_without_the_runtime_is_known_again_with_its_names(string network, bool hasPause)
    {
        var config = new ContainerConfig { Owner = "task1", Spec = new() { Hostname = "h1", Hosts = { "10.1.1.1 db" } }, Host = new HostOptions { NetworkMode = network } };
        var request = ContainerRequest.ToJson(ContainerRequest.Of(config, "busybox", "/run/x"));
        PauseRequest.Share(request);
        var container = ContainerAnswer.TryRead(new JsonObject { ["State"] = new JsonObject(), ["HostConfig"] = request["HostConfig"]!.DeepClone(), ["Config"] = request })!;
        Assert.That(request["HostConfig"]!["Runtime"], Is.Null);
        Assert.That((container.Hostname, container.Config.Spec.Hosts.Single(), PauseRequest.KeptIn(container.Labels) is not null), Is.EqualTo(("h1", "10.1.1.1 db", hasPause)));
    }

    internal static JsonObject Answer(string runtime, string owner, string? files)
    {
        var labels = new JsonObject { ["swarmnet.owner"] = owner };
        if (files is not null)
        {
            labels["swarmnet.files"] = files;
        }

        return new JsonObject
        {
            ["Id"] = "c1",
            ["Name"] = "/web.1",
            ["Created"] = "2026-01-02T03:04:05.5Z",
            ["State"] = new JsonObject
            {
                ["Running"] = true,
                ["Pid"] = 77,
                ["StartedAt"] = "2026-01-02T03:04:06Z",
                ["FinishedAt"] = "0001-01-01T00:00:00Z",
                ["Health"] = new JsonObject { ["Status"] = "starting" },
            },
            ["Config"] = new JsonObject { ["Hostname"] = "h1", ["Labels"] = labels },
            ["HostConfig"] = new JsonObject { ["Runtime"] = runtime, ["ExtraHosts"] = new JsonArray("db:fd00::1") },
        };
    }
}
