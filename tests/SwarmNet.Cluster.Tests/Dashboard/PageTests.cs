using System.Net.Sockets;
using Microsoft.Playwright;
using SwarmNet.Perf.Page;

namespace SwarmNet.Cluster.Tests;

/// <summary><c>swarm ui</c> on a lab, used in Chromium as a person would.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class PageTests
{
    private const string Shop = """
        x-server: &server
          image: busybox
          pull_policy: never
          stop_signal: SIGKILL
          command: httpd -f -p 80 -h /etc
        services:
          web:
            <<: *server
            command: sh -c 'httpd -h /etc; while sleep 1; do for s in api search; do wget -qO- $$s/hostname; done; done'
            ports: ["8080:80"]
            deploy: {replicas: 2}
          api:
            <<: *server
            deploy: {placement: {constraints: [node.role == worker]}}
          search:
            <<: *server
            volumes: ["index:/index"]
            deploy: {x-volume-policy: stay, placement: {constraints: [node.role == worker]}}
          reports:
            <<: *server
            deploy: {placement: {constraints: [node.labels.disk == $DISK]}}
        volumes: {index: {}}
        """;

    [Test]
    public async Task A_person_deploys_looks_asks_and_reaches_in()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "page");
        using var ui = new UiProcess(LabHarness.Binary, lab.Socket("node1"), "--write");
        await using var chromium = await Chromium.StartAsync();
        var page = await chromium.OpenAsync(await ui.NextLinkAsync());
        await page.CountAsync(".node", 2);
        Assert.That(page.Url, Does.Not.Contain("link"));

        await DeployAsync(page);
        await page.FollowAsync("#troubles", "shop_reports");
        await page.ReadAsync("#why", "node.labels.disk");
        await page.PictureAsync("why");

        await ScaleAsync(page, 4);
        await page.CountAsync(".task.ok.chosen", 4);
        await page.FollowAsync("#panel", "History");
        await page.ReadAsync(".timeline", "2 → 4 replicas");
        await page.PictureAsync("history");

        await UseTerminalAndLogsAsync(page, lab);
        await lab.AnswerersAsync("http://10.77.0.11:8080/hostname", 4);

        // An ended connection leaves the map after 10 s.
        using (var outside = Linux.NetworkNamespace.Open(Path.Combine(lab.Folder, "switch.netns")))
        using (var open = outside.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream))
        {
            await open.ConnectAsync(System.Net.IPEndPoint.Parse("10.77.0.11:8080"));
            await page.FollowAsync("#views", "Traffic");
            await page.ReadAsync(".graph", "shop_web → shop_api");
            await page.ReadAsync(".graph", "outside → shop_web");
            await page.PictureAsync("traffic");
        }

        await OperateAsync(page, lab);
        await page.PushAsync("Sign out");
        await page.ReadAsync("#by-link", "Each link works once");

        await OnlyReadAsync(page, lab);
        await SignInAsync(page, lab);
        Assert.That(chromium.Errors, Is.Empty);
    }

    private static async Task OperateAsync(IPage page, LabHarness lab)
    {
        await page.FollowAsync("#views", "Volumes");
        await page.ReadAsync("#volumes-view table", "shop_indexshop_search.1node2current");
        await page.PictureAsync("volumes");
        await page.FollowAsync("#views", "Map");
        await SwarmAsync("service", "create", "-q", "--no-resolve-image", "--name", "once", "--mode", "replicated-job", "busybox", "true");
        await page.ReadAsync("#services", "1 done");
        await page.CountAsync("#nodes .task[title^=once]", 0);

        await SwarmAsync("service", "update", "-d", "--accept-from", "reports", "shop_api");
        await page.FollowAsync("#troubles", "the network policy denies shop_web → shop_api on 80/tcp");
        await page.ReadAsync("#panel", "accept-from: reports");
        await page.ReadAsync("#panel .measured", "% CPU, ");
        await page.PictureAsync("denied");
        await page.PushAsync("Roll back");
        await page.ReadAsync("#actions", "These return too: swarmnet.accept-from");
        await page.PushAsync("Confirm");
        await page.ReadAsync("#actions", "The rollback has begun.");
        await page.CountAsync("#panel dt:text-is('Rules')", 0);
        await ActAsync("Restart", "The restart has begun.");
        Assert.That(await SwarmAsync("service", "inspect", "-f", "{{.Spec.TaskTemplate.ForceUpdate}}", "shop_api"), Is.EqualTo("1"));

        await page.SetViewportSizeAsync(390, 800);
        await page.Keyboard.PressAsync("Escape");
        await page.FollowAsync("#nodes", "node2");
        await page.PushAsync("Drain");
        await page.ReadAsync("#actions", "shop_index");
        await page.PictureAsync("phone-drain");
        await page.PushAsync("Confirm");
        await page.ReadAsync("#panel dl", "ready, drain");
        await ActAsync("Activate", "It takes tasks again.");
        await page.Keyboard.PressAsync("Escape");
        await page.FollowAsync("#views", "Volumes");
        await page.ReadAsync("#volumes-view table", "shop_index");
        await page.PictureAsync("phone-volumes");
        Assert.That(await page.EvaluateAsync<int>("document.documentElement.scrollWidth"), Is.EqualTo(390));
        await page.SetViewportSizeAsync(1280, 800);
        await lab.ReplicasAsync("shop_api", "1/1");

        await SwarmAsync("update", "--wireguard");
        await page.FollowAsync("#views", "Map");
        await page.FollowAsync("#nodes", "node1");
        await page.ReadAsync("#paths", "node2direct");
        await page.PictureAsync("paths");

        async Task<string> SwarmAsync(params string[] arguments) => (await lab.OnAsync("node1", ["swarm", .. arguments])).Ok().Text;

        async Task ActAsync(string button, string outcome)
        {
            await page.PushAsync(button);
            await page.PushAsync("Confirm");
            await page.ReadAsync("#actions", outcome);
        }
    }

    private static async Task DeployAsync(IPage page)
    {
        await page.FollowAsync("#views", "Deploy");
        await PlanAsync(page, "shop");
        await page.ReadAsync("#plan", "+ service shop_web: create");
        await page.PictureAsync("deploy");
        await page.CountAsync("#services a", 0);
        await page.PushAsync("Deploy this plan");
        await page.FollowAsync("#plan", "Watch its tasks");
        await page.CountAsync("#nodes .task.ok", 4);
    }

    private static async Task PlanAsync(IPage page, string stack)
    {
        await page.GetByLabel("Stack name").FillAsync(stack);
        await page.GetByLabel("Compose file").FillAsync(Shop);
        await page.GetByLabel("Variables").FillAsync("DISK=ssd");
        await page.PushAsync("Show plan");
    }

    private static async Task ScaleAsync(IPage page, int replicas)
    {
        await page.FollowAsync("#services", "shop_web");
        await page.ReadAsync("#panel h2", "shop_web");
        await page.GetByLabel("Replicas").FillAsync($"{replicas}");
        await page.PushAsync("Scale");
        await page.ReadAsync("#panel", $"Scaled to {replicas}");
    }

    /// <summary>The task is on the other node.</summary>
    private static async Task UseTerminalAndLogsAsync(IPage page, LabHarness lab)
    {
        await page.FollowAsync("#services", "shop_api");
        await page.ReadAsync("#panel h2", "shop_api");
        await page.FollowAsync("#panel", "Terminal");
        var screen = page.FrameLocator("iframe").Locator(".xterm-rows");
        await OpenShellAsync();
        await TypeAsync("seq 100000; echo flood$?", "flood0"); // more than is sent without the browser's answers
        await TypeAsync("exit", "[ended]");
        await OpenShellAsync();
        await TypeAsync("ls /; stty size | sed s/^/size=/", $"size={await screen.Locator("> div").CountAsync()} ");
        await page.PictureAsync("terminal");
        await TypeAsync("""exec sh -c 'trap "echo hung up >/proc/1/fd/1; exit" HUP; echo trap$?; while sleep 1; do :; done'""", "trap0");

        await page.FollowAsync("#panel", "Logs");
        await page.ReadAsync(".log", "shop_api.1 hung up");
        (await lab.InServiceAsync("shop_api", "sh", "-c", "(seq 1500; echo '<img src=x onerror=alert(1)>') >/proc/1/fd/2")).Ok();
        await page.ReadAsync(".log", "shop_api.1 <img src=x");
        await page.CountAsync(".log p", 1000);
        await page.PictureAsync("logs");

        async Task OpenShellAsync()
        {
            await page.PushAsync("Open shell");
            await Assertions.Expect(screen).ToContainTextAsync("#");
        }

        async Task TypeAsync(string command, string answer)
        {
            await page.Keyboard.InsertTextAsync(command);
            await page.Keyboard.PressAsync("Enter");
            await Assertions.Expect(screen).ToContainTextAsync(answer);
        }
    }

    /// <summary>The page offers no change; made to believe that it may, it is refused.</summary>
    private static async Task OnlyReadAsync(IPage page, LabHarness lab)
    {
        using var ui = new UiProcess(LabHarness.Binary, lab.Socket("node1"));
        await page.GotoAsync(await ui.NextLinkAsync());
        await page.FollowAsync("#services", "shop_api");
        await page.ReadAsync("#panel", "shop_api.1");
        await page.CountAsync("#panel button, a[href$=terminal], a[href$=deploy]", 0);
        await page.FollowAsync("#panel", "Logs");
        (await lab.InServiceAsync("shop_api", "sh", "-c", "echo read only >/proc/1/fd/1")).Ok();
        await page.ReadAsync(".log", "read only");

        await page.EvaluateAsync("async () => (await import('/swarm.js')).caller.Role = 'admin'");
        await page.FollowAsync("#panel", "Overview");
        await page.PushAsync("Scale");
        await page.ReadAsync("#panel", "this session is read-only");
        await page.FollowAsync("#panel", "Terminal");
        await page.PushAsync("Open shell");
        await Assertions.Expect(page.FrameLocator("iframe").Locator(".xterm-rows")).ToContainTextAsync("read-only");
    }

    private static async Task SignInAsync(IPage page, LabHarness lab)
    {
        using var authority = new TestAuthority();
        using var certificate = authority.Issue("127.0.0.1");
        authority.Save(lab.Folder, certificate);
        using var ui = new UiProcess(
            LabHarness.Binary, lab.Socket("node1"), "--listen", "127.0.0.1:0", "--cert", $"{lab.Folder}/cert.pem", "--key", $"{lab.Folder}/key.pem", "--write");
        var token = (await lab.OnAsync("node1", "swarm", "access", "create", "ada", "--role", "deploy", "--stack", "shop")).Ok().Text;
        await page.GotoAsync(await ui.NextLinkAsync());
        await page.GetByLabel("Access token").FillAsync("guessed");
        await page.PushAsync("Sign in");
        await page.ReadAsync("#refusal", "token");
        await page.PictureAsync("login");
        await page.GetByLabel("Access token").FillAsync(token);
        await page.PushAsync("Sign in");
        await page.ReadAsync("#who", "ada · deploy");

        await ScaleAsync(page, 1);
        Assert.That((await lab.OnAsync("node1", "swarm", "audit")).Ok().Lines, Has.Some.Match("ada.*update"));
        await page.FollowAsync("#views", "Deploy");
        await PlanAsync(page, "shop");
        await page.ReadAsync("#plan", "No changes.");
        await PlanAsync(page, "other");
        await page.ReadAsync("#plan", "ada");
        await page.CountAsync("#plan button", 0);

        // Nothing but the live stream is open now.
        (await lab.OnAsync("node1", "swarm", "access", "rm", "ada")).Ok();
        await page.ReadAsync("#door", "Access token");
    }
}
