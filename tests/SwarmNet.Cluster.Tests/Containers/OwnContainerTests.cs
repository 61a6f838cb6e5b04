using SwarmNet.Engine.Tests;

namespace SwarmNet.Cluster.Tests;

/// <summary>Containers that people run themselves, on a host that is in no swarm, by the stock <c>docker</c> command.</summary>
/// <remarks>With the own engine always: a Docker engine would be passed every request, and be what is tested.</remarks>
[Category("Kernel")]
[Category("Peers")]
[Category("Slow")]
[Parallelizable]
public sealed class OwnContainerTests
{
    private const string Serve = "hostname >/var/www/index.html; exec httpd -f -p 80 -h /var/www";

    [Test]
    public async Task Output_reaches_the_hosts_journal_and_a_syslog_server_that_starts_later()
    {
        await using var lab = await LabHarness.UpAsync(1, "output", engine: "own");
        await lab.ImportAsync("node1");
        using var folder = new TemporaryFolder();
        (await lab.OnAsync("node1", "sh", "-c", $"/usr/lib/systemd/systemd-journald </dev/null >{folder["journald.log"]} 2>&1 & echo $! >{folder["journald.pid"]}")).Ok();
        await File.WriteAllTextAsync(folder["rsyslog.conf"], $$"""
            module(load="imtcp")
            input(type="imtcp" port="514")
            template(name="fields" type="string" string="%syslogfacility-text%.%syslogseverity-text% %hostname% %programname%%msg%\n")
            action(type="omfile" file="{{folder["received"]}}" template="fields")
            """);
        try
        {
            foreach (var driver in new[] { "--log-driver journald --log-opt labels=team", "--log-driver syslog --log-opt syslog-address=tcp://10.77.0.1 --log-opt tag={{.Name}} --log-opt syslog-facility=local1" })
            {
                string[] run = ["run", "-d", "--name", driver.Split(' ')[1], "--label", "team=shop", .. driver.Split(' '), "busybox", "sh", "-c", "echo one; echo two >&2; sleep 1000"];
                (await lab.DockerAsync("node1", run)).Ok();
            }

            await LabHarness.UntilAsync(async () => (await lab.OnAsync("node1", "journalctl", "-o", "cat", "--output-fields=MESSAGE,TEAM", "CONTAINER_NAME=journald")).Lines.Order().SequenceEqual(["one", "shop", "shop", "two"]), "the journal has it");
            await LabHarness.UntilAsync(
                async () => (await lab.DockerAsync("node1", "logs", "syslog")).Ok().Output == "one\n", "it can be read on the host, too");

            (await lab.OnAsync("outside", "sh", "-c", $"rsyslogd -n -f {folder["rsyslog.conf"]} -i {folder["rsyslog.pid"]} </dev/null >{folder["rsyslog.log"]} 2>&1 &")).Ok();
            await LabHarness.UntilAsync(() => Task.FromResult(File.Exists(folder["received"]) && File.ReadAllLines(folder["received"]).Order().SequenceEqual(["local1.err node1 syslog two", "local1.info node1 syslog one"])), "the server has it");
            (await lab.DockerAsync("node1", "rm", "-f", "journald", "syslog")).Ok();
        }
        finally
        {
            await lab.OnAsync("node1", "sh", "-c", $"kill $(cat {folder["journald.pid"]})");
            await lab.OnAsync("outside", "sh", "-c", $"kill $(cat {folder["rsyslog.pid"]})");
        }
    }

