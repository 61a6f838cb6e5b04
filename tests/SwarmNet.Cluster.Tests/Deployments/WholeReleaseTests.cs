namespace SwarmNet.Cluster.Tests;

/// <summary>A database, its migration, a web service and a worker go through a rotation, a bad release and a rollback.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class WholeReleaseTests
{
    private const string Shop = """
        name: shop
        x-app: &app {image: localhost/app, stop_signal: SIGKILL, secrets: [password]}
        secrets:
          password: {file: ./password.txt}
        services:
          db:
            <<: *app
            command: sh -c 'sleep 2; exec httpd -f -h /run/secrets'
            healthcheck: {test: wget -qO- 127.0.0.1/password, interval: 1s, start_period: 60s}
          migrate:
            <<: *app
            command: sh -c '[ "$$(timeout 2 wget -qO- db/password)" = "$$(cat /run/secrets/password)" ] && [ ! -e /gate/closed ]'
            restart: "no"
            volumes: ["GATE:/gate:ro"]
            depends_on: {db: {condition: service_healthy}}
          web:
            <<: *app
            command: sleep 1d
            environment: {RELEASE: VERSION}
            healthcheck: {test: '[ "$$RELEASE" != bad ]', interval: 1s, retries: 1}
            depends_on: {migrate: {condition: service_completed_successfully}}
            deploy: {update_config: {order: start-first, failure_action: rollback}}
          worker:
            <<: *app
            command: sleep 1d
            environment: {RELEASE: VERSION}
        """;

    private LabHarness _lab = null!;

    [Test]
    public async Task All_services_run_one_release_or_the_command_fails_and_names_the_rest()
    {
        await using var lab = _lab = await LabHarness.SwarmAsync(1, "whole", engine: "own");
        (await lab.SwarmAsync("node1", "image", "import", await LabHarness.ImageAsync(), "localhost/app")).Ok();
        Write("gate/open", "");
        Write("password.txt", "one");
        (await DeployAsync("good")).Ok();

        (await RotateAsync("two")).Ok();
        await AssertServesAsync("good two");

        Write("password.txt", "one");
        var outdated = (await DeployAsync("good")).Ok();
        Assert.That(outdated.Error, Does.Contain("secret shop_password: its file has a value that a rotation or a deployment"));

        var bad = await DeployAsync("bad");
        Assert.That(bad.ExitCode, Is.EqualTo(1));
        Assert.That(bad.Error, Does.Contain("shop_web: update rolled back").And.Contain("shop_worker: has returned"));
        await AssertServesAsync("good two");

        var gate = Write("gate/closed", "");
        var stopped = await RotateAsync("three");
        const string Versions = "shop_db has version 3; shop_migrate fails with version 3; shop_web has version 2";
        Assert.That(stopped.ExitCode, Is.EqualTo(1));
        Assert.That(stopped.Error, Does.Contain(Versions));
        Assert.That((await lab.SwarmAsync("node1", "why")).Output, Does.Contain(Versions));
        File.Delete(gate);
        (await RotateAsync("three")).Ok();

        (await lab.SwarmAsync("node1", "stack", "rollback", "shop")).Ok();
        await AssertServesAsync("good three");

        var typo = Write("typo.yaml", "{name: typo, services: {app: {image: localhost/app, restart: always, command: /missing}}}");
        var failed = await lab.SwarmAsync("node1", 120, "up", "-f", typo);
        var tries = (await lab.SwarmAsync("node1", "stack", "history", "typo")).Ok().Output;
        Assert.That(failed.Error, Does.Contain("typo_app: its tasks keep ending"));
        Assert.That(tries, Does.Contain("failed").And.Contain("its tasks keep ending"));
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_lab.Folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    private Task<CommandResult> DeployAsync(string version) => _lab.SwarmAsync(
        "node1", 120, "stack", "deploy", "-c",
        Write("compose.yaml", Shop.Replace("VERSION", version, StringComparison.Ordinal)
            .Replace("GATE", Path.Combine(_lab.Folder, "gate"), StringComparison.Ordinal)),
        "shop");

    private Task<CommandResult> RotateAsync(string value) =>
        _lab.SwarmAsync("node1", 120, "secret", "update", "shop_password", Write("password.txt", value));

    private async Task AssertServesAsync(string expected)
    {
        foreach (var task in (string[])["shop_web.1", "shop_worker.1"])
        {
            var seen = await _lab.SwarmAsync("node1", "exec", task, "sh", "-c", "echo $RELEASE $(cat /run/secrets/password)");
            Assert.That(seen.Ok().Text, Is.EqualTo(expected), task);
        }
    }
}
