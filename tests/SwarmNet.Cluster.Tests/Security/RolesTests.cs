namespace SwarmNet.Cluster.Tests;

/// <summary>People outside the swarm with grants, at a manager that does not lead.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Slow")]
[Parallelizable]
public sealed class RolesTests
{
    private const string Stack = """
        version: "3.8"
        services:
          web:
            image: busybox
            command: sleep 1000
            init: true
            ports: ["8080:80"]
            volumes: ["data:/data"]
            secrets: [key]
            deploy:
              placement: {constraints: [node.hostname == node1]}
        volumes:
          data:
        secrets:
          key: {file: key.txt}
        """;

    [Test]
    public async Task One_deploys_another_operates_and_the_audit_log_tells()
    {
        await using var lab = await LabHarness.UpAsync(2, "roles");
        await File.WriteAllTextAsync(Path.Combine(lab.Folder, "node2", "etc", "daemon.json"), """{"access-addr": ":2376"}""");
        await lab.KillAsync("node2");
        await lab.StartAsync("node2");
        await lab.InitAsync(2, managers: 2);

        var (certificates, file, key) = (Path.Combine(lab.Folder, "ana"), Path.Combine(lab.Folder, "shop.yml"), Path.Combine(lab.Folder, "key.txt"));
        var token = (await lab.SwarmAsync("node1", "access", "create", "ci", "--role", "deploy", "--stack", "shop", "--publish", "8080")).Ok().Text;
        (await lab.SwarmAsync("node1", "access", "create", "ana", "--role", "operate", "--expires", "720h", "--cert-dir", certificates)).Ok();
        Assert.That((await lab.SwarmAsync("node2", "access", "ls", "--format", "{{.Name}} {{.Kind}} {{.Expires}}")).Ok().Lines, Is.EqualTo(new[] { "ana certificate in 4 weeks", "ci token never" }));

        string[] remote = ["-H", "tcp://10.77.0.12:2376", "--tlsverify", "--tlscacert", Path.Combine(certificates, "ca.pem")];
        Task<CommandResult> CiAsync(string program, params string[] arguments) =>
            lab.OnAsync("outside", ["env", $"SWARM_TOKEN={token}", $"DOCKER_CONFIG={lab.Folder}", program, .. remote, .. arguments]);
        Task<CommandResult> AnaAsync(string program, params string[] arguments) => lab.OnAsync("outside", ["env", $"DOCKER_CERT_PATH={certificates}", program, .. remote, .. arguments]);

        await File.WriteAllTextAsync(Path.Combine(lab.Folder, "config.json"), $$$"""{"HttpHeaders": {"Authorization": "Bearer {{{token}}}"}}""");
        await File.WriteAllTextAsync(file, Stack);
        await File.WriteAllTextAsync(key, "first");
        (await CiAsync("docker", "stack", "deploy", "--resolve-image", "never", "-c", file, "shop")).Ok();
        await File.WriteAllTextAsync(key, "second");
        (await CiAsync(LabHarness.Binary, "stack", "deploy", "--detach=false", "--resolve-image", "never", "-c", file, "shop")).Ok();
        await File.WriteAllTextAsync(file, Stack.Replace("data:/data", "/:/data", StringComparison.Ordinal));
        Assert.That((await CiAsync("docker", "stack", "deploy", "--resolve-image", "never", "-c", file, "shop")).Error, Does.Contain("it has a bind mount of /"));

        Assert.That((await AnaAsync("docker", "exec", "shop_web.1", "cat", "/run/secrets/key")).Ok().Text, Is.EqualTo("second"));
        (await AnaAsync(LabHarness.Binary, "service", "update", "-d", "--replicas", "2", "shop_web")).Ok();
        Assert.That((await AnaAsync("docker", "service", "rm", "shop_web")).Error, Does.Contain("ana (role operate) may not"));
        var atManagersPort = await lab.OnAsync(
            "outside", "curl", "-fsk", "--cert", $"{certificates}/cert.pem", "--key", $"{certificates}/key.pem", "https://10.77.0.11:2377/swarmnet.api/services");
        Assert.That(atManagersPort.ExitCode, Is.Not.Zero);

        var shell = AnaAsync("docker", "exec", "shop_web.1", "sh", "-c", "touch /data/in; sleep 1000");
        await LabHarness.UntilAsync(async () => (await lab.DockerAsync("node1", "exec", "shop_web.1", "ls", "/data/in")).ExitCode == 0, "the shell runs");
        (await lab.SwarmAsync("node1", "access", "rm", "ana")).Ok();
        Assert.That((await shell).ExitCode, Is.Not.Zero);
        Assert.That((await AnaAsync("docker", "service", "ls")).Error, Does.Contain("was revoked"));
        (await CiAsync("docker", "stack", "rm", "shop")).Ok();

        Assert.That((await lab.SwarmAsync("node1", "audit", "-n", "1000", "--format", "{{.Node}} {{.Who}} {{.Outcome}} {{.What}}")).Ok().Lines, Is.SupersetOf(new[]
        {
            "node2 ci done POST /services/create shop_web",
            "node2 ana done POST /containers/shop_web.1/exec shop_web -- cat /run/secrets/key",
            "node2 ana refused DELETE /services/shop_web",
            "node1 uid=0 done DELETE /swarmnet/access/ana",
        }));
    }
}
