namespace SwarmNet.Cluster.Tests.Alerts;

/// <summary>The shipped sample under the shipped alerts, with a client that keeps asking.</summary>
[Category("Kernel")]
[Category("Long")]
[Parallelizable]
public sealed class HealthyLifeTests
{
    private static readonly string[] s_site = ["--insecure", "--resolve", "shop.localhost:443:10.77.0.11", "https://shop.localhost/"];

    [Test]
    public async Task No_alert_fires_through_migrations_updates_and_a_drain()
    {
        await using var watched = await WatchedLab.UpAsync(2, "healthy");
        var lab = watched.Lab;
        await ImportImagesAsync(lab);

        // The lab has no registry and no certificate authority. Caddy signs a certificate for this name itself.
        await ShellAsync(lab, $"""
            cp -r {LabHarness.Repository}/packaging/sample/. .
            sed -Ei 's, (caddy:2|postgres:17)$, localhost/\1,' compose.yaml app/Dockerfile
            echo secret >db_password
            printf '%s\n' DOMAIN=shop.localhost ACME_CA=https://localhost:14000/dir >.env
            swarm up
            """);
        await LabHarness.UntilAsync(async () => (await PageAsync()).StartsWith("Hello, ", StringComparison.Ordinal), "the site answers");
        await AssertMigrationIsDoneAsync(lab);

        using var stop = new CancellationTokenSource();
        var client = watched.VisitAsync(s_site, stop.Token);
        try
        {
            await ShellAsync(lab, "sed -i s/Hello/Welcome/ app/app.pl; swarm up");
            await ShellAsync(lab, "echo 'alter table visits add column path text' >app/migrations/002-path.sql; swarm up");
            foreach (var node in (string[])["node2", "node1"])
            {
                await ShellAsync(lab, $"swarm node update --availability drain {node}");
                await LabHarness.UntilAsync(async () => (await lab.SwarmAsync(node, "ps", "-q")).Ok().Text == "", $"{node} is empty");
                await LabHarness.UntilAsync(
                    async () => (await PageAsync()).StartsWith("Welcome, ", StringComparison.Ordinal), "the site answers");
                await ShellAsync(lab, $"swarm node update --availability active {node}");
            }

            // An alert that is pending either fires or ends.
            await watched.CalmsAsync();
        }
        finally
        {
            await stop.CancelAsync();
            await client;
        }

        Assert.That(await client, Is.Positive);
        Assert.That(await watched.FiredAsync(), Is.Empty);
        await AssertMigrationIsDoneAsync(lab);

        async Task<string> PageAsync() => (await lab.OnAsync("outside", ["curl", "-s", "-m", "3", .. s_site])).Text;
    }

    private static async Task AssertMigrationIsDoneAsync(LabHarness lab)
    {
        const string Row = "--format '{{.Name}} {{.Replicas}}'";
        Assert.That(await ShellAsync(lab, $"swarm service ls {Row}"), Does.Contain("shop_migrate 0/1 (1/1 completed)"));
        Assert.That(await ShellAsync(lab, $"swarm stack services {Row} shop"), Does.Contain("shop_migrate 0/1 (1/1 completed)"));
        Assert.That(await ShellAsync(lab, "swarm why shop_migrate"), Does.Contain("1/1 completed"));
        Assert.That(await ShellAsync(lab, "swarm stack ps shop; swarm project ps --all"), Does.Match("migrate.*Complete"));
        Assert.That(await ShellAsync(lab, "swarm stack ls; swarm why; swarm doctor || true"), Does.Not.Contain("migrate"));
        Assert.That((await lab.DockerAsync("node1", "service", "ls")).Ok().Text, Does.Match("shop_migrate .* 0/1 "));
    }

    private static async Task ImportImagesAsync(LabHarness lab)
    {
        var scripts = $"{LabHarness.Repository}/scripts";
        await File.WriteAllTextAsync($"{lab.SharedFolder}/entrypoint", ReleaseTests.PostgresEntrypoint);
        (await CommandResult.RunAsync("sh", ["-ec", $"""
            cd {lab.SharedFolder}
            {scripts}/install-packages.sh buildah
            {scripts}/debian-rootfs.sh caddy.tar caddy dash
            {scripts}/debian-rootfs.sh postgres.tar postgresql-15 postgresql-client-15 perl-base dash coreutils util-linux
            mkdir -p shop usr/bin
            for tool in psql pg_isready; do ln -s /usr/lib/postgresql/15/bin/$tool usr/bin; done
            tar -rf postgres.tar ./entrypoint ./usr/bin/psql ./usr/bin/pg_isready
            """], 900)).Ok();
        const string Caddy = "XDG_DATA_HOME=/data exec caddy run --config /etc/caddy/Caddyfile --adapter caddyfile";
        foreach (var node in (string[])["node1", "node2"])
        {
            (await lab.SwarmAsync(
                node, "image", "import", "--change", $"CMD [\"sh\", \"-c\", \"{Caddy}\"]",
                $"{lab.SharedFolder}/caddy.tar", "localhost/caddy:2")).Ok();
            (await lab.SwarmAsync(
                node, "image", "import", "--change", "CMD [\"sh\", \"-e\", \"/entrypoint\"]", "--change", "VOLUME /var/lib/postgresql/data",
                $"{lab.SharedFolder}/postgres.tar", "localhost/postgres:17")).Ok();
        }
    }

    private static async Task<string> ShellAsync(LabHarness lab, string script)
    {
        var output = (await lab.OnAsync("node1", 600, "sh", "-ec", $"cd {lab.SharedFolder}/shop\n{script}")).Ok().Text;
        await TestContext.Out.WriteLineAsync($"$ {script}\n{output}");
        return output;
    }
}