    [Test]
    public async Task They_have_the_links_and_addresses_that_they_were_given()
    {
        await using var lab = await LabHarness.UpAsync(1, "links", engine: "own");
        await lab.ImportAsync("node1");
        await DockerAsync("run", "-d", "--name", "db", "--expose", "5432", "-e", "USER=me", "busybox", "sleep", "1000");
        await DockerAsync("run", "-d", "--name", "web", "--link", "db:store", "--mac-address", "02:42:ac:11:00:0a", "busybox", "sleep", "1000");

        var address = await DockerAsync("inspect", "-f", "{{.NetworkSettings.IPAddress}}", "db");
        Assert.That(await DockerAsync("exec", "web", "nslookup", "store"), Does.Contain(address));
        Assert.That(await DockerAsync("exec", "web", "env"), Does.Contain($"STORE_PORT=tcp://{address}:5432").And.Contain("STORE_ENV_USER=me"));
        Assert.That(await DockerAsync("exec", "web", "cat", "/sys/class/net/eth0/address"), Is.EqualTo("02:42:ac:11:00:0a"));
        Assert.That(await DockerAsync("exec", "web", "ping", "-c", "1", "-W", "5", "store"), Does.Contain(" 0% packet loss"));

        // Its address is another one after this.
        await DockerAsync("stop", "-t", "0", "db");
        await DockerAsync("run", "-d", "--name", "other", "busybox", "sleep", "1000");
        await DockerAsync("start", "db");
        Assert.That(await DockerAsync("exec", "web", "nslookup", "store"), Does.Contain(await DockerAsync("inspect", "-f", "{{.NetworkSettings.IPAddress}}", "db")));
        await DockerAsync("rm", "--link", "web/store");
        Assert.That((await lab.DockerAsync("node1", "exec", "web", "nslookup", "store")).ExitCode, Is.Not.Zero);

        await DockerAsync("network", "create", "--ipv6", "--subnet", "fd00:28::/64", "--subnet", "172.28.0.0/16", "--ip-range", "172.28.5.0/30", "--aux-address", "printer=172.28.5.1", "shop");
        await DockerAsync("run", "-d", "--name", "shop", "--network", "shop", "--link", "later:soon", "--mac-address", "02:42:ac:11:00:0b", "busybox", "sleep", "1000");
        await DockerAsync("run", "-d", "--name", "later", "--network", "shop", "--ip", "172.28.9.9", "busybox", "sleep", "1000");
        Assert.That(await DockerAsync("inspect", "-f", "{{.NetworkSettings.Networks.shop.IPAddress}} {{.NetworkSettings.Networks.shop.MacAddress}}", "shop"), Is.EqualTo("172.28.5.2 02:42:ac:11:00:0b"));
        Assert.That(await DockerAsync("exec", "shop", "ping", "-4", "-c", "1", "-W", "5", "soon"), Does.Contain("172.28.9.9").And.Contain(" 0% packet loss"));
        Assert.That(await DockerAsync("exec", "shop", "ping", "-6", "-c", "1", "-W", "5", "soon"), Does.Contain("fd00:28::ac1c:909").And.Contain(" 0% packet loss"));
        Assert.That(await DockerAsync("exec", "shop", "ping", "-6", "-c", "1", "-W", "5", "later"), Does.Contain("fd00:28::ac1c:909").And.Contain(" 0% packet loss"));
        await DockerAsync("rm", "-f", "web", "db", "other", "shop", "later");

        async Task<string> DockerAsync(params string[] arguments) => (await lab.DockerAsync("node1", arguments)).Ok().Text;
    }

