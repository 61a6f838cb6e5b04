using SwarmNet.Engine.Tests;
using SwarmNet.Engine.Tests.Registry;

namespace SwarmNet.Cluster.Tests;

/// <summary>Services whose image is in a private registry: with users, and a certificate of its own authority.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Slow")]
[Parallelizable]
public sealed class RegistryTests
{
    private const string Registry = "registry.lab:5000";
    private const string Image = Registry + "/team/web:1";

    [Test]
    public async Task A_service_gets_its_image_on_every_node_by_the_credentials_of_who_made_it()
    {
        using var folder = new TemporaryFolder();
        await using var lab = await LabHarness.SwarmAsync(3, "registry");
        await StartRegistryAsync(lab, folder);

        var unknown = await ServiceAsync("refused", "--replicas", "1");
        Assert.That(unknown.ExitCode, Is.EqualTo(1));
        Assert.That(unknown.Error, Does.Contain($"the registry did not say what {Image} is now").And.Contain("--no-resolve-image"));
        (await ServiceAsync("refused", "--replicas", "1", "--no-resolve-image")).Ok();
        var reason = LabHarness.Engine == "own" ? $"pull access denied for {Registry}/team/web, repository does not exist or may require 'docker login'"
            : $"Head \"https://{Registry}/v2/team/web/manifests/1\": no basic auth credentials";
        await LabHarness.UntilAsync(
            async () => (await lab.OnAsync("node1", "swarm", "service", "ps", "--no-trunc", "--format", "{{.Error}}", "refused")).Output
                .Contains($"No such image: {Image}: {reason}", StringComparison.Ordinal),
            "the task says what the registry said");

        // One logs in with the stock command, the other with ours; both read what either wrote.
        (await lab.DockerAsync("node1", "--config", folder["docker"], "login", "-u", "ann", "-p", "secret", Registry)).Ok();
        Assert.That((await ServiceAsync("web", "--replicas", "3", "--publish", "8080:80", "--stop-signal", "KILL", "--with-registry-auth")).Ok().Error, Is.Empty);
        await lab.ReplicasAsync("web", "3/3");
        Assert.That((await lab.OnAsync("node1", "swarm", "service", "inspect", "--format", "{{.Spec.TaskTemplate.ContainerSpec.Image}}", "web")).Ok().Text, Does.Match($"^{Image}@sha256:[0-9a-f]{{64}}$"));
        await lab.AnswerersAsync("http://10.77.0.11:8080/", 3);

        // What a node pushes the others run.
        const string Own = Registry + "/own/web:2";
        var pinned = (await lab.OnAsync("node1", "swarm", "service", "inspect", "--format", "{{.Spec.TaskTemplate.ContainerSpec.Image}}", "web")).Text;
        (await lab.OnAsync("node1", "swarm", "tag", pinned, Own)).Ok();
        Assert.That((await ClientAsync("push", Own)).Ok().Text, Does.Contain($": {(LabHarness.Engine == "own" ? "Pushed" : "Mounted from team/web")}\n2: digest: sha256:"));
        (await ClientAsync("service", "update", "--quiet", "--detach", "--image", Own, "--with-registry-auth", "--update-delay", "0s", "web")).Ok();
        await UpdatedAsync();
        Assert.That((await lab.OnAsync("node3", "swarm", "images", "--digests")).Ok().Text, Does.Contain(Registry + "/own/web"));

        // For later: an image that the registry and one worker have, and one that only the manager has.
        const string Rare = Registry + "/own/rare:3";
        (await lab.OnAsync("node2", "swarm", "commit", (await lab.OnAsync("node2", "swarm", "create", "busybox")).Ok().Text, Rare)).Ok();
        (await lab.OnAsync("node2", "env", "DOCKER_CONFIG=" + folder["docker"], LabHarness.Binary, "push", Rare)).Ok();
        var rare = (await lab.OnAsync("node2", "swarm", "image", "inspect", "--format", "{{index .RepoDigests 0}}", Rare)).Ok().Text;
        (await lab.OnAsync("node1", "swarm", "tag", "busybox", Registry + "/local")).Ok();

        // What is on a node needs no registry.
        (await lab.OnAsync("outside", "sh", "-c", $"kill $(cat {folder["registry.pid"]})")).Ok();
        (await lab.OnAsync("node1", "swarm", "service", "update", "--detach", "--force", "--update-delay", "0s", "web")).Ok();
        await UpdatedAsync();
        await lab.ReplicasAsync("web", "3/3");

        // Nor does what is on another node: by digest on any, by tag on a manager. That is the own engine's alone: a Docker engine neither gives nor takes images.
        if (LabHarness.Engine != "own")
        {
            return;
        }

        foreach (var (name, image) in new[] { ("by-digest", rare), ("by-manager", Registry + "/local"), ("by-worker", Rare) })
        {
            (await ClientAsync(
                "service", "create", "-dq", "--name", name, "--constraint", "node.hostname==node3", "--stop-signal", "KILL",
                $"--no-resolve-image={name == "by-worker"}", image, "sleep", "1000")).Ok();
        }

        await lab.ReplicasAsync("by-digest", "1/1");
        await lab.ReplicasAsync("by-manager", "1/1");
        var error = "";
        await LabHarness.UntilAsync(async () => (error = (await ClientAsync("service", "ps", "--no-trunc", "--format", "{{.Error}}", "by-worker")).Text).Length > 0, "the task fails");
        Assert.That(error, Does.Match($"No such image: {Rare}: .*https://{Registry}/v2/.*refused.*; no manager offers it"));

        Task<CommandResult> ServiceAsync(string name, params string[] arguments) => ClientAsync(
            ["service", "create", "--quiet", "--detach", "--name", name, .. arguments, Image, "sh", "-c", "hostname >/tmp/index.html; exec httpd -f -h /tmp"]);

        Task<CommandResult> ClientAsync(params string[] arguments) => lab.OnAsync("node1", ["env", "DOCKER_CONFIG=" + folder["docker"], LabHarness.Binary, .. arguments]);

        Task UpdatedAsync() => LabHarness.UntilAsync(
            async () => (await lab.OnAsync("node1", "swarm", "service", "inspect", "--format", "{{.UpdateStatus.State}}", "web")).Text == "completed", "all tasks are replaced");
    }

