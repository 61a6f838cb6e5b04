using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects.Verbs;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary><c>down --rmi</c> for an image that node a has built, and of which node b has a copy without a tag.</summary>
public sealed class ImageRemovalTests
{
    private static readonly string s_id = "sha256:" + new string('a', 64);

    [TestCase("Spec")]
    [TestCase("PreviousSpec")]
    public void An_image_stays_while_another_service_is_pinned_to_it(string spec)
    {
        string[] copies = [Copy("a", "web:1"), Copy("b")];
        var (nodes, warnings) = Remove(Worker(spec), before: copies, after: copies);
        Assert.That(nodes, Is.Empty);
        Assert.That(warnings, Has.Length.EqualTo(2).And.All.Contains("runs it or can roll back to it"));
    }

    [Test]
    public void An_image_of_two_services_loses_only_the_tag()
    {
        var (nodes, _) =
            Remove(Worker("Spec"), before: [Copy("a", "web:1", "worker:1"), Copy("b")], after: [Copy("a", "worker:1"), Copy("b")]);
        Assert.That(nodes, Is.EqualTo(["a"]));
    }

    [Test]
    public void A_copy_that_comes_back_is_reported([Values] bool comesBack)
    {
        var (nodes, warnings) = Remove(service: "", before: [Copy("a", "web:1"), Copy("b")], after: comesBack ? [Copy("a")] : []);
        Assert.That(nodes, Is.EqualTo(["a", "b"]));
        Assert.That(warnings, comesBack ? Is.EqualTo(["warning: a keeps image web:1: it has fetched the image again"]) : Is.Empty);
    }

    private static string Worker(string spec) =>
        $$"""{"{{spec}}": {"TaskTemplate": {"ContainerSpec": {"Image": "worker:1@{{s_id}}"} } } }""";

    private static string Copy(string node, params string[] tags) =>
        $$"""{"Node": "{{node}}", "NodeID": "{{node}}", "Id": "{{s_id}}", "RepoTags": {{List(tags.Select(tag => $"\"{tag}\""))}} }""";

    private static string List(IEnumerable<string> items) => $"[{string.Join(',', items)}]";

    /// <summary>Returns the nodes that were asked to delete, and the warnings.</summary>
    private static (string[] Nodes, string[] Warnings) Remove(string service, string[] before, string[] after)
    {
        using var engine = new CannedEngine();
        engine.On("GET /services", List([service]))
            .On("GET /swarmnet/cluster/images", $$"""{"Items": {{List(before)}} }""")
            .On("GET /swarmnet/cluster/images", $$"""{"Items": {{List(after)}} }""");
        var command = new Command
        {
            Use = "remove",
            Short = "",
            Run = call =>
            {
                new ImageRemoval(call.Context, []).Remove(["web:1"]);
                return 0;
            },
        };
        var result = new Cli("swarm") { Root = HostCli.Root.With(command) }.Run(engine, "remove");
        Assert.That(result.Out, Is.EqualTo("Removing image web:1\n"), result.Error);
        var nodes = engine.Requests.Where(request => request.Method == "DELETE").Select(request => request.Path.Split('/')[3]);
        return ([.. nodes], result.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }
}