    [Test]
    public async Task They_outlive_the_daemon_and_come_back_with_the_machine_as_they_were_told()
    {
        await using var lab = await LabHarness.UpAsync(1, "own", engine: "own");

        // As a host is that has Docker, or ufw.
        (await lab.OnAsync("node1", "iptables", "-P", "FORWARD", "DROP")).Ok();
        await lab.ImportAsync("node1");
        await DockerAsync("network", "create", "shop");
        await DockerAsync("run", "-d", "--name", "web", "--hostname", "web", "--network", "shop", "-p", "8080:80", "--restart", "always", "busybox", "sh", "-c", Serve);
        await DockerAsync("run", "-d", "--name", "db", "--network", "shop", "--network-alias", "store", "busybox", "sleep", "1000");
        await DockerAsync("run", "-dit", "--name", "shell", "busybox", "sh");
        await DockerAsync("run", "-d", "--name", "ends", "busybox", "sh", "-c", "while ! [ -e /go ]; do sleep 0.1; done; echo last; exit 42");
        Assert.That((await lab.DockerAsync("node1", "run", "--rm", "busybox", "sh", "-c", "exit 7")).ExitCode, Is.EqualTo(7));
        await DockerAsync("run", "-d", "--name", "brief", "busybox", "sleep", "1000");
        Assert.That((await lab.DockerAsync("node1", "exec", "-w", "/nowhere", "brief", "pwd")).ExitCode, Is.EqualTo(127));
        await DockerAsync("rm", "-f", "brief");
        foreach (var name in new[] { "db", "store", "db.shop" })
        {
            Assert.That(await DockerAsync("exec", "web", "nslookup", name), Does.Contain(await AddressAsync("db", "shop")), name);
        }

        Assert.That(await PageAsync(), Is.EqualTo("web"));
        Assert.That(await TypeAsync("got 42", "x=$((40 + 2))", "echo got $x"), Does.Contain("got 42"));

        var (ends, web) = (await PidAsync("ends"), await PidAsync("web"));
        await lab.KillAsync("node1");
        (await lab.OnAsync("node1", "sh", "-c", $"touch /proc/{ends}/root/go; kill -9 {web}; while kill -0 {ends}; do sleep 0.1; done 2>/dev/null")).Ok();
        await lab.StartAsync("node1");

        Assert.That(await DockerAsync("inspect", "-f", "{{.State.Status}} {{.State.ExitCode}}", "ends"), Is.EqualTo("exited 42"));
        Assert.That(await DockerAsync("logs", "ends"), Is.EqualTo("last"));
        Assert.That(await TypeAsync("still 42", "echo still $x"), Does.Contain("still 42"), "the same shell on the same terminal");
        await LabHarness.UntilAsync(async () => await PageAsync() == "web", "what ended meanwhile is started again");
        Assert.That(await DockerAsync("exec", "web", "nslookup", "db"), Does.Contain(await AddressAsync("db", "shop")), "names are answered again");

        (await lab.LabAsync(60, "stop", "--power-off", "node1")).Ok();
        await lab.StartAsync("node1");
        await LabHarness.UntilAsync(async () => await PageAsync() == "web", "the machine has started, and so has what shall always run");
        Assert.That((await DockerAsync("ps", "--format", "{{.Names}}")), Is.EqualTo("web"));

        await DockerAsync("rm", "-f", "web");
        await DockerAsync("network", "rm", "shop"); // the containers that the power cut has ended hold no address
        await DockerAsync("rm", "db", "shell", "ends");
        Assert.That(await PageAsync(), Is.Empty);

        async Task<string> DockerAsync(params string[] arguments) => (await lab.DockerAsync("node1", arguments)).Ok().Text;

        Task<string> AddressAsync(string container, string network) => DockerAsync("inspect", "-f", $"{{{{.NetworkSettings.Networks.{network}.IPAddress}}}}", container);

        Task<string> PidAsync(string container) => DockerAsync("inspect", "-f", "{{.State.Pid}}", container);

        async Task<string> PageAsync() => (await lab.OnAsync("outside", "curl", "-s", "-m", "3", "http://10.77.0.11:8080/")).Text;

        // Types lines into the container's own terminal, and the keys to leave it once the answer is on the screen.
        async Task<string> TypeAsync(string answer, params string[] lines)
        {
            var typing = string.Concat(lines.Select(line => $"sleep 0.5; echo '{line}'; "));
            var waiting = $"for i in $(seq 600); do grep -qs '{answer}' $0 && break; sleep 0.1; done; ";
            var session = $"({typing}{waiting}printf '\\020\\021'; sleep 1) | script -qfec 'docker attach shell' $0";
            return (await lab.OnAsync("node1", "sh", "-c", session, Path.Combine(lab.Folder, "screen"))).Output;
        }
    }
}