    [TestCase("own")]
    [TestCase("docker")]
    [Category("Long")]
    public async Task The_session_of_a_tutorial_works_as_typed_on_three_hosts(string engine)
    {
        using var folder = new TemporaryFolder();
        await using var lab = await LabHarness.SwarmAsync(3, "tut-" + engine, engine: engine);
        await StartRegistryAsync(lab, folder);
        await File.WriteAllTextAsync(folder["index.html"], "shared\n");
        string[] nodes = ["node1", "node2", "node3"];
        var docker = $"env DOCKER_CONFIG={folder["docker"]} {LabHarness.Binary}";
        foreach (var node in nodes)
        {
            Assert.That(await DockerAsync(node, $"login -u ann -p secret {Registry}"), Does.EndWith("Login Succeeded"));
        }

        await DockerAsync("node1", "network create --driver overlay --attachable my-network");
        await DockerAsync(
            "node1",
            $"service create --detach --quiet --name web --network my-network --replicas 3 --publish 8080:80 --with-registry-auth --mount type=bind,source={folder.Path},target=/www {Image} httpd -f -h /www");
        await lab.ReplicasAsync("web", "3/3");

        // A task runs a moment before its server listens, and before the other nodes know of it.
        string[] curl = ["curl", "-s", "-m", "5", .. Enumerable.Repeat("http://10.77.0.12:8080/", 3)];
        await LabHarness.UntilAsync(
            async () => (await lab.OnAsync("outside", curl)).Output == "shared\nshared\nshared\n", "three requests in a row are answered");
        foreach (var node in nodes)
        {
            Assert.That(await DockerAsync(node, "images"), Does.Contain(Registry + "/team/web"));
            var id = await DockerAsync(node, "ps -q --filter name=^web");
            Assert.That(id, Has.Length.EqualTo(12), node);

            // Typed, and so on a terminal.
            var typed = await lab.OnAsync(node, 30, "sh", "-c", $"(sleep 1; echo 'echo I am $(hostname)'; sleep 0.5; echo exit) | script -qec '{docker} exec -it {id} /bin/sh' /dev/null");
            Assert.That(typed.Output, Does.Contain("I am " + id), typed.Error);
        }

        Assert.That(await DockerAsync("node2", $"run --rm --network my-network {Image} nslookup web"), Does.Contain("Name:\tweb"));
        await LabHarness.UntilAsync(
            async () => await DockerAsync("node2", $"run --rm --network my-network {Image} nslookup tasks.web | grep -c Name:") == "3",
            "node2 knows all three tasks");

        var stopped = await DockerAsync("node3", "ps -q --filter name=^web");
        await DockerAsync("node3", $"stop -t 1 {stopped}");
        await LabHarness.UntilAsync(
            async () => await DockerAsync("node3", "ps -q --filter name=^web") is { Length: 12 } id && id != stopped,
            "another container takes the stopped one's place");
        await lab.ReplicasAsync("web", "3/3");

        // Privileges and devices, once the swarm allows them. The stock client loses neither when it writes the swarm or the service.
        const string Probe = $"service create -dq --name probe --restart-condition none --constraint node.hostname==node1 --device /dev/zero:/dev/given --with-registry-auth {Image} "
            + "sh -c 'test -c /dev/given && echo granted$AGAIN'";
        Assert.That((await lab.OnAsync("node1", "sh", "-c", $"{docker} {Probe}")).Error, Does.Contain("swarm update --allow-privileged"));
        await DockerAsync("node1", "update --allow-privileged");
        (await lab.DockerAsync("node1", "swarm", "update", "--task-history-limit", "4")).Ok();
        await DockerAsync("node1", Probe);
        (await lab.DockerAsync("node1", "service", "update", "--detach", "--env-add", "AGAIN=2", "probe")).Ok();
        await ShowsAsync("service logs probe", "granted2");
        await DockerAsync("node1", "service update --detach --device-add /dev/nope probe");
        await ShowsAsync("service ps --no-trunc probe", "error gathering device information");

        // Only what the engine was told: Docker 20.10 starts no privileged container where it lacks a capability itself, as inside of another container.
        await DockerAsync("node1", "service update --detach --device-rm /dev/nope --privileged probe");
        await ShowsAsync($"container inspect --format '{{{{.HostConfig.Privileged}}}}' $({docker} ps -aq --filter name=^probe)", "true");

        Task ShowsAsync(string line, string text) => LabHarness.UntilAsync(
            async () => (await lab.OnAsync("node1", "sh", "-c", $"{docker} {line}")).Output.Contains(text, StringComparison.Ordinal), $"{line} shows {text}",
            state: () => DockerAsync("node1", "service ps --no-trunc probe"));

        async Task<string> DockerAsync(string node, string line) => (await lab.OnAsync(node, "sh", "-c", $"{docker} {line}")).Ok().Text;
    }

