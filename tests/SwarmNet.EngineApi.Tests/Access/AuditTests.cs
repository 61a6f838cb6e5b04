using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Audit;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Manager.Dispatcher;

namespace SwarmNet.EngineApi.Tests.Access;

/// <summary>What the audit log holds, what it does not, and its bounds.</summary>
[TestFixture]
internal sealed class AuditTests
{
    [Test]
    public async Task Changes_commands_refusals_and_open_streams_are_there_and_secrets_are_not()
    {
        await using var engine = await OperateRoleTests.StartAsync();
        var (root, holder) = (new Holder(engine), await Holder.OfAsync(engine, "operate"));
        await root.OkAsync("POST /secrets/create?buildargs=hush", "{'Name':'key','Data':'hush'}");
        await root.AskAsync("DELETE /services/none");
        await holder.OkAsync("GET /services");
        await holder.AskAsync("GET /swarm/backup");
        await new Holder(engine, "hush").AskAsync("GET /services");
        var exec = await holder.OkAsync("POST /containers/web.1.x/exec", "{'Cmd':['sh','-c','cat -'],'Env':['A=hush'],'AttachStdin':true}");
        using var stream = await holder.OpenAsync($"POST /exec/{exec["Id"]}/start", "{}");

        var entries = await EntriesAsync(engine);
        Assert.That(entries.Select(entry => $"{entry!["Role"]}|{entry["Request"]}|{entry["Subject"]}|{entry["Command"]}|{entry["Status"]}"), Is.EqualTo(
        [
            "admin|POST /swarmnet/access/create|a-operate (operate)||201",
            "admin|POST /secrets/create|key||201",
            "admin|DELETE /services/none|||404",
            "operate|GET /swarm/backup|||403",
            "|GET /services|||401",
            "operate|POST /containers/web.1.x/exec|web|sh -c 'cat -'|201",
            $"operate|POST /exec/{exec["Id"]}/start|||",
        ]));
        Assert.That($"{entries[0]!["From"]}", Does.Match($"^uid=\\d+,pid={Environment.ProcessId}$"));
        Assert.That(string.Concat(Directory.GetFiles(FolderOf(engine)).Select(File.ReadAllText)), Does.Not.Contain("hush").And.Not.Contain(holder.Token!));
        Assert.That(await EntriesAsync(engine, "?who=a-operate"), Has.Count.EqualTo(3));
        Assert.That(await EntriesAsync(engine, $"?since={entries[1]!["At"]}&until={entries[2]!["At"]}"), Has.Count.EqualTo(2));
        Assert.That($"{(await EntriesAsync(engine, "?tail=1")).Single()!["ID"]}", Is.EqualTo($"{entries[^1]!["ID"]}"));
    }

    [Test]
    public async Task A_flood_of_refusals_is_counted()
    {
        var time = new ManualTime();
        await using var engine = await OperateRoleTests.StartAsync(options => options with { Time = time });
        for (var i = 0; i < RefusalLimit.PerSource + 5; i++)
        {
            await new Holder(engine, "wrong").AskAsync("GET /" + new string('x', 4000));
        }

        time.Advance(TimeSpan.FromMinutes(1));
        await new Holder(engine, "wrong").AskAsync("GET /info");
        var entries = await EntriesAsync(engine);
        Assert.That((entries.Count, (int)entries[^1]!["Omitted"]!), Is.EqualTo((RefusalLimit.PerSource + 1, 5)));
        Assert.That(entries[0]!.ToJsonString(), Has.Length.LessThan(1000));

        var limit = new RefusalLimit(time);
        Assert.That(Enumerable.Range(0, 1000).Count(source => limit.Take($"{source}") is not null), Is.EqualTo(RefusalLimit.InAll));
    }

    [Test]
    public async Task A_full_disk_and_a_manager_out_of_reach_stop_nothing_and_are_told()
    {
        var snapshot = Managers.Snapshot("Luw");
        await using var engine = await TestEngine.StartManagerAsync(snapshot, self: snapshot.Nodes[0]);
        var full = File.CreateSymbolicLink(Path.Combine(Directory.CreateDirectory(FolderOf(engine)).FullName, "actions.jsonl"), "/dev/full");
        var holder = await Holder.OfAsync(engine, "admin");

        // The connection's next request is served once the outcome of the one before is written.
        await holder.OkAsync("GET /services");
        full.Delete();
        var missing = (await holder.OkAsync("GET /swarmnet/audit"))["Missing"]!.AsArray();
        Assert.That(missing.Select(gap => $"{gap!["Node"]}"), Is.EqualTo(["node1", "node2"]));
        Assert.That($"{missing[0]!["Reason"]}", Does.StartWith("2 lines could not be written"));
    }

    [Test]
    public void A_file_is_bounded_and_a_torn_line_costs_only_itself()
    {
        var folder = Directory.CreateTempSubdirectory("swarmnet-audit-");
        var file = new AuditFile(Path.Combine(folder.FullName, "log"), maxBytes: 39);
        for (var i = 1; i <= 9; i++)
        {
            file.Append(Encoding.ASCII.GetBytes(i == 8 ? "{\"S" : $"{{\"Status\":{i}}}\n"));
        }

        Assert.That(file.ReadBackwards().Select(entry => entry.Status), Is.EqualTo([9, 7, 6, 5, 4]));
        folder.Delete(recursive: true);
    }

    private static string FolderOf(TestEngine engine) => Path.Combine(Path.GetDirectoryName(engine.Socket)!, "audit");

    private static async Task<JsonArray> EntriesAsync(TestEngine engine, string query = "") => (await new Holder(engine).OkAsync("GET /swarmnet/audit" + query))["Entries"]!.AsArray();
}
