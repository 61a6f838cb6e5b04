using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Tests.Projects;

public sealed class NeighbourPathTests
{
    [TestCase("../downloads", true, "../downloads", "Writable", true)]
    [TestCase("../downloads/tv", false, "../downloads", "Writable", true)]
    [TestCase("./out", true, "../shop/out", "ReadOnly", true)]
    [TestCase("../blog/out", true, ".", "Writable", true)]
    [TestCase("../downloads", false, "../downloads", "ReadOnly", false)]
    [TestCase("../downloads2", true, "../downloads", "Writable", false)]
    [TestCase("./data", true, "./data", "Writable", false)]
    [TestCase("..", true, "./data", "Writable", false)]
    public void A_folder_that_one_of_two_projects_writes_is_named(string own, bool isWritable, string theirs, string kind, bool warns)
    {
        var projects = Json.Parse($$"""[{"Name": "blog", "IsDeployed": true, "{{kind}}Paths": ["{{theirs}}"]}]""").Items();

        Assert.That(NeighbourPaths.Warnings("shop", [new() { Path = own, IsWritable = isWritable }], projects).Any(), Is.EqualTo(warns));
    }
}
