namespace SwarmNet.Cluster.Tests.DataMatrix;

/// <summary>An image's <c>VOLUME</c> has two oracles: data is kept, and anything else fares as it does under Docker.</summary>
[Category("Kernel")]
[Category("Long")]
[NonParallelizable]
public sealed class ImageMatrixTests
{
    [Test]
    public async Task Data_is_kept_and_a_service_without_data_fares_as_the_manual_says() =>
        Assert.That(Surprises(await PlayInLabAsync(LabHarness.Binary, "image-new")), Is.Empty);

    [Test]
    [Category("Peers")]
    public async Task Docker_does_the_same_for_a_service_without_data()
    {
        await using var site = new MigrationSite(isRecent: true);
        MigrationHost[] hosts = [await site.AddAsync(), await site.AddAsync(), await site.AddAsync()];
        await hosts[0].RunAsync($"docker swarm init --advertise-addr {hosts[0].Address}");
        var token = await hosts[0].RunAsync("docker swarm join-token -q worker");
        await Task.WhenAll(hosts[1..].Select(host => host.RunAsync($"docker swarm join --token {token} {hosts[0].Address}:2377")));
        TestContext.Out.WriteLine(await hosts[0].RunAsync("docker version --format 'Docker {{.Server.Version}}'"));

        Task<string> DockerAsync(int host, string[] arguments) =>
            hosts[host].RunAsync($"docker {string.Join(' ', arguments.Select(word => $"'{word}'"))}");
        var swarm = new MatrixSwarm([.. hosts.Select(host => host.Name)], site.Folder, DockerAsync, hosts[1].HaltAsync);
        var outcomes = await new ImageMatrix(swarm).PlayAsync();
        Assert.That(Surprises(outcomes.Where(one => !one.Key.Kind.HasData)), Is.Empty);
        Assert.That(outcomes.Where(one => one.Value.KeepsData), Is.Empty);
    }

    [Test]
    public async Task The_latest_release_takes_every_written_file_for_data()
    {
        var outcomes = (await PlayInLabAsync(await EarlierRelease.BuildAsync(), "image-old"))
            .ToDictionary(one => one.Key.Name, one => one.Value);
        Assert.Multiple(() =>
        {
            Assert.That(outcomes["scratch-1-start-first"], Has.Property("HasGap").True.And.Property("FailsOver").False);
            Assert.That(outcomes["lock-1-stop-first"].Restarts, Is.False);
            Assert.That(outcomes["installer-1-stop-first"].Releases, Is.EqualTo("1"));
            Assert.That(outcomes["server-3-stop-first"].FailsOver, Is.False);
        });
    }

    private static ImageOutcome Expected(ImageCell cell) => new(
        Restarts: true,
        HasGap: cell.Replicas == 1 && (cell.Order == "stop-first" || cell.Kind.HasData),
        Releases: "2",
        KeepsData: cell.Kind.HasData,
        FailsOver: !cell.Kind.HasData || cell is { Replicas: 3, Kind.Name: "server" });

    private static IEnumerable<string> Surprises(IEnumerable<KeyValuePair<ImageCell, ImageOutcome>> outcomes) =>
        outcomes.Where(one => one.Value != Expected(one.Key)).Select(one => $"{one.Key.Name}: {one.Value}");

    private static async Task<Dictionary<ImageCell, ImageOutcome>> PlayInLabAsync(string binary, string purpose)
    {
        await using var lab = await LabHarness.UpOfReleaseAsync(binary, 3, purpose);
        await lab.InitAsync(3);
        string[] nodes = ["node1", "node2", "node3"];
        async Task<string> DockerAsync(int host, string[] arguments) => (await lab.DockerAsync(nodes[host], arguments)).Ok().Text;
        async Task PowerOffAsync() =>
            (await CommandResult.RunAsync(binary, ["lab", "stop", "--name", lab.Name, "--power-off", "node2"])).Ok();
        return await new ImageMatrix(new(nodes, lab.SharedFolder, DockerAsync, PowerOffAsync)).PlayAsync();
    }
}
