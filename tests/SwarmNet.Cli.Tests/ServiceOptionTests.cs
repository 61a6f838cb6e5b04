using System.Text.Json.Nodes;

namespace SwarmNet.Cli.Tests;

[TestFixture]
internal sealed class ServiceOptionTests
{
    [TestCase("create --no-resolve-image --limit-memory 64m --memory-swap 1k --memory-swappiness 0", 1024L, 0L)]
    [TestCase("create --no-resolve-image --limit-memory 64m", null, null)]
    [TestCase("update --limit-memory 64m", 5L, 7L)]
    [TestCase("update --memory-swap -1 --memory-swappiness -1", -1L, null)]
    [TestCase("update --limit-memory 0", null, 7L)]
    public void Swap_flags_set_and_reset_their_fields(string line, long? swap, long? swappiness)
    {
        var resources = Sent(line)["TaskTemplate"]!["Resources"]!;

        Assert.That(((long?)resources["SwapBytes"], (long?)resources["MemorySwappiness"]), Is.EqualTo((swap, swappiness)));
    }

    [TestCase("create --no-resolve-image --dns 192.0.2.9 --dns 192.0.2.1", """["192.0.2.9","192.0.2.1"]""")]
    [TestCase("update --dns-add 192.0.2.9 --dns-add 192.0.2.1", """["192.0.2.1","192.0.2.9"]""")]
    public void Only_an_update_sorts_a_list(string line, string servers) =>
        Assert.That(Sent(line)["TaskTemplate"]!["ContainerSpec"]!["DNSConfig"]!["Nameservers"]!.ToJsonString(), Is.EqualTo(servers));

    private static JsonNode Sent(string line)
    {
        using var engine = new CannedEngine().On("GET /services/web?insertDefaults=false", """
            {"ID":"s1","Version":{"Index":5},"Spec":{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"x"},
             "Resources":{"Limits":{"MemoryBytes":8388608},"SwapBytes":5,"MemorySwappiness":7}}}}
            """);
        new Cli().Run(engine, $"service {line} -d web".Split(' '));
        return JsonNode.Parse(engine.Requests.Single(request => request.Method == "POST").Body)!;
    }
}
