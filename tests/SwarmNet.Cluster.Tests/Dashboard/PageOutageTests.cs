using Microsoft.Playwright;
using SwarmNet.Perf.Page;

namespace SwarmNet.Cluster.Tests;

/// <summary>The dashboard through a manager's restart and a node's loss, beside the command line's answers.</summary>
[Category("Kernel")]
[Category("Long")]
[Parallelizable]
public sealed class PageOutageTests
{
    private LabHarness _lab = null!;

    [Test]
    public async Task Each_view_shows_the_present_or_says_that_it_does_not()
    {
        await using var lab = _lab = await LabHarness.SwarmAsync(2, "outage");
        await lab.ServeAsync(
            "node1", "db", "1/1", "--init", "--constraint", "node.role==worker", "--mount", "src=data,dst=/data", "busybox",
            "sh", "-c", "date > /data/row; seq 1200; exec sleep 1d");
        await lab.ServeAsync("node1", "web", "1/1", "--init", "--constraint", "node.role==manager", "busybox", "sleep", "1d");
        using var ui = new UiProcess(LabHarness.Binary, lab.Socket("node1"), "--write");
        await using var chromium = await Chromium.StartAsync();
        var page = await chromium.OpenAsync(await ui.NextLinkAsync());
        await page.CountAsync(".node", 2);

        var logs = await OpenLogsAsync(page, tabs: 6);
        await ChangeBesideLogsAsync(page);
        await RestartManagerAsync(page, logs[0]);
        await Task.WhenAll(logs.Select(tab => tab.CloseAsync()));
        await ListTroubleAsync(page);
        await PublishDeadPortAsync(page);
        await RefusePlanAsync(page);
        await LoseNodeAsync(page);
        await FailOpenTaskAsync(page);
        await RemoveOpenServiceAsync(page);

        Assert.That(chromium.Errors, Is.Empty);
    }

    private static async Task<List<IPage>> OpenLogsAsync(IPage page, int tabs)
    {
        await page.FollowAsync("#services", "db");
        await page.FollowAsync("#panel", "Logs");
        List<IPage> opened = [];
        while (opened.Count < tabs)
        {
            opened.Add(await page.RunAndWaitForPopupAsync(() => page.EvaluateAsync("() => { open(location.href); }")));
            await opened[^1].CountAsync(".log p", 1000);
        }

        return opened;
    }

    private async Task ChangeBesideLogsAsync(IPage page)
    {
        await page.FollowAsync("#services", "web");
        await page.ReadAsync("#panel h2", "web");
        await page.FollowAsync("#panel", "Overview");
        await page.GetByLabel("Replicas").FillAsync("2");
        await page.PushAsync("Scale");
        await page.ReadAsync("#panel", "Scaled to 2");
        await _lab.ReplicasAsync("web", "2/2");

        await SwarmAsync("service", "scale", "-d", "web=3");
        await Assertions.Expect(page.GetByLabel("Replicas")).ToHaveValueAsync("3");
        await page.PushAsync("Roll back");
        await page.ReadAsync("#actions", "The replicas return from 3 to 2.");
        await page.PushAsync("Cancel");
    }

    private async Task RestartManagerAsync(IPage page, IPage logs)
    {
        await page.FollowAsync("#views", "Volumes");
        await page.ReadAsync("#volumes-view table", "datadb.1node2current");
        await _lab.KillAsync("node1");
        await page.ReadAsync("#pulse", "stale");
        await logs.ReadAsync("#panel", "Reconnecting");

        await _lab.StartAsync("node1");
        await page.ReadAsync("#pulse", "live");
        await page.CountAsync("#volumes-view .note.warn:visible", 0);
        await _lab.ReplicasAsync("db", "1/1");
        (await _lab.InServiceAsync("db", "sh", "-c", "echo after the restart >/proc/1/fd/1")).Ok();
        await logs.ReadAsync(".log", "after the restart");
    }

