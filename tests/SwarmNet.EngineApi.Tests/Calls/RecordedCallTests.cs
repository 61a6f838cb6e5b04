using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Web;

namespace SwarmNet.EngineApi.Tests.Calls;

/// <summary>The declared types say exactly what a real swarm has said on the wire, between the client and the nodes too.</summary>
internal sealed class RecordedCallTests
{
    private static readonly ILookup<DeclaredCall?, RecordedExchange> s_exchanges = RecordedCommand.All.SelectMany(command => command.Exchanges)
        .ToLookup(exchange => DeclaredCall.Find(exchange.Method, exchange.Path, out _));

    private static IEnumerable<DeclaredCall> Recorded => s_exchanges.Select(group => group.Key).OfType<DeclaredCall>();

    [Test]
    public void Each_recorded_path_of_ours_is_declared() => Assert.That(
        s_exchanges[null].Where(one => EngineApi.Access.RouteTable.AtNode(one.Path[1..].Split('/')) is ["swarmnet", ..]), Is.Empty);

    [TestCaseSource(nameof(Recorded))]
    public void Its_types_lose_and_add_nothing(DeclaredCall declared)
    {
        foreach (var exchange in s_exchanges[declared])
        {
            DeclaredCall.Find(exchange.Method, exchange.Path, out var values);
            if (declared.Parameters.Count > 0)
            {
                var written = CallTarget.Write(declared.Call, ReadTarget(declared, values, exchange.Path));
                Assert.That(RecordedExchange.QueryOf(written), Is.EqualTo(RecordedExchange.QueryOf(exchange.Path)), exchange.Path);
            }

            if (DeclaredCall.IsJson(declared.Body))
            {
                Assert.That(RecordedExchange.Stated(Rewrite(declared, exchange.Body!, declared.Body)), Is.EqualTo(RecordedExchange.Stated(exchange.Body)));
            }

            if (exchange.Status < 300 && DeclaredCall.IsJson(declared.Answer))
            {
                Assert.That(exchange.Status, Is.EqualTo(declared.Call.Status));
                foreach (var line in exchange.Answer!.Replace("data: ", "").Split('\n', StringSplitOptions.RemoveEmptyEntries))
                {
                    Assert.That(Sorted(Rewrite(declared, line, declared.Answer)), Is.EqualTo(Sorted(line)));
                }
            }
        }
    }

    private static object ReadTarget(DeclaredCall declared, Dictionary<string, string> values, string path)
    {
        var query = HttpUtility.ParseQueryString(new Uri("http://host" + path).Query);
        Func<string, IReadOnlyList<string?>> valuesOf = name => values.TryGetValue(name, out var value) ? [value] : query.GetValues(name) ?? [];
        return typeof(CallTarget).GetMethod(nameof(CallTarget.Read))!.MakeGenericMethod(declared.Target).Invoke(null, [declared.Call, valuesOf])!;
    }

    private static string Rewrite(DeclaredCall declared, string json, Type type) =>
        JsonSerializer.Serialize(declared.Call.Json.Read(Encoding.UTF8.GetBytes(json), type), declared.Call.Json.TypeOf(type));

    private static string Sorted(string json) => RecordedExchange.Sorted(JsonNode.Parse(json), _ => true)!.ToJsonString();
}
