using Microsoft.Playwright;
using SwarmNet.Perf.Page;
using NodeState = SwarmNet.Protocol.NodeState;
using TaskState = SwarmNet.Protocol.TaskState;

namespace SwarmNet.Cluster.Tests;

/// <summary>The page on a simulated swarm; needs no lab.</summary>
[Category("Slow")]
[Parallelizable]
[Category("Long")]
public sealed class LargePageTests
{
    [Test]
    public async Task A_hundred_nodes_with_five_thousand_tasks_are_shown_and_followed()
    {
        await using var swarm = new SimulatedSwarm();
        await swarm.StartApiAsync();
        using var ui = new UiProcess(LabHarness.Binary, swarm.Socket);
        await using var chromium = await Chromium.StartAsync();
        var page = await chromium.OpenAsync(await ui.NextLinkAsync());
        await page.CountAsync(".node", 100);
        await page.CountAsync("#nodes .task.ok", 5000);

        await swarm.ReportAsync(3741, TaskState.Failed, "task: non-zero exit (137)");
        await swarm.ReportAsync(1204, TaskState.Starting);
        await swarm.RemoveAsync(7);
        await page.CountAsync("#nodes .task.ok", 4997);
        await page.ReadAsync(".node:first-child", "node42");
        await page.ReadAsync("#troubles", "shop_db");
        await page.EmulateMediaAsync(new() { ColorScheme = ColorScheme.Dark });
        await page.PictureAsync("large");

        await UseTheKeyboardAsync(page);
        await DrawCirclesAsync(page);
        await UseAPhoneAsync(page);

        // What happens while the daemon is away is not missed, and a name is never markup.
        const string Hostile = "<img src=x onerror=alert(1)>";
        await swarm.StopApiAsync();
        await page.ReadAsync("#stale", "This is the swarm as of");
        await swarm.RemoveAsync(3741);
        await swarm.ChangeNodeAsync(77, node => (node.Description.Hostname, node.Status.State) = (Hostile, NodeState.Down));
        await swarm.StartApiAsync();
        await page.ReadAsync(".node:first-child", Hostile);
        await page.CountAsync("#stale:visible, #nodes .task.bad, #columns img", 0);

        await swarm.StopApiAsync();
        await swarm.StartApiAsync("nobody leads");
        await page.ReadAsync("#stale", "out of date: nobody leads");
        Assert.That(chromium.Errors, Is.Empty);
    }

    private static async Task UseTheKeyboardAsync(IPage page)
    {
        await page.Keyboard.PressAsync("/");
        await page.Keyboard.InsertTextAsync("shop_d");
        await page.CountAsync("#nodes .task", 50);
        foreach (var key in new[] { "Tab", "Tab", "Tab", "Enter" })
        {
            await page.Keyboard.PressAsync(key);
        }

        await page.ReadAsync("#why", "137");
        await page.Locator("#filter").FillAsync("");
        await page.CountAsync("#nodes .task", 4999);
        await page.CountAsync(".task.chosen", 50);
        await page.PictureAsync("chosen");
        await page.Locator("#panel").PressAsync("Escape");
        await page.CountAsync("#panel:visible, .task.chosen", 0);
    }

    /// <summary>Simulated nodes have no connections, so this one answer is the test's.</summary>
    private static async Task DrawCirclesAsync(IPage page)
    {
        var edges = "ab bc ca cc cd dc ee".Split(' ').Select(pair => $$"""{"From":"{{pair[0]}}","To":"{{pair[1]}}","Protocol":"tcp","Port":80,"Connections":3}""");
        var traffic = $$"""{"At":"2026-01-01T00:00:00Z","Edges":[{{string.Join(',', edges)}}],"Missing":[{"Node":"node9","Reason":"it is down"}]}""";
        Assert.That(await page.EvaluateAsync<int>("performance.getEntriesByName(`${origin}/api/traffic`).length"), Is.Zero, "asked while not shown");
        await page.RouteAsync("**/api/traffic", route => route.FulfillAsync(new() { Body = traffic }));
        await page.FollowAsync("#views", "Traffic");
        await page.ReadAsync("#traffic-view", "node9: it is down");
        await page.CountAsync(".arrow", 7);
        Assert.That(await page.Locator(".box rect").EvaluateAllAsync<string[]>("boxes => boxes.map(box => box.outerHTML)"), Has.Length.EqualTo(5).And.Unique);
        await page.PictureAsync("circles");
        await page.FollowAsync("#views", "Map");
    }

    private static async Task UseAPhoneAsync(IPage page)
    {
        await page.SetViewportSizeAsync(375, 720);
        await page.Locator("#theme").ClickAsync();
        await Assertions.Expect(page.Locator("header")).ToHaveCSSAsync("background-color", "rgb(255, 255, 255)");
        await page.PictureAsync("phone");
        Assert.That(await page.EvaluateAsync<int>("Math.max(...[...document.querySelectorAll('html, main')].map(area => area.scrollWidth))"), Is.EqualTo(375));
        await page.Locator("#nodes .task.bad").ClickAsync();
        await page.ReadAsync("#why", "137");
        await page.PictureAsync("phone-why");
        await page.Locator(".close").ClickAsync();
    }
}
