using SwarmNet.Agent.Network;
using SwarmNet.Dns;
using SwarmNet.Dns.Tests.Core;
using SwarmNet.Engine.Names;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>The projects "live" and "test" both have a <c>db</c>. Every client is on the networks "shared" and "own".</summary>
public sealed class ProjectNamesTests
{
    private const string Both = "10.9.0.1,10.9.0.2";
    private static readonly NetworkEndpoint s_live = Db("live", 1);
    private static readonly NetworkEndpoint s_test = Db("test", 2);

    private HostNames _resolver = null!;
    private EndpointNames _shared = null!;

    [SetUp]
    public void SetUp()
    {
        (_resolver, _shared) = (new(), new("shared", []));
        Tell(_shared, ["db live_db live", "db test_db test", "box tasks.test_db test"], s_live, s_test);
    }

    [TestCase("live", "db", "10.9.0.1")]
    [TestCase("test", "db", "10.9.0.2")]
    [TestCase("test", "DB.shared", "10.9.0.2")]
    [TestCase("test", "tasks.db", "10.0.0.2")]
    [TestCase("test", "box", "10.0.0.2")]
    [TestCase("test", "live_db", "10.9.0.1")]
    [TestCase("third", "db", Both)]
    [TestCase("", "db", Both)]
    public void A_project_resolves_its_own_service(string project, string name, string expected) =>
        Assert.That(Ask(project, name), Is.EqualTo(expected));

    [Test]
    public void Its_name_on_a_later_network_wins_even_without_a_task()
    {
        var own = new EndpointNames("own", []);
        Tell(own, ["db third_db third"]);
        Assert.That((Ask("third", "db"), Ask("third", "db.shared")), Is.EqualTo(("", Both)));
        Tell(own, ["db third_db third"], Db("third", 3));
        Assert.That(Ask("third", "db"), Is.EqualTo("10.9.0.3"));
    }

    [Test]
    public void A_project_can_give_a_name_up_but_keeps_all_while_it_is_taken_down()
    {
        Tell(_shared, ["db live_db live", "web test_web test"], s_live);
        Assert.That(Ask("test", "db"), Is.EqualTo("10.9.0.1"));
        Tell(_shared, ["db live_db live"], s_live);
        Assert.That(Ask("test", "db"), Is.Empty);
    }

    [Test]
    public void A_new_daemon_keeps_the_names_until_a_manager_has_spoken()
    {
        _shared = new("shared", [.. _resolver.Tables().Single().Added]);
        _resolver.Change(_shared.Update([s_live, s_test], null, default));
        Assert.That(Ask("test", "db"), Is.EqualTo("10.9.0.2"));
        Tell(_shared, ["db test_db test"], s_live, s_test);
        Assert.That(Ask("test", "db"), Is.EqualTo("10.9.0.2"));
        Tell(_shared, null, s_live, s_test);
        Assert.That(Ask("test", "db"), Is.EqualTo(Both), "Docker's manager would never correct them");
    }

    [TestCase("db", "10.9.0.2", "10.9.0.2")]
    [TestCase("box", "10.0.0.3", "10.0.0.2")]
    [TestCase("2.test_db", "10.0.0.3", "10.0.0.3")]
    [TestCase("tasks.db", "", "10.0.0.2")]
    public void A_starting_task_stands_in_until_one_is_healthy(string name, string alone, string besideHealthy)
    {
        string[] lines = ["db test_db test", "box tasks.test_db test"];
        var starting =
            Db("test", 3) with { VirtualIp = s_test.VirtualIp, TaskAliases = ["box", "2.test_db"], IsDisabled = true, IsStarting = true };
        Tell(_shared, lines, starting, s_test with { IsDisabled = true });
        Assert.That(Ask("test", name), Is.EqualTo(alone));

        Tell(_shared, lines, starting, s_test);
        Assert.That(Ask("test", name), Is.EqualTo(besideHealthy));

        Tell(_shared, lines, starting with { IsStarting = false });
        Assert.That(Ask("test", name), Is.Empty);
    }

    [Test]
    public void A_VIP_leads_to_starting_tasks_only_without_a_healthy_one([Values] bool isOtherStopping)
    {
        var sent = Db("test", 3) with { VirtualIp = s_test.VirtualIp, IsDisabled = true, IsStarting = true };
        var names = NetworkNames.Of(
            [EndpointRecords.ParseEndpoint("e3", EndpointRecords.ToBytes(sent))!, s_test with { IsDisabled = isOtherStopping }]);

        var chosen = names.VirtualServices[s_test.VirtualIp!].Backends.Single(backend => backend.Weight > 0);
        Assert.That(chosen.Ip, Is.EqualTo((isOtherStopping ? sent : s_test).Address));
    }

    [Test]
    public void Malformed_and_overlong_names_are_left_out()
    {
        var overlong = string.Join('.', Enumerable.Repeat("abcd", 50));
        Tell(_shared, ["db", "a..b x test", $"{overlong} x test", "db test_db test"], s_live, s_test);
        Assert.That(Ask("test", "db"), Is.EqualTo("10.9.0.2"));
    }

    [Test]
    public void Answering_allocates_nothing([Values("db", "live_db")] string name)
    {
        var (responder, exchange, query, handler) = (new DnsResponder(), new DnsExchange(seed: 1), Asking.Query(name), Show("test"));
        Assert.That(Enumerable.Range(0, 5).Min(_ => Allocated()), Is.Zero);

        long Allocated()
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            var answer = responder.RespondAsync(query, default, DnsTransport.Udp, handler, exchange);
            return answer.IsCompleted ? GC.GetAllocatedBytesForCurrentThread() - before : long.MaxValue;
        }
    }

    private static NetworkEndpoint Db(string project, byte n) =>
        new($"e{n}", $"{project}_db.1.x", $"{project}_db", project, new([10, 9, 0, n]), new([10, 0, 0, n]), [], ["db"], ["box"], false);

    private void Tell(EndpointNames network, string[]? lines, params NetworkEndpoint[] endpoints)
    {
        network.Projects.Update(lines is null ? null : new() { Names = { lines } });
        _resolver.Change(network.Update([.. endpoints], [], default));
    }

    private IDnsHandler Show(string project) => _resolver.Show(
        "task", [new() { Id = "shared", Name = "shared", Project = project }, new() { Id = "own", Name = "own", Project = project }], null);

    private string Ask(string project, string name)
    {
        var answer = Asking.Show(Asking.Ask(Show(project), Asking.Query(name)));
        Assert.That(answer, Does.StartWith("NoError"));
        return string.Join(',', answer.Split(" |").Skip(1).Select(record => record.Split(' ', 5)[4]).Order());
    }
}