    private async Task ListTroubleAsync(IPage page)
    {
        await page.GetByRole(AriaRole.Searchbox).FillAsync("nothing");
        await page.ReadAsync("#volumes-view", "No volume matches the filter.");
        await page.GetByRole(AriaRole.Searchbox).FillAsync("");

        await page.FollowAsync("#views", "Map");
        await SwarmAsync("service", "create", "-d", "--name", "slow", "--init", "--health-cmd", "false", "--health-start-period", "1h", "busybox", "sleep", "1d");
        await page.FollowAsync("#services", "slow");
        await page.ReadAsync("#panel .measured", "starting");
        await page.ReadAsync("#totals", "2 / 3 services fine");

        string[] broken = [.. Enumerable.Range(1, 7).Select(number => $"broken{number}")];
        foreach (var name in broken)
        {
            await SwarmAsync("service", "create", "-d", "--name", name, "--constraint", "node.labels.none==1", "busybox");
        }

        await page.PushAsync("Show 2 more");
        await page.CountAsync("#troubles a", broken.Length);
        await SwarmAsync(["service", "rm", "slow", .. broken]);
    }

    private async Task PublishDeadPortAsync(IPage page)
    {
        await _lab.ServeAsync("node1", "deaf", "3/3", "--init", "--replicas", "3", "--publish", "8080:80", "busybox", "sleep", "1d");
        await page.CountAsync("#nodes .node .sign.bad", 2);
        await page.ReadAsync("#troubles a:first-child", "deaftarget port 80/tcp of service deaf: nothing listens");
        await page.CountAsync("#troubles a", 1);
        await SwarmAsync("service", "rm", "deaf");
    }

    private static async Task RefusePlanAsync(IPage page)
    {
        await page.FollowAsync("#views", "Deploy");
        await page.GetByLabel("Stack name").FillAsync("shop");
        await page.GetByLabel("Compose file").FillAsync("services: {web: {build: .}}");
        await page.PushAsync("Show plan");
        await page.ReadAsync("#plan", "This page has no flags. To use one, deploy the same file with the command swarm stack deploy.");
    }

    private async Task FailOpenTaskAsync(IPage page)
    {
        await _lab.ServeAsync(
            "node1", "frail", "1/1", "--init", "--constraint", "node.role==manager", "busybox",
            "sh", "-c", "until [ -e /fail ]; do sleep 0.2; done; exit 3");
        await page.FollowAsync("#services", "frail");
        await page.FollowAsync("#panel", "frail.1");
        await page.ReadAsync("#panel dl", "Staterunning");
        await _lab.InServiceAsync("frail", "touch", "/fail");
        await page.ReadAsync("#panel", "This task has ended.");
        await page.ReadAsync("#panel dl", "Stateended");
        await page.ReadAsync("#why", "non-zero exit (3)");
        await page.CountAsync("#panel .sign.ok", 0);
    }

    private async Task LoseNodeAsync(IPage page)
    {
        await page.FollowAsync("#views", "Volumes");
        await page.ReadAsync("#volumes-view table", "node2current");
        (await _lab.LabAsync(60, "stop", "--power-off", "node2")).Ok();
        await page.ReadAsync("#volumes-view table", "unknown (was current)");
        await page.ReadAsync("#volumes-view .note.warn", "node2");

        await page.FollowAsync("#views", "Map");
        await page.ReadAsync("#troubles a:first-child", "node2");
        Assert.That(await SwarmAsync("node", "ls", "--format", "{{.Hostname}} {{.Status}}"), Does.Contain("node2 Down"));
        await page.FollowAsync("#services", "db");
        await page.ReadAsync("#panel h2", "db");
        await page.ReadAsync("#panel", "unknown (was running) on node2");
        await page.CountAsync("#panel .measured .sign.ok", 0);

        await page.FollowAsync("#views", "Volumes");
        await _lab.StartAsync("node2");
        await page.ReadAsync("#volumes-view table", "node2current");
        await page.CountAsync("#volumes-view .note.warn:visible", 0);
    }

    private async Task RemoveOpenServiceAsync(IPage page)
    {
        await page.FollowAsync("#services", "web");
        await page.ReadAsync("#actions", "Restart");
        await SwarmAsync("service", "rm", "web");
        await page.ReadAsync("#panel", "This service has been removed.");
        await page.CountAsync("#panel button:visible", 0);
    }

    private async Task<string> SwarmAsync(params string[] arguments) => (await _lab.SwarmAsync("node1", arguments)).Ok().Text;
}
