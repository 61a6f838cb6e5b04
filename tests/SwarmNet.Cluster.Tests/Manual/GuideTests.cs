using System.Text.RegularExpressions;

namespace SwarmNet.Cluster.Tests;

/// <summary>Plays the guides whose commands have a host's prompt, such as <c>node1$</c>, and compares the output that they show.</summary>
[Category("Kernel")]
[Category("Long")]
[Parallelizable]
public sealed partial class GuideTests
{
    [Test]
    public async Task A_server_publishes_a_service_that_runs_at_home()
    {
        await using var lab = await LabHarness.UpAsync(3, "homes", layout: "homes");
        const string Server = """CMD ["sh", "-c", "echo '<h1>Welcome to nginx!</h1>' >/var/www/index.html; exec httpd -f -h /var/www"]""";
        (await lab.OnAsync("node1", "swarm", "import", "--change", Server, await LabHarness.ImageAsync(), "nginx")).Ok();

        // The layout's first host behind NAT is the third.
        await PlayAsync(lab, Guide.Read("guides/networks.md").Replace("node2$", "node3$"));
    }

    [Test]
    public async Task A_manager_exports_its_services()
    {
        await using var lab = await LabHarness.SwarmAsync(1, "watch");
        await lab.ServeAsync("node1", "web", "2/2", "--replicas", "2", "busybox", "sleep", "1d");
        var page = Guide.Read("guides/monitoring.md").Replace("192.0.2.", "10.77.0.");
        await File.WriteAllTextAsync(Path.Combine(lab.Folder, "node1", "etc", "daemon.json"), Settings().Match(page).Groups[1].Value);

        await PlayAsync(lab, page);
    }

    [Test]
    public async Task Five_faults_are_found_and_repaired()
    {
        await using var lab = await LabHarness.SwarmAsync(3, "faults");
        (await lab.OnAsync("node1", "swarm", "import", await LabHarness.ImageAsync(), "localhost/web")).Ok();

        await PlayAsync(lab, Guide.Read("guides/faults.md"));
        await LabHarness.UntilAsync(async () => (await lab.OnAsync("node1", "swarm", "why")).ExitCode == 0, "no fault is left");
    }

    private static async Task PlayAsync(LabHarness lab, string page)
    {
        var token = "";
        var steps = Step().Matches(page);
        Assert.That(steps, Is.Not.Empty);
        foreach (Match step in steps)
        {
            var (host, command, shown) = (step.Groups[1].Value, step.Groups[2].Value.Replace("TOKEN", token), step.Groups[3].Value);
            if (command == "systemctl restart swarm")
            {
                (await lab.LabAsync(LabHarness.PatienceSeconds, "stop", host)).Ok();
                (await lab.LabAsync(LabHarness.PatienceSeconds, "start", host)).Ok();
            }
            else if (Question().IsMatch(command))
            {
                await Guide.UntilPrintedAsync(shown, async () => (await lab.OnAsync(host, "sh", "-c", command)).Output);
            }
            else
            {
                var printed = (await lab.OnAsync(host, "sh", "-c", $"{command} 2>&1")).Ok().Output;
                Guide.AssertPrinted(shown, printed);
                token = Token().Match(printed) is { Success: true } found ? found.Value : token;
            }
        }
    }

    [GeneratedRegex(@"^(node\d)\$ (.*)\n((?:(?!node\d\$ |```).*\n)*)", RegexOptions.Multiline)]
    private static partial Regex Step();

    /// <summary>These commands change nothing, so they are repeated until the swarm has caught up.</summary>
    [GeneratedRegex("^(swarm why|swarm doctor|curl)")]
    private static partial Regex Question();

    [GeneratedRegex(@"SWMTKN-\S+")]
    private static partial Regex Token();

    [GeneratedRegex("```json\n(.*)\n")]
    private static partial Regex Settings();
}
