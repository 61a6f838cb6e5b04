namespace SwarmNet.Cluster.Tests.Upgrades;

/// <summary>
/// A site behind a floating address. It runs on one worker from an image that is pinned by its content, and the other worker has the
/// standby copy of its volume.
/// </summary>
internal sealed class StandbySite(LabHarness lab)
{
    private const string Address = "10.77.0.99";
    private const string Url = $"http://{Address}:8090/";
    private const string Tag = "localhost/site:1";

    private string _host = "";
    private string _container = "";
    private string _image = "";
    private int _edition;

    private string Page => $"edition {_edition}";

    private string Standby => _host == "node4" ? "node5" : "node4";

    /// <summary>The CLI pins the image, so the earlier release's CLI creates the service.</summary>
    public async Task CreateAsync(string oldBinary)
    {
        await RunAsync("node1", "image", "import", "--change", "ENV SITE=1", await LabHarness.ImageAsync(), Tag);
        await RunOldAsync("update", "--floating-address", Address);
        await RunOldAsync(
            "service", "create", "--detach", "--name", "site", "--constraint", "node.role==worker", "-p", "8090:80",
            "--label", "swarmnet.volume-copy-every=10s", "--label", "swarmnet.volume-copy-freeze=5s", "--restart-delay", "0s",
            "--mount", "source=site,target=/data", "--stop-signal", "KILL", Tag, "httpd", "-f", "-h", "/data");
        await lab.ReplicasAsync("site", "1/1");
        _host = await RunAsync("node1", "service", "ps", "--filter", "desired-state=running", "--format", "{{.Node}}", "site");
        _container = await ContainerAsync();
        _image = await ImageAsync();
        Assert.That(_image, Does.StartWith($"{Tag}@sha256:"));
        await AssertCopiesGoOnAsync();

        async Task RunOldAsync(params string[] arguments) => (await CommandResult.RunAsync(
            oldBinary, ["-H", "unix://" + lab.Socket("node1"), .. arguments], LabHarness.PatienceSeconds)).Ok();
    }

    /// <summary>One node holds the address, and the same container serves the page there.</summary>
    public async Task AssertKeptAsync()
    {
        await lab.PageAsync(Url, Page);
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "node", "ls", "--format", "{{.FloatingAddresses}}")).Lines
                .Count(line => line == Address) == 1,
            "one node holds the floating address");
        Assert.That((await ContainerAsync(), await ImageAsync()), Is.EqualTo((_container, _image)));
    }

    /// <summary>Writes a new page, and waits until the standby has it.</summary>
    public async Task AssertCopiesGoOnAsync()
    {
        // Not by exec, because a copy may have frozen the container.
        _edition++;
        await File.WriteAllTextAsync(Path.Combine(VolumesOf(_host), "site", "_data", "index.html"), Page);
        var readCopies = $"cat {VolumesOf(Standby)}/site.standby-*/_data/index.html";
        await LabHarness.UntilAsync(
            async () => (await CommandResult.RunAsync("sh", ["-c", readCopies])).Text == Page,
            $"the only standby copy on {Standby} has {Page}", everyMs: 1000, state: WhyAsync);
        await AssertKeptAsync();
    }

    /// <summary>Switches the site's host off. The standby needs the pinned image and the copy to serve the last page.</summary>
    public async Task AssertFailsOverAsync()
    {
        (await lab.LabAsync(60, "stop", "--power-off", _host)).Ok();
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "volume", "failover", "site")).ExitCode == 0,
            "the volume fails over", everyMs: 1000, state: WhyAsync);
        await lab.PageAsync(Url, Page);
    }

    private string VolumesOf(string host) => Path.Combine(lab.Folder, host, "state", "volumes");

    private async Task<string> WhyAsync() => (await lab.SwarmAsync("node1", "why", "site")).Output;

    private Task<string> ContainerAsync() => RunAsync(_host, "ps", "-q", "--filter", "label=com.docker.swarm.service.name=site");

    private Task<string> ImageAsync() =>
        RunAsync("node1", "service", "inspect", "--format", "{{.Spec.TaskTemplate.ContainerSpec.Image}}", "site");

    private async Task<string> RunAsync(string host, params string[] arguments) => (await lab.SwarmAsync(host, arguments)).Ok().Text;
}
