namespace SwarmNet.Cli.Tests;

[TestFixture]
internal sealed class AccessTests
{
    [TestCase("-H tcp://192.0.2.1:2375", "x", "without verified TLS")]
    [TestCase("--tls -H tcp://192.0.2.1:2376", "x", "without verified TLS")]
    [TestCase("-H unix:///nonexistent", "", "holds no token")]
    public void A_token_is_neither_shown_to_a_network_nor_left_out(string flags, string token, string sentence) => Assert.That(
        new Cli { Environment = new Dictionary<string, string> { ["SWARM_TOKEN"] = token } }.Run(null, [.. flags.Split(' '), "access", "whoami"]).Error, Does.Contain(sentence));

    [TestCase(201, 3)]
    [TestCase(409, 0)]
    public void Certificates_are_left_for_a_grant_that_was_made_and_are_never_overwritten(int status, int files)
    {
        var folder = Directory.CreateTempSubdirectory("swarm-cli-");
        using var engine = new CannedEngine().On("GET /swarm", """{"TLSInfo":{"TrustRoot":"root"}}""").On("POST /swarmnet/access/create", "{}", status);
        new Cli().Run(engine, "access", "create", "ana", "--cert-dir", folder.FullName);
        Assert.That(new Cli().Run(engine, "access", "create", "bob", "--cert-dir", folder.FullName).ExitCode, Is.EqualTo(1));
        Assert.That(folder.GetFiles().Select(file => file.UnixFileMode), Is.EqualTo(Enumerable.Repeat(UnixFileMode.UserRead | UnixFileMode.UserWrite, files)));
        folder.Delete(recursive: true);
    }

    [Test]
    public void A_join_token_that_is_withheld_is_an_error_and_not_an_empty_line()
    {
        using var engine = new CannedEngine().On("GET /swarm", "{}");
        Assert.That(new Cli().Run(engine, "join-token", "-q", "worker").Error, Does.Contain("the role admin alone"));
    }

    [Test]
    public void The_audit_log_steers_no_terminal_and_says_what_is_missing()
    {
        using var engine = new CannedEngine().On(
            "GET /swarmnet/audit?tail=100&who=&since=&until=", """{"Entries":[{"Request":"GET /\u001b[2J\n","Status":401}],"Missing":[{"Node":"node2","Reason":"it is down"}]}""");
        Assert.That(
            new Cli().Run(engine, "audit", "--format", "{{.Outcome}} {{.What}}"),
            Is.EqualTo(new Cli.Result(1, "refused GET /\\u001b[2J\\u000a\n", "entries of node2 are missing: it is down\n")));
    }
}
