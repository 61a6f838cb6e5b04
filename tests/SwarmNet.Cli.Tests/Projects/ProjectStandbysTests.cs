using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Compose;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Tests.Projects;

public sealed class ProjectStandbysTests
{
    private const string Services = """
        services:
          db: {image: a, volumes: ["rows:/a"]}
          own: {image: a, volumes: ["files:/a"], deploy: {x-volume-copy-every: 10s}}
          job: {image: a, volumes: ["rows:/a"], deploy: {mode: replicated-job}}
          media: {image: a, volumes: ["/srv/media:/a"]}
          agent: {image: a, volumes: ["state:/a"], deploy: {mode: global}}
          web: {image: a}
        volumes: {rows: {}, files: {}, state: {}}

        """;

    [Test]
    public void One_setting_labels_the_services_with_volumes_and_names_the_rest()
    {
        var project = Load("x-standby-copies: {every: 1m, failover: 30s}");
        var (stack, notes) = (project.ToStack(), new List<string>());
        Assert.That(ProjectStandbys.Apply(project.ToJson(), stack, notes.Add), Is.True);
        var labelled = stack.Services.Where(service => KnownLabels.VolumeFailover.TextIn(service.Labels) == "30s")
            .Select(service => $"{service.Name} {KnownLabels.VolumeCopyEvery.TextIn(service.Labels)}");
        Assert.That(labelled, Is.EquivalentTo(["shop_db 1m", "shop_own 10s"]));
        Assert.That(notes.Select(note => note.Split(' ')[1]), Is.EquivalentTo(["shop_agent", "shop_media"]));
        Assert.That(stack.Warnings, Is.Empty);
    }

    [Test]
    public void A_setting_that_would_protect_nothing_is_refused([Values("true", "{failover: 30s}", "{every: 1m, fialover: 30s}", "{every: x}")] string text)
    {
        var project = Load($"x-standby-copies: {text}");
        Assert.That(() => ProjectStandbys.Apply(project.ToJson(), project.ToStack(), _ => { }), Throws.TypeOf<CliException>());
    }

    [TestCase("False", "false")]
    [TestCase("no", "false")]
    [TestCase("OFF", "false")]
    [TestCase("y", "true")]
    public void A_switch_takes_the_spellings_of_YAML(string written, string stored)
    {
        var project = Load($"x-standby-copies: {{every: 1m, fence: {written}}}");
        var stack = project.ToStack();
        ProjectStandbys.Apply(project.ToJson(), stack, _ => { });
        Assert.That(stack.Services.Select(service => KnownLabels.VolumeFence.TextIn(service.Labels)), Does.Contain(stored));
    }

    [TestCase("x-standby", true)]
    [TestCase("x-standby-copy", true)]
    [TestCase("x-standby-copies", false)]
    public void A_key_that_nothing_reads_is_reported(string key, bool isUp) =>
        Assert.That(Load($"{key}: {{every: 1m}}", isUp).ToStack().Warnings.Select(warning => warning.Message), Has.One.Contains("only swarm up"));

    private static ComposeProject Load(string setting, bool isUp = true) =>
        ComposeProject.Parse(Services + setting, new() { Name = "shop", HasComposeMeaning = isUp });
}
