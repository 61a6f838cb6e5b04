using SwarmNet.Cli.Tests;

namespace SwarmNet.Cluster.Tests;

[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class TopTests
{
    [Test]
    public async Task Somebody_on_a_terminal_finds_the_trouble_looks_into_a_task_and_scales()
    {
        const string Back = "Any key leads back", Screen = "q quit";
        await using var lab = await LabHarness.SwarmAsync(2, "top");
        await lab.ServeAsync("node1", "web", "1/1", "--constraint", "node.hostname==node2", "--hostname", "{{.Node.Hostname}}", "busybox", "sh", "-c", "echo listening; exec sleep 1d");
        Assert.That((await lab.SwarmAsync("node1", "top")).Error, Does.Contain("needs a terminal"));
        using var top = await PseudoTerminal.StartAsync(LabHarness.Binary, "-H", "unix://" + lab.Socket("node1"), "top");
        top.WaitFor("1/1");

        await lab.ServeAsync("node1", "db", "0/1", "--constraint", "node.labels.disk==ssd", "busybox", "sleep", "1d");
        top.WaitFor("!1");
        top.Type("gw", until: Back);
        Assert.That(top.Screen, Does.Contain("needs node.labels.disk==ssd"));
        top.Type(" ", until: Screen);
        top.Type("/web\rl", until: "listening");
        top.Type("\u0003", until: Screen);
        top.Type("\re", until: "/ #");
        top.Type("echo on $(hostname); exit\r", until: Back);
        Assert.That(top.Screen, Does.Contain("on node2"));
        top.Type(" ", until: Screen);

        await lab.KillAsync("node1");
        top.WaitFor("Not connected");
        await lab.StartAsync("node1");
        top.Type("1Gs2\r", until: Back);
        top.Type(" ", until: "2/2");
        top.Type("q");
        await top.WaitForExitAsync();
        Assert.That(top.Screen, Does.Contain("\e[?1049l"));
        Assert.That(top.ShowsTyping, Is.True);
    }
}
