using System.Text.Json.Nodes;
using Google.Protobuf;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Features;
using SwarmNet.Features.Builds;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>The project shop in <c>apps/shop</c> is deployed beside the project blog.</summary>
public sealed class NeighbourPathTests
{
    private string _root = "";

    [OneTimeSetUp]
    public void CreateFolders()
    {
        _root = Directory.CreateTempSubdirectory("swarm-cli-").FullName.Replace('\\', '/');
        Array.ForEach(["apps/shop", "apps/diary", "diary"], folder => Directory.CreateDirectory($"{_root}/{folder}"));
    }

    [OneTimeTearDown]
    public void DeleteFolders() => Directory.Delete(_root, recursive: true);

    [TestCase("../downloads", true, "../downloads", "Writable", true)]
    [TestCase("../downloads/tv", false, "../downloads", "Writable", true)]
    [TestCase("./out", true, "../shop/out", "ReadOnly", true)]
    [TestCase("../blog/out", true, ".", "Writable", true)]
    [TestCase("../downloads", false, "../downloads", "ReadOnly", false)]
    [TestCase("../downloads2", true, "../downloads", "Writable", false)]
    [TestCase("./data", true, "./data", "Writable", false)]
    [TestCase("..", true, "./data", "Writable", false)]
    public void A_folder_that_one_of_two_projects_writes_is_refused(
        string own, bool isWritable, string theirs, string kind, bool isRefused) =>
        Assert.That(() => Check(own, isWritable, Project("blog", theirs, kind)), isRefused ? Refusal : Throws.Nothing);

    [TestCase("../diary/out", "apps/diary", "./out", "db", true)]
    [TestCase("../../media", "diary", "../media", "db", true)]
    [TestCase("../media", "diary", "../media", "db", false)]
    [TestCase("./data", "apps/shop", "./data", "db", true)]
    [TestCase("./data", "apps/shop", "./data", "web", false, Description = "It is a staging copy.")]
    public void The_real_folder_of_the_other_project_counts(string own, string folder, string theirs, string service, bool isRefused)
    {
        var blog = Project("blog", theirs, "Writable");
        blog["Origin"] = Convert.ToBase64String(OriginOf(folder).ToByteArray());
        blog["Services"] = new JsonArray($"blog_{service}");
        Assert.That(() => Check(own, isWritable: true, blog), isRefused ? Refusal : Throws.Nothing);
    }

    [Test]
    public void A_project_that_is_down_counts_while_it_has_its_volumes([Values] bool hasVolumes)
    {
        var blog = Project("blog", "../media", "Writable");
        (blog["IsDeployed"], blog["HasVolumes"]) = (false, hasVolumes);
        Assert.That(() => Check("../media", isWritable: true, blog), hasVolumes ? Refusal : Throws.Nothing);
    }

    [Test]
    public void Projects_that_have_their_copies_already_can_still_be_updated()
    {
        var (blog, shop) = (Project("blog", "../media", "Writable"), Project("shop", "../media", "Writable"));
        var warnings = Check("../media", isWritable: true, blog, shop);
        Assert.That(warnings.Single(), Does.Contain("each have their own copy of ../media"));
    }

    private static NUnit.Framework.Constraints.Constraint Refusal => Throws.TypeOf<CliException>().With.Message.Contains("same \"name:\"");

    private static JsonObject Project(string name, string path, string kind) =>
        new() { ["Name"] = name, ["IsDeployed"] = true, [$"{kind}Paths"] = new JsonArray(path) };

    private ProjectOrigin OriginOf(string folder) => new() { LocationId = ContextFiles.Hash($"{_root}/{folder}") };

    private List<string> Check(string path, bool isWritable, params JsonObject[] projects) =>
        new NeighbourPaths("shop", $"{_root}/apps/shop", new(null!, OriginOf("apps/shop"), new HashSet<string> { "shop_web" }))
            .Check([new() { Path = path, IsWritable = isWritable }], [.. projects.Select(FeatureJson.Wire.Read<ListedProject>)]);
}
