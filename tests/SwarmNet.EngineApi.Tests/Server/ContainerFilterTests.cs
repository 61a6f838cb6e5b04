using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Runtime;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Server;

[TestFixture]
internal sealed class ContainerFilterTests
{
    private static readonly ContainerRecord[] s_containers =
    [
        Container("web", "child") with { ExposedPorts = ["80/tcp"], Labels = new Dictionary<string, string> { ["tier"] = "" } },
        Container("web2", "base") with { ExposedPorts = ["53/udp"], Labels = new Dictionary<string, string> { ["tier"] = "1" } },
        Container("my-web", "other") with { MountPoints = [new MountPoint("bind", "/in", "/host", "")] },
    ];

    [TestCase("name", "web", "web web2 my-web")]
    [TestCase("name", "^web$", "web")]
    [TestCase("name", "^/web$", "web")]
    [TestCase("name", "(?i)^MY|[[:digit:]]$", "web2 my-web")]
    [TestCase("name", "(", "")]
    [TestCase("name", "", "web web2 my-web")]
    [TestCase("id", "", "")]
    [TestCase("id", "w", "")]
    [TestCase("id", "m", "my-web")]
    [TestCase("label", "", "")]
    [TestCase("label", "tier=", "web")]
    [TestCase("label", "tier", "web web2")]
    [TestCase("ancestor", "base", "web web2")]
    [TestCase("ancestor", "unknown", "")]
    [TestCase("expose", "1-100", "web")]
    [TestCase("expose", "53/udp", "web2")]
    [TestCase("publish", "80", "")]
    [TestCase("volume", "/host", "my-web")]
    [TestCase("isolation", "default", "web web2 my-web")]
    public void A_filter_selects_what_Docker_selects(string key, string value, string names) =>
        Assert.That(Select($$"""{"{{key}}":["{{value}}"]}"""), Is.EqualTo(names));

    [Test]
    public void A_key_without_values_selects_everything() =>
        Assert.That(Select("""{"name":[],"id":null}"""), Is.EqualTo("web web2 my-web"));

    [Test]
    public void These_keys_select_nothing_without_values([Values("ancestor", "network", "volume")] string key) =>
        Assert.That(Select($$"""{"{{key}}":[]}"""), Is.Empty);

    [Test]
    public void The_cost_of_patterns_is_bounded()
    {
        var patterns = new FilterPatterns();
        Assert.That(patterns.IsMatch("^(a+)+$", new string('a', 5000) + "b"), Is.False);
        Assert.That(patterns.IsMatch("^".PadRight(FilterPatterns.MaxLength, 'a'), "a"), Is.False);
        Assert.That(() => patterns.IsMatch("^".PadRight(FilterPatterns.MaxLength + 1, 'a'), "a"), Throws.TypeOf<ApiException>());

        patterns = new FilterPatterns();
        Assert.That(Enumerable.Range(0, FilterPatterns.MaxCount).Any(i => patterns.IsMatch($"({i}", "a")), Is.False);
        Assert.That(() => patterns.IsMatch("one.more", "a"), Throws.TypeOf<ApiException>().With.Message.Contains("more than 256"));
    }

    private static string Select(string filters) =>
        string.Join(' ', s_containers.Where(ContainerFilter.Of(ApiFilters.Parse(filters), new FakeContainers(s_containers), FindImage))
            .Select(one => one.Name));

    private static ImageRecord? FindImage(string name) =>
        name == "unknown" ? null
            : new ImageRecord(name, [], [], 0, new ImageConfigFile(), default) { Parent = name == "child" ? "base" : "" };

    private static ContainerRecord Container(string name, string image) => new()
    {
        Id = name,
        Config = new ContainerConfig { Name = name, Spec = new ContainerSpec() },
        ImageId = image,
        State = ContainerState.Running,
    };
}
