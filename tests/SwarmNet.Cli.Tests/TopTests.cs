using System.Text.Json.Nodes;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Top;
using SwarmNet.Features;
using SwarmNet.Features.Live;

namespace SwarmNet.Cli.Tests;

[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class TopTests
{
    private readonly TopScreen _screen = new();
    private LiveSwarm _swarm = LiveSwarm.Empty;

    [SetUp]
    public void Begin() => Hear("""
        {"Reset": true, "Nodes": [{"ID": "n1", "Name": "one"}, {"ID": "n2", "Name": "two"}],
         "Services": [{"ID": "s1", "Name": "api"}, {"ID": "s2", "Name": "web"}],
         "Tasks": [{"ID": "t1", "Service": "s1", "Node": "n2", "Slot": 1}, {"ID": "t10", "Service": "s2", "Node": "n1", "Slot": 10}, {"ID": "t2", "Service": "s2", "Node": "n2", "Slot": 2}]}
        """);

    [TestCase("w", "why --type service s1")]
    [TestCase("<[B\re", "exec -it t2 sh")]
    [TestCase("<OB<[1;5D\r<w", "why --type service s2")]
    [TestCase("\t\r\r", "why --type task t10")]
    [TestCase("/WE\rs14\b2\r", "service scale --detach web=12")]
    [TestCase("s3<", "")]
    [TestCase("2Gdy\r", "node update --detach --availability drain n2")]
    [TestCase("2d\r", "")]
    [TestCase("/quiet\rw\rG", "")]
    public void Keys_lead_to_the_command_that_one_would_type(string keys, string command)
    {
        Assert.That(Type(keys.Replace('<', '\e')), Is.EqualTo(command));
        Assert.That(_screen.HasEnded, Is.False);
    }

    [Test]
    public void Trouble_comes_first_and_takes_neither_the_selection_nor_an_open_question()
    {
        Hear("""{"Services": [{"ID": "s2", "Name": "web", "Trouble": "exit 1"}]}""");
        Assert.That(Lines(80, 24)[3..5].Select(line => line[..6]), Is.EqualTo(new[] { " ! web", ">  api" }));
        Type("s0");
        Hear("""{"Removed": ["s1"]}""");
        Assert.That(Type("\r"), Does.EndWith(" api=0"));
    }

    [Test]
    public void The_picture_fits_any_terminal_and_steers_none([Values(1, 30, 200)] int width, [Values(1, 7, 50)] int height)
    {
        Hear("""{"Problem": "a\nb", "Nodes": [{"ID": "n1", "Name": "\u001b]0;x\u0007[red]", "Trouble": "\u009b2J\r\nand a sentence that is longer than thirty columns"}]}""");
        Type("2d");
        var lines = Lines(width, height);
        Assert.That(lines, Has.Length.EqualTo(height).And.All.Length.AtMost(width));
        Assert.That(string.Concat(lines).Where(char.IsControl), Is.Empty);
    }

    [Test]
    public void The_last_of_thousands_is_shown_when_it_is_selected()
    {
        Hear($$"""{"Reset": true, "Tasks": [{{string.Join(',', Enumerable.Range(1, 5000).Select(n => $$"""{"ID": "t{{n}}", "Service": "s", "Slot": {{n}}}"""))}}]}""");
        Type("3G");
        Assert.That(Lines(80, 24), Has.One.StartsWith(">  s.5000 ").And.One.Contains("nodes 0"));
    }

    private string[] Lines(int width, int height) => new TopPicture(_screen, _swarm, height).Lines(width, hasColour: false);

    private void Hear(string news) => _screen.Show(_swarm = _swarm.After(FeatureJson.Wire.Read<LiveEvent>(JsonNode.Parse(news))), default);

    private string Type(string keys)
    {
        List<string> words = [];
        foreach (var key in TopKeys.Of(keys))
        {
            words.AddRange(_screen.Press(key, 10) ?? []);
            _screen.Show(_swarm, default);
        }

        return string.Join(' ', words);
    }
}
