using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Manager.Dispatcher;

namespace SwarmNet.EngineApi.Tests.Access;

/// <summary>Who a token makes of a caller, for how long, and the routes that no role below admin has.</summary>
[TestFixture]
internal sealed class GrantTests
{
    private static readonly string[] s_adminsAlone =
    [
        "GET /swarm/unlockkey", "GET /swarm/backup", "POST /swarm/update", "POST /swarm/leave", "POST /swarm/restore", "DELETE /nodes/node2",
        "POST /swarm/migrate",
        "GET /swarmnet/access", "POST /swarmnet/access/create", "DELETE /swarmnet/access/x", "GET /swarmnet/audit", "GET /swarmnet/node/audit",
        "POST /containers/create", "POST /containers/x/update", "POST /commit", "POST /volumes/create", "POST /networks/x/connect", "POST /networks/prune",
        "POST /images/load", "POST /images/x/tag", "GET /images/x/get", "GET /images/get", "POST /build", "POST /grpc", "GET /unheard-of",
        "GET /v1.24//swarm/unlockkey/", "GET /swarm/%75nlockkey", "GET /services/../swarm/backup", "GET /v1.41.0/swarm", "GET /swarmnet.for/reader/swarm",
        "GET /swarmnet/nodes/node1/api/swarm", "GET /swarmnet/nodes/node1/api/v1.41/swarmnet/node/audit", "POST /swarmnet/nodes/node1/api/containers/x/exec",
        "DELETE /swarmnet/nodes/node1/api/volumes/x", "POST /swarmnet/cluster/prune?volumes=1",
        "GET /plugins", "GET /plugins/a/b/json", "GET /plugins/privileges", "POST /plugins/pull", "POST /plugins/create",
        "DELETE /plugins/x", "GET /swarmnet/nodes/node1/api/plugins",
        "POST /plugins/x/enable", "POST /plugins/x/disable", "POST /plugins/x/set", "POST /plugins/x/upgrade", "POST /plugins/x/push",
    ];

    [TestCase("read-only", "")]
    [TestCase("deploy", ",'Stacks':['shop']")]
    [TestCase("operate", "")]
    public async Task No_role_has_what_would_make_it_an_admin(string role, string more)
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        var holder = await Holder.OfAsync(engine, role, more);
        Assert.That(await holder.AskAsync("GET /swarmnet/whoami"), Does.Contain($"\"Name\":\"a-{role}\",\"Role\":\"{role}\""));
        Assert.That(await holder.AskAsync("GET /swarm"), Does.StartWith("200").And.Not.Contain("SWMTKN"));
        await holder.OkAsync("GET /swarmnet/nodes/node1/api/containers/json");
        foreach (var line in s_adminsAlone)
        {
            Assert.That(await holder.AskAsync(line), Does.StartWith("403").And.Contain($"(role {role})"), line);
        }