    /// <summary>Debian's registry, outside of the swarm, with an image that was pushed before it had users.</summary>
    private static async Task StartRegistryAsync(LabHarness lab, TemporaryFolder folder)
    {
        await File.WriteAllTextAsync(folder["users"], "ann:$2y$05$I7Dn69E7Zn6095Dqmmpze.rj7wxBHVvMwpsO0oga3GtC3L6J6CyOK\n"); // secret, by htpasswd -B
        var image = new TestImage().Layer(await File.ReadAllBytesAsync(await LabHarness.ImageAsync()));
        await TlsRegistry.WriteAsync(folder, "registry.lab", 5000, image, "team/web", "1", $$$"""{"htpasswd": {"realm": "r", "path": "{{{folder["users"]}}}"}}""");
        (await lab.OnAsync("outside", "sh", "-c", $"docker-registry serve {folder["serve.yml"]} </dev/null >{folder["registry.log"]} 2>&1 & echo $! >{folder["registry.pid"]}")).Ok();
        var address = (await lab.OnAsync("outside", "hostname", "-I")).Ok().Text.Split(' ')[0];
        foreach (var node in new[] { "node1", "node2", "node3" })
        {
            var etc = Path.Combine(lab.Folder, node, "etc");
            await File.AppendAllTextAsync(Path.Combine(etc, "hosts"), $"{address} registry.lab\n");
            Directory.CreateDirectory(Path.Combine(etc, "certs.d", Registry));
            File.Copy(folder["ca.pem"], Path.Combine(etc, "certs.d", Registry, "ca.crt"));
            if (File.Exists(Path.Combine(etc, "docker.json")))
            {
                // A Docker engine looks for certificates where all hosts of a lab have this machine's.
                (await lab.OnAsync(node, "mount", "--bind", etc, "/etc/docker")).Ok();
            }
        }

        await LabHarness.UntilAsync(
            async () => (await lab.OnAsync("node1", "curl", "-sS", "--cacert", folder["ca.pem"], "-o", "/dev/null", $"https://{Registry}/v2/")).ExitCode == 0, "the registry answers");

        // Programs in Go, as a Docker engine is, take up to 5 s to see a change of the hosts file.
        await Task.WhenAll(Enumerable.Range(1, 3).Select(n => LabHarness.UntilAsync(
            async () => !(await lab.SwarmAsync($"node{n}", "pull", Image)).Error.Contains("lookup registry.lab", StringComparison.Ordinal), $"node{n} knows the registry's name")));
    }
}
