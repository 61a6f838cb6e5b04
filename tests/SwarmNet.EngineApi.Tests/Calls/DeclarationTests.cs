using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using SwarmNet.EngineApi.Audit;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Reach;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Features.Backups;
using SwarmNet.Features.Volumes;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Calls;

internal sealed class DeclarationTests
{
    private static readonly string[] s_values = ["null", "-1", "1e99", "\"\"", "\"\\ud800\"", "[null]", "[[]]", "[{}]", "{}", "{\"\":null}"];
    private static readonly string[] s_texts = ["", "-1", "x", "99999999999999999999", "{", "[1]", "null", "{\"Labels\":[]}", "é"];

    [TestCaseSource(typeof(DeclaredCall), nameof(DeclaredCall.All))]
    public void A_declaration_is_whole(DeclaredCall declared)
    {
        Assert.That(DocComments.Of(declared.Field), Is.Not.Empty, "its summary is its line in the reference");
        Assert.That(new[] { declared.Body, declared.Answer }.Where(DeclaredCall.IsJson).Select(declared.Call.Json.TypeOf), Has.None.Null);
        Assert.That(declared.Call is { IsBetweenNodes: true, Reach: null }, Is.False, "no manager could send it");
        if (declared.Target == typeof(string))
        {
            Assert.That(declared.PathValues, Has.Count.EqualTo(1));
        }
        else
        {
            Assert.That(declared.PathValues, Is.SubsetOf(declared.Parameters.Select(CallTarget.NameOf)));
        }
    }

    [Test]
    public async Task Each_declaration_has_one_handler_and_each_route_of_ours_a_declaration()
    {
        var routes = await RoutesAsync();

        Assert.That(routes.Select(route => route.Call).OfType<Call>(), Is.EquivalentTo(DeclaredCall.All.Select(declared => declared.Call)));
        Assert.That(routes.Where(route => route.Call is null && route.Pattern.StartsWith(Call.Prefix, StringComparison.Ordinal)), Is.Empty);
    }

    [TestCase("POST /swarmnet/node/facts", ReachLevel.None)]
    [TestCase("GET /v1.50/swarmnet/volumes/data/archive", ReachLevel.All)]
    [TestCase("GET /containers/json", ReachLevel.Read)]
    [TestCase("GET /swarmnet/volumes/data/offered", null)]
    [TestCase("GET /swarmnet/volumes/../archive", null)]
    [TestCase("GET /swarmnet/volumes/a%2Fb/archive", null)]
    [TestCase("POST /swarmnet/access/create", null)]
    [TestCase("PUT /swarmnet/node/facts", null)]
    public async Task A_node_is_asked_only_what_has_a_reach(string request, ReachLevel? needs)
    {
        var (table, method, path) = (new ReachTable(await RoutesAsync()), request.Split(' ')[0], request.Split(' ')[1]);

        Assert.That(
            () => ReachTable.Demand(method, path, table.Declared(method, path)),
            needs is null ? Throws.TypeOf<ApiException>().With.Property("Status").EqualTo(403) : Is.EqualTo(needs));
    }

    [Test]
    public void A_target_cannot_leave_its_place_in_the_path()
    {
        Assert.That(VolumeCalls.Move.PathOf(new("a/../b?c", "n&x=1")), Is.EqualTo("/swarmnet/cluster/volumes/a%2F..%2Fb%3Fc/move?to=n%26x%3D1&node="));
        Assert.That(SwarmBackupCalls.Restore.PathOf(new(Force: false)), Is.EqualTo("/swarm/restore?listenAddr=&advertiseAddr=&dataPathAddr=&force=0"));
    }

    /// <summary>Each parameter and each member of a body gets odd values in turn.</summary>
    [Test]
    public async Task No_odd_value_causes_an_internal_error()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        List<string> failures = [];
        foreach (var declared in DeclaredCall.All.Where(one => !one.Call.Pattern.Contains("distribution", StringComparison.Ordinal)))
        {
            var path = System.Text.RegularExpressions.Regex.Replace(declared.Call.Pattern, @"\{.*?\}", "worker");
            var isJson = DeclaredCall.IsJson(declared.Body);
            var queries = declared.Parameters.Select(CallTarget.NameOf).Except(declared.PathValues)
                .SelectMany(name => s_texts.Select(text => (Path: $"{path}?{name}={Uri.EscapeDataString(text)}", Body: isJson ? "{}" : null)));
            var bodies = isJson ? OddBodies(declared.Call.Json.TypeOf(declared.Body)).Select(body => (Path: path, Body: (string?)body)) : [];
            foreach (var (target, body) in queries.Concat(bodies))
            {
                if (await engine.SendAsync(declared.Call.Method, target, body) is { Status: 500 } answer)
                {
                    failures.Add($"{declared.Call.Method} {target} {body}: {JsonNode.Parse(answer.Body)!["message"]}");
                }
            }
        }

        Assert.That(string.Join('\n', failures), Is.Empty);
    }

    [TestCase("GET", "/swarmnet/cluster/volumes/data/move", "the request lacks the parameter to")]
    [TestCase("POST", "/swarm/restore?force=off", "invalid value for force: off; use 1 or 0")]
    public async Task A_wrong_parameter_is_named(string method, string path, string message)
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        var (status, body, _) = await engine.SendAsync(method, path);

        Assert.That((status, $"{JsonNode.Parse(body)!["message"]}"), Is.EqualTo((400, message)));
    }

    [TestCase("/swarmnet/cluster/volumes/nosuch/failback?id=1", "no node has a volume nosuch")]
    [TestCase("/swarmnet/images/nosuch/copies", "no such image ID: nosuch")]
    public async Task An_unknown_name_is_not_found(string path, string message)
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        var (status, body, _) = await engine.SendAsync("GET", path);

        Assert.That(status, Is.EqualTo(404), body);
        Assert.That(body, Does.Contain(message));
    }

    [Test]
    public void A_byte_that_is_no_UTF8_is_refused_also_within_an_object_of_Dockers()
    {
        byte[] body = [.. "{\"Name\":\""u8, 0xff, .. "\"}"u8];

        Assert.That(() => CoreJson.Wire.Read<JsonObject>(body), Throws.TypeOf<System.Text.Json.JsonException>());
    }

    private static IEnumerable<string> OddBodies(JsonTypeInfo type) =>
        [.. s_values, "", "{", .. type.Properties.SelectMany(member => s_values.Select(value => $"{{\"{member.Name}\":{value}}}"))];

    private static async Task<List<ApiRoute>> RoutesAsync()
    {
        EngineApiOptions options = null!;
        await using var engine = await TestEngine.StartRecordedAsync(given => options = given);
        return [.. ServedRoutes.Declared(options, () => ClusterAccess.Of(engine.Node), null), .. new AuditRoutes(null!, null!, null!, options).All];
    }
}