        Assert.That(await holder.AskAsync("GET /containers/x%2Fexport%3F/json"), Does.StartWith("400").And.Contain("is no name or id"));
    }

    [Test]
    public async Task Every_entry_of_the_table_opens_only_the_route_that_it_names()
    {
        EngineApiOptions options = null!;
        await using var engine = await TestEngine.StartRecordedAsync(given => options = given);
        var routes = ServedRoutes.All(options, () => ClusterAccess.Of(engine.Node), null);
        var table = new RouteTable(routes);
        foreach (var route in routes)
        {
            // A later route /services/export would be everybody's, as /services/{id} is.
            var (entry, rights) = table.Entries.FirstOrDefault(entry => entry.Route.TryMatch(route.Method, route.Pattern[1..].Split('/'), out _));
            if ((rights & RouteRights.Everybody) != 0)
            {
                Assert.That(entry.Pattern.Count(c => c == '{'), Is.EqualTo(route.Pattern.Count(c => c == '{')), route.Pattern);
            }
        }
    }

    [Test]
    public async Task The_header_narrows_the_socket_to_reading_which_enters_no_container()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        var root = new Holder(engine);
        Assert.That(await root.AskAsync("GET /swarmnet/whoami"), Does.Match("\"Name\":\"uid=\\d+\",\"Role\":\"admin\""));
        engine.Http.DefaultRequestHeaders.Add("Swarmnet-Read-Only", "1");
        await root.OkAsync("GET /services");
        foreach (var line in (string[])["DELETE /services/web", "POST /swarm/plan", "GET /containers/x/archive", "GET /containers/x/export", "GET /containers/x/attach/ws"])
        {
            Assert.That(await root.AskAsync(line), Does.StartWith("403"), line);
        }
    }

    [Test]
    public async Task A_token_is_kept_nowhere_outlives_a_swarm_update_and_counts_on_managers_alone()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        await using var worker = await TestEngine.StartAsync(new SwarmNodeStatus(LocalNodeState.Active, "w", "", "", []));
        var holder = await Holder.OfAsync(engine, "admin");
        Assert.That(await holder.UpdateAsync("/swarm", _ => { }), Does.StartWith("200"));
        Assert.That(await holder.AskAsync("GET /swarmnet/access") + engine.Store.View.Cluster.ToByteString().ToStringUtf8(), Does.StartWith("200").And.Not.Contain(holder.Token!));
        foreach (var stranger in (Holder[])[new(engine, holder.Token + "0"), new(engine, ""), new(worker, holder.Token)])
        {
            Assert.That(await stranger.AskAsync("GET /_ping"), Does.StartWith("401"));
        }
    }

    [Test]
    [CancelAfter(60_000)]
    public async Task A_stream_ends_with_its_grant([Values] bool expires, CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var engine = await TestEngine.StartRecordedAsync(options => options with { Time = time });
        var holder = await Holder.OfAsync(engine, "read-only", ",'Lifetime':10000000000");
        using var events = (await holder.OpenAsync("GET /events")).EnsureSuccessStatusCode();
        if (expires)
        {
            time.Advance(TimeSpan.FromSeconds(10));
        }
        else
        {
            await new Holder(engine).OkAsync("DELETE /swarmnet/access/a-read-only");
        }

        await Assert.ThatAsync(() => events.Content.ReadAsStringAsync(cancellationToken), Throws.InstanceOf<HttpRequestException>());
        Assert.That(await holder.AskAsync("GET /services"), Does.StartWith("401").And.Contain(expires ? "has expired" : "was revoked"));
    }

    [Test]
    public async Task The_leader_judges_by_the_caller_that_a_manager_names([Values] bool isRevoked)
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        await Holder.OfAsync(engine, "deploy", ",'Stacks':['shop']");
        var grant = engine.Store.View.Cluster!.Grants.Single();
        if (isRevoked)
        {
            await new Holder(engine).OkAsync("DELETE /swarmnet/access/a-deploy");
        }

        var atFollower = new DefaultHttpContext { Request = { Path = "/v1.47/services/web" } };
        var atLeader = new DefaultHttpContext { Request = { Method = "DELETE" } };
        atFollower.Features.Set(new Caller(grant.Name, grant.Role, grant));
        await ForwardedCaller.NameAsync(atFollower, http => Task.FromResult((atLeader.Request.Path = http.Request.Path).HasValue));
        await engine.Node.ForwardedApi!(atLeader);
        Assert.That(atLeader.Response.StatusCode, Is.EqualTo(403));
    }

    [TestCase("'Role':'root'", "a role is")]
    [TestCase("'Stacks':[]", "give --stack")]
    [TestCase("'Stacks':['']", "is no name")]
    [TestCase("'Stacks':['a_b']", "without an underscore")]
    [TestCase("'Role':'operate'", "only the role deploy")]
    [TestCase("'Name':'uid=0'", "is no name")]
    [TestCase("'Ports':['90-80']", "neither a port")]
    [TestCase("'Lifetime':0", "more than 0")]
    [TestCase("'Certificate':'x'", "in PEM")]
    [TestCase("'Lifetme':1", "has no field")]
    [TestCase("'Lifetime':'1h'", "Lifetime has a value of the wrong type")]
    [TestCase("'Lifetime'", "it is not JSON from line 1")]
    public async Task A_wrong_grant_is_refused(string field, string sentence)
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        Assert.That(await new Holder(engine).AskAsync("POST /swarmnet/access/create", $"{{'Name':'x','Role':'deploy','Stacks':['a'],{field}}}"), Does.StartWith("400").And.Contain(sentence));
    }

    [Test]
    public async Task Names_are_unique_and_grants_are_bounded()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        Task<string> CreateAsync(int name) => new Holder(engine).AskAsync("POST /swarmnet/access/create", $"{{'Name':'{name}','Role':'admin'}}");
        for (var i = 0; i < Grants.MaxCount; i++)
        {
            Assert.That(await CreateAsync(i), Does.StartWith("201"));
        }

        Assert.That(await CreateAsync(0), Does.StartWith("409"));
        Assert.That(await CreateAsync(Grants.MaxCount), Does.Contain("at most 256 grants"));
    }
}
