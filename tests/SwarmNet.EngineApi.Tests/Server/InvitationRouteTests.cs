using System.Security.Cryptography;
using System.Text;
using SwarmNet.EngineApi.Tests.Access;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>Who may make, list and revoke further join tokens, and where a token does not show.</summary>
[TestFixture]
internal sealed class InvitationRouteTests
{
    private const string Path = "/swarmnet/invitations";

    [Test]
    public async Task One_is_told_once_outlives_a_swarm_update_and_is_revoked_by_its_id()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        var root = new Holder(engine);
        var made = await root.OkAsync($"POST {Path}/worker", "{'Labels':{'zone':'a'},'Lifetime':3600000000000,'Uses':3}");
        var (id, token) = ($"{made["ID"]}", $"{made["Token"]}");
        Assert.That(token[..^25], Is.EqualTo($"{(await root.OkAsync("GET /swarm"))["JoinTokens"]!["Worker"]}"[..^25]));
        Assert.That(id, Is.EqualTo(Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(token)))[..12]));
        Assert.That((DateTimeOffset)made["ExpiresAt"]! - (DateTimeOffset)made["CreatedAt"]!, Is.EqualTo(TimeSpan.FromHours(1)));

        Assert.That(await root.UpdateAsync("/swarm", _ => { }), Does.StartWith("200"));
        Assert.That(await root.AskAsync($"GET {Path}"), Does.StartWith($$"""200 [{"ID":"{{id}}","Role":"worker","Labels":{"zone":"a"},""").And.Contain("\"Uses\":3,\"Used\":0}]"));
        foreach (var path in (string[])[Path, "/swarm", "/info", "/swarmnet/audit"])
        {
            Assert.That(await root.AskAsync($"GET {path}"), Does.StartWith("200").And.Not.Contain(token[^25..]));
        }

        await root.OkAsync($"DELETE {Path}/{id}");
        Assert.That(await root.AskAsync($"DELETE {Path}/{id}"), Does.StartWith("404"));
        Assert.That((await root.OkAsync("GET /swarmnet/audit"))["Entries"]!.AsArray().Select(entry => $"{entry!["Request"]} {entry["Status"]}"), Is.EqualTo(
            [$"POST {Path}/worker 201", "POST /swarm/update 200", $"DELETE {Path}/{id} 204", $"DELETE {Path}/{id} 404"]));
    }

    [Test]
    public async Task A_stock_client_revokes_those_of_a_role_by_rotating_its_token()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        var root = new Holder(engine);
        await root.OkAsync($"POST {Path}/worker", "{}");
        await root.OkAsync($"POST {Path}/manager", "{}");
        await root.UpdateAsync("/swarm", _ => { }, "&rotateManagerToken=true");
        Assert.That((await root.OkAsync($"GET {Path}")).AsArray().Select(one => $"{one!["Role"]}"), Is.EqualTo(["worker"]));
    }

    [Test]
    public async Task No_role_but_admin_has_them()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        foreach (var holder in (Holder[])[await Holder.OfAsync(engine, "read-only"), await Holder.OfAsync(engine, "deploy", ",'Stacks':['shop']"), await Holder.OfAsync(engine, "operate")])
        {
            foreach (var line in (string[])[$"GET {Path}", $"POST {Path}/worker", $"DELETE {Path}/0123456789ab", $"GET /swarmnet/nodes/node1/api{Path}"])
            {
                Assert.That(await holder.AskAsync(line), Does.StartWith("403"), line);
            }
        }
    }

    [Test]
    public async Task What_makes_no_sense_makes_no_token()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        var root = new Holder(engine);
        (string Role, string Body, string Sentence)[] mistakes =
        [
            ("admin", "{}", "is no role"), ("worker", "{'Expires':'1h'}", "has no field"), ("worker", "{'Lifetime':0}", "more than 0"), ("worker", "{'Lifetime':-1000000001}", "more than 0"),
            ("worker", "{'Uses':0}", "at least 1 use"), ("worker", "{'Labels':{'':'a'}}", "needs a name"), ("worker", $"{{'Labels':{{'a':'{new string('x', 2040)}'}}}}", "at most 2048"),
        ];
        foreach (var (role, body, sentence) in mistakes)
        {
            Assert.That(await root.AskAsync($"POST {Path}/{role}", body), Does.StartWith("400").And.Contain(sentence));
        }

        Assert.That(engine.Store.View.Cluster!.Invitations, Is.Empty);
        await root.OkAsync($"POST {Path}/worker", $"{{'labels':{{'a':'{new string('x', 2039)}'}},'Lifetime':{long.MaxValue},'Uses':{long.MaxValue}}}");
    }
}
