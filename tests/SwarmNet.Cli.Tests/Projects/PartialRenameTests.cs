using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>A deployment of one service renames it together with its path, perhaps before another renamed service is deployed.</summary>
public sealed class PartialRenameTests
{
    private string _folder;
    private SimSwarm _swarm;
    private SimCheckout _checkout;

    [SetUp]
    public void SetUp()
    {
        _folder = Directory.CreateTempSubdirectory("swarmnet-rename-").FullName;
        (_swarm, _checkout) = (new(_folder), new(_folder, usesRealGit: false));
        _checkout.Write("old/site", "1");
        _checkout.Index.Add("old/site");
    }

    [TearDown]
    public void TearDown()
    {
        _swarm.Dispose();
        FileTree.Remove(_folder);
    }

    [Test]
    public void A_file_that_is_no_longer_mounted_is_named_until_it_is_removed([Values("db", "db2")] string db, [Values] bool isDown)
    {
        _checkout.Write("old/key", "2");
        Up(Yaml("web", "./old:/old:ro", "db"), new());
        DownIf(isDown);
        _checkout.Clone(umask: 0b000_010_010, hasGit: true);
        _checkout.Move("old", "new");
        var yaml = Yaml("web2", "./new:/new:ro", db);

        Assert.That(Up(yaml, new() { Prunes = true }, "web2").Kept, Is.EqualTo(["./old/key (no service mounts it)"]));
        Assert.That(Up(yaml, new(), "web2").Kept, Is.EqualTo(["./old/key (no service mounts it)"]));
        Assert.That(Up(yaml, new() { RemoveAbsent = ["./old"] }, "web2").Removed, Is.EqualTo(["./old/key"]));
        Assert.That(Up(yaml, new()).Kept, Is.Empty);
    }

    [TestCase("db", false)]
    [TestCase("db", true)]
    [TestCase("db2", false)]
    public void The_return_to_the_earlier_names_asks_about_the_data(string db, bool isDown)
    {
        var first = Yaml("web", "./old:/data", "db");
        Up(first, new());
        _checkout.Move("old", "new");
        Up(Yaml("web2", "./new:/data", db), new() { Prunes = true }, "web2");
        File.WriteAllText(Path.Join(_swarm.Locate(_swarm.State.Find("shop_web2")!.Spec, "/data"), "row"), "task");
        DownIf(isDown);
        _checkout.Move("new", "old");

        Assert.That(() => Up(first, new() { Prunes = true }), Throws.TypeOf<CliException>().With.Message.Contains("shop_web: from ./new"));
    }

    private static string Yaml(string web, string mount, string db) =>
        $"services: {{{web}: {{image: web, volumes: ['{mount}']}}, {db}: {{image: cache}}}}";

    private void DownIf(bool isDown) => _swarm.Down(isDown ? _swarm.State.Services.Select(SimSwarm.NameOf) : []);

    private PlanNotes Up(string yaml, ProjectChoices choices, params string[] services)
    {
        var up = SimUp.Of(_swarm, yaml, _checkout.Folder, _checkout.Commit(), choices, services);
        _swarm.Send(up.Plan);
        _swarm.Deploy(up.Plan, up.Record, up.Specs);
        _swarm.Outdated.ForEach(service => _swarm.Start(service));
        _swarm.Conclude(Protocol.DeploymentRecord.Types.Outcome.Succeeded);
        return up.Plan.Notes;
    }
}
