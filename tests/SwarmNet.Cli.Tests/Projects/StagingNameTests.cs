using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Tests.Projects;

public sealed class StagingNameTests
{
    [Test]
    public void A_copy_has_its_short_name_only_on_its_own_network() => Assert.That(
        Withdraw("[default]").Services.Single(service => service.Name == "copy_web").TaskTemplate!.Networks!
            .Select(end => $"{end.Target}: {string.Join(' ', end.Aliases!)}"),
        Is.EqualTo(["copy_default: copy-web-1 web", "edge: copy-web-1"]));

    [Test]
    public void Services_that_would_find_the_original_are_refused() =>
        Assert.That(() => Withdraw("[edge]"), Throws.TypeOf<CliException>().With.Message.Contains("only on the shared network edge"));

    private static StackSpec Withdraw(string networksOfDb)
    {
        var text = $$$"""
            services: {web: {image: a, networks: [default, edge]}, db: {image: a, networks: {{{networksOfDb}}} }}
            networks: {edge: {external: true}}
            """;
        var stack = ComposeProject.Parse(text, new() { Name = "copy", HasComposeMeaning = true }).ToStack();
        StagingNames.Withdraw(stack, "shop", new HashSet<string> { "copy_default" });
        return stack;
    }
}
