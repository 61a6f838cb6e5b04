namespace SwarmNet.Cluster.Tests;

/// <summary>More published tasks than the first subnet of the ingress network has addresses.</summary>
[Category("Kernel")]
[Category("Long")]
[NonParallelizable]
public sealed class LargeMeshTests
{
    [TestCase(3, 300)]
    [TestCase(30, 1000)]
    public async Task Every_published_task_answers_through_the_mesh(int hosts, int tasks)
    {
        await using var lab = await LabHarness.SwarmAsync(hosts, $"mesh{hosts}");
        await lab.ServeAsync(
            "node1", "web", "3/3", "--replicas", "3", "-p", "8080:80", "--hostname", "web-{{.Task.Slot}}", "--stop-grace-period", "1s",
            "busybox", "sh", "-c", "hostname >/var/www/index.html; exec httpd -f -p 80 -h /var/www");
        (await lab.SwarmAsync("node1", "service", "scale", "--detach", $"web={tasks}")).Ok();
        await lab.ReplicasAsync("web", $"{tasks}/{tasks}", seconds: 900);

        // The first host has had its ingress address since before the network grew, and so have the first three tasks.
        foreach (var host in (int[])[1, hosts])
        {
            var url = $"http://10.77.0.{10 + host}:8080/";
            HashSet<string> answered = [];
            await LabHarness.UntilAsync(
                async () =>
                {
                    answered.UnionWith((await RequestAsync(url)).Where(answer => answer.StartsWith("web-", StringComparison.Ordinal)));
                    return answered.Count == tasks;
                },
                $"every task answers at {url}",
                seconds: 300);
            Assert.That((await RequestAsync(url)).Count(answer => answer.StartsWith("web-", StringComparison.Ordinal)), Is.EqualTo(tasks));
        }

        Assert.That((await lab.SwarmAsync("node1", "service", "ps", "-q", "web")).Ok().Lines, Has.Length.EqualTo(tasks), "none was replaced");
        (await lab.SwarmAsync("node1", "why")).Ok();

        // One curl makes all requests, each on a new connection.
        async Task<string[]> RequestAsync(string url) =>
            (await lab.OnAsync("outside", 300, "curl", "-s", "-m", "3", "-H", "Connection: close", $"{url}?[1-{tasks}]")).Lines;
    }
}
