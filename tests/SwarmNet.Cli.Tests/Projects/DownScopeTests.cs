using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Projects.Verbs;
using SwarmNet.Cli.Objects;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Tests.Projects;

public sealed class DownScopeTests
{
    private const string Files = """
        services:
          db: {image: postgres, volumes: ["rows:/rows", "lent:/lent", "nas:/nas", "./state:/state"]}
          web: {build: ., depends_on: [db], volumes: ["pages:/pages"]}
          tool: {image: tool, profiles: [tools], volumes: ["notes:/notes"]}
        volumes: {rows: , notes: , pages: {name: site}, lent: {external: true}, nas: {driver_opts: {type: nfs, device: ":/a"}}}
        """;

    private static readonly List<ProjectService> s_deployed =
    [
        Service("db", "db"), Service("web", "web", $"\"{StackLabels.DependsOn}\":\"shop_db:started\""), Service("tool", "tool"),
        Service("old", "old"), Service("db", "running", "\"swarmnet.one-off-of\":\"shop_db\""),
        Service("db", "ended", "\"swarmnet.one-off-of\":\"shop_db\"", "complete"),
    ];

    [TestCase("", true, false, ExpectedResult = "db web ended")]
    [TestCase("", true, true, ExpectedResult = "db web old running ended")]
    [TestCase("db", true, false, ExpectedResult = "db ended")]
    [TestCase("web", true, true, ExpectedResult = "web old ended")]
    [TestCase("tool", true, false, ExpectedResult = "tool")]
    [TestCase("", false, false, ExpectedResult = "db web tool old ended")]
    [TestCase("db", false, false, ExpectedResult = "db web ended")]
    public string These_services_go(string named, bool hasFiles, bool removesOrphans) =>
        string.Join(' ', Scope(named, hasFiles, removesOrphans).Leaving.Select(service => service.Name["shop_".Length..]));

    [TestCase("", ExpectedResult = "shop_rows site")]
    [TestCase("web", ExpectedResult = "site")]
    public string These_named_volumes_are_set_aside(string named) => string.Join(' ', Scope(named).Selection.Names);

    [Test]
    public void A_pulled_image_goes_only_with_all([Values] bool takesAll) => Assert.That(
        Scope("").Images(takesAll).Intersect(["postgres", "shop-web", "tool"]),
        Is.EquivalentTo(takesAll ? ["postgres", "shop-web"] : (string[])["shop-web"]));

    private static DownScope Scope(string named, bool hasFiles = true, bool removesOrphans = false)
    {
        var keys = named.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var files = hasFiles ? ComposeProject.Parse(Files, new() { Name = "shop", HasComposeMeaning = true, Services = keys }) : null;
        return new("shop", files, s_deployed, keys) { RemovesOrphans = removesOrphans };
    }

    private static ProjectService Service(string key, string name, string labels = "", string state = "running") => new(
        key, Json.Parse($$"""{"Spec": {"Name": "shop_{{name}}", "Labels": { {{labels}} } } }""").Read<EngineService>(),
        [Json.Parse($$"""{"DesiredState": "shutdown", "Status": {"State": "{{state}}"} }""").Read<TaskResponse>()]);
}
