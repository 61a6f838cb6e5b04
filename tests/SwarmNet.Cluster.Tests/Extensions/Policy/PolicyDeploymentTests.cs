using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests.Extensions.Policy;

/// <summary>
/// The model test for everyday operation: commands, deployments by both clients, rollbacks, removals and oversized rules in a random
/// order. After each, real connections must agree with the stored labels, and none opens without a command that says so or a warning.
/// </summary>
[Category("Kernel")]
[Category("Slow")]
[Category("Long")]
[Parallelizable]
public sealed class PolicyDeploymentTests
{
    private static readonly string[] s_services = ["x_a", "x_b", "y_c"], s_labels = ["accept-from", "egress-to", "policy-mode"];

    // About 790,000 entries, and none for the machine outside.
    private static readonly string s_oversized = string.Join(',', Enumerable.Range(0, 128).SelectMany(n =>
        new[] { $"{(n * 512) + 1}-{(n * 512) + 510}=192.0.2.0/24", $"{(n * 512) + 511}=192.0.2.{n}" }));

    private enum Step
    {
        Command,
        Network,
        Deploy,
        EditAndDeploy,
        DockerDeploy,
        Rollback,
        Remove,
        Oversize,
    }

    [Test]
    public async Task No_connection_opens_without_a_word()
    {
        var random = new Random(TestSeed.Next());
        await using var lab = await LabHarness.SwarmAsync(2, "deploys");
        await RunAsync("network", "create", "-d", "overlay", "--ipv6", "--label", "com.docker.stack.namespace=x", "back");
        Dictionary<(string Service, string Label), string> files = [];
        await DeployAsync("x");
        await DeployAsync("y");
        var (model, started) = (new PolicyModel(), DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        var steps = Enum.GetValues<Step>().SelectMany(step => Enumerable.Repeat(step, step == Step.Command ? 8 : 3)).ToArray();
        random.Shuffle(steps);
        foreach (var step in steps.Prepend(Step.Command).Append(Step.Oversize).Append(Step.DockerDeploy))
        {
            var service = Pick(s_services);
            var (before, stack) = (Allowed(model), PolicyModel.StackOf(service));
            var output = await (step switch
            {
                Step.Command => SetAsync(service, Pick("accept-from", "accept-from", "egress-to", "policy-mode")),
                Step.Network => RunAsync(
                    "network", "update", "--isolate", Pick("deny", "audit", ""), "--accept-from", Pick("", "", "80=y_c", "x_a"), "back"),
                Step.Deploy => DeployAsync(stack),
                Step.EditAndDeploy => EditAsync(service, Pick(s_labels)),
                Step.DockerDeploy => DeployAsync(stack, byDocker: true),
                Step.Rollback => RollBackAsync(service),
                Step.Remove => RemoveAsync(service),
                _ => OversizeAsync(service),
            });
            TestContext.Out.WriteLine($"{step} {service}: {output[..Math.Min(output.Length, 600)]}");
            model = await ReadAsync(s_services);

            // A service that was removed comes back with its files' rules, and an oversized list is set by commands.
            var opened = Allowed(model).Except(before).Where(flow => step is not (Step.Remove or Step.Oversize) || flow.Owner != service)
                .ToList();
            if (opened.Count > 0 && step is not (Step.Command or Step.Network))
            {
                Assert.That(output, Does.Contain("the protection swarmnet."), $"{step} opens {string.Join(", ", opened)}");
                Assert.That(step != Step.Deploy || opened.TrueForAll(flow => files.Keys.Any(key => key.Service == flow.Owner)));
            }

            using var scene = await OpenAsync(s_services);
            await scene.ConnectAsync(model);
        }

        var events = await RunAsync("events", "--since", $"{started}", "--until", $"{DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1}");
        Assert.That(events, Does.Contain("lifted=the protection swarmnet."));

        string Pick(params string[] choices) => choices[random.Next(choices.Length)];

        string ValueOf(string label) => label switch
        {
            "accept-from" => Pick("none", "none", "80=y_c", "stack:x", "81=x_a,x_b", "*", ""),
            "egress-to" => Pick("none", $"80={PolicyScene.Outside}", "10.77.0.0/24", "internet", ""),
            _ => Pick("audit", "enforce", "enforce"),
        };

        Task<string> RunAsync(params string[] arguments) => WithinBudgetAsync(() => lab.SwarmAsync("node1", arguments));

        // A stack with an oversized list gets no more entries until that list is narrowed.
        async Task<string> WithinBudgetAsync(Func<Task<CommandResult>> change)
        {
            var first = await change();
            if (!first.Error.Contains("may have", StringComparison.Ordinal))
            {
                return Both(first.Ok());
            }

            var stored = await ReadAsync([.. (await lab.SwarmAsync("node1", "service", "ls", "--format", "{{.Name}}")).Ok().Lines]);
            var oversized = s_services.Where(name => stored.Labels.GetValueOrDefault((name, "egress-to")) == s_oversized).ToList();
            Assert.That(oversized, Is.Not.Empty, first.Error);
            foreach (var name in oversized)
            {
                (await lab.SwarmAsync("node1", "service", "update", "-d", "--egress-to", "none", name)).Ok();
            }

            return Both(first) + Both((await change()).Ok());
        }

        Task<string> SetAsync(string service, string label) => RunAsync("service", "update", "-d", $"--{label}", ValueOf(label), service);

        Task<string> EditAsync(string service, string label)
        {
            _ = !files.Remove((service, label)) && ValueOf(label) is { Length: > 0 } value && files.TryAdd((service, label), value);
            return DeployAsync(PolicyModel.StackOf(service));
        }

        async Task<string> RollBackAsync(string service)
        {
            if ((await lab.SwarmAsync("node1", "service", "inspect", "-f", "{{if .PreviousSpec}}yes{{end}}", service)).Ok().Text != "yes")
            {
                return "";
            }

            // The way back to an oversized list is refused, as that list itself would be.
            var rollback = await lab.SwarmAsync("node1", "service", "rollback", "-d", service);
            return Both(rollback.Error.Contains("may have", StringComparison.Ordinal) ? rollback : rollback.Ok());
        }

        async Task<string> DeployAsync(string stack, bool byDocker = false)
        {
            var path = Path.Combine(lab.Folder, $"{stack}.yml");
            await File.WriteAllTextAsync(path, "networks: {back: {name: back, driver: overlay}}\nservices:\n" + string.Concat(
                s_services.Index().Where(service => PolicyModel.StackOf(service.Item) == stack).Select(service => $$"""
                      {{service.Item[2..]}}:
                        image: busybox
                        command: [sleep, 1d]
                        stop_signal: SIGKILL
                        networks: [back]
                        ports: ["{{8080 + service.Index}}:9000"]
                        deploy:
                          placement: {constraints: [node.hostname == node{{1 + (service.Index % 2)}}]}
                          labels: { {{LabelsOf(service.Item)}} }

                    """)));

            // Docker's client makes each network that lacks its stack's label.
            await File.WriteAllTextAsync(path + ".external", (await File.ReadAllTextAsync(path))
                .Replace("driver: overlay", "external: true"));
            string[] arguments =
                ["stack", "deploy", "--detach=true", "--resolve-image", "never", "-c", stack == "x" ? path : path + ".external", stack];
            return await (byDocker ? WithinBudgetAsync(() => lab.DockerAsync("node1", arguments)) : RunAsync(arguments));

            string LabelsOf(string service) =>
                string.Join(", ", files.Where(rule => rule.Key.Service == service)
                    .Select(rule => $"swarmnet.{rule.Key.Label}: '{rule.Value}'"));
        }

        async Task<string> RemoveAsync(string service)
        {
            var output = await RunAsync("service", "rm", service);
            string[] others = [.. s_services.Except([service])];
            using (var scene = await OpenAsync(others))
            {
                await scene.ConnectAsync(model);
            }

            return output + await DeployAsync(PolicyModel.StackOf(service));
        }

        // As a first list it is refused. As a revocation it is stored, and its node cannot hold it.
        async Task<string> OversizeAsync(string service)
        {
            await RunAsync("service", "update", "-d", "--egress-to", "", service);
            Assert.That(
                (await lab.SwarmAsync("node1", "service", "update", "-d", "--egress-to", s_oversized, service)).Error,
                Does.Contain("may have"));
            await RunAsync("service", "update", "-d", "--egress-to", "192.0.2.0/24", service);
            var output = await RunAsync("service", "update", "-d", "--egress-to", s_oversized, service);
            await LabHarness.UntilAsync(
                async () => (await lab.SwarmAsync("node1", "why", service)).Text.Contains("does not fit", StringComparison.Ordinal),
                "why names the list", everyMs: 1000);
            return output;
        }

        async Task<PolicyScene> OpenAsync(string[] names)
        {
            await LabHarness.UntilAsync(
                async () => (await lab.SwarmAsync("node1",
                    ["service", "ps", "--filter", "desired-state=running", "--format", "{{.CurrentState}}", .. names]))
                    .Lines.Count(state => state.StartsWith("Running", StringComparison.Ordinal)) == names.Length,
                "each service has its task");
            return await PolicyScene.OpenAsync(lab, names);
        }

        async Task<PolicyModel> ReadAsync(string[] names)
        {
            var network = JsonNode.Parse((await lab.SwarmAsync("node1", "network", "inspect", "back")).Ok().Text)![0]!["Labels"]!;
            var services = JsonNode.Parse((await lab.SwarmAsync("node1", ["service", "inspect", .. names])).Ok().Text)!.AsArray();
            return new PolicyModel
            {
                Isolation = $"{network["swarmnet.isolate"]}",
                NetworkClients = $"{network["swarmnet.accept-from"]}",
                Labels = services.SelectMany(service => s_labels.Select(label => (Spec: service!["Spec"]!, label)))
                    .ToDictionary(one => ($"{one.Spec["Name"]}", one.label), one => $"{one.Spec["Labels"]![$"swarmnet.{one.label}"]}"),
            };
        }
    }

    [Test]
    public async Task A_removed_client_finishes_its_transaction_and_a_task_without_a_network_has_DNS()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "grace");
        using var outside = PolicyScene.OpenOutside(lab);
        using var servers = new TestServers(outside);
        (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "back")).Ok();
        string[] common = ["--network", "back", "--label", "com.docker.stack.namespace=s", "--stop-grace-period", "10m", "--constraint"];
        await lab.ServeAsync("node1", "s_db", "1/1",
            [.. common, "node.hostname==node1", "--accept-from", "worker", "--stop-signal", "KILL", "busybox", "sleep", "1d"]);
        await lab.ServeAsync("node1", "s_worker", "1/1", [.. common, "node.hostname==node2", "busybox", "sleep", "1d"]);
        await lab.ServeAsync("node1", "alone", "1/1", "--egress-to", "none", "--stop-signal", "KILL", "busybox", "sleep", "1d");
        Assert.That((await lab.InServiceAsync("alone", "nslookup", "-type=a", "example.test.")).Text, Does.Contain(TestServers.Answer));
        Assert.That((await lab.InServiceAsync("alone", "timeout", "1", "wget", "-qO-", PolicyScene.Outside)).Text, Is.Empty);

        var tasks = await Task.WhenAll(((string[])["s_db", "s_worker"]).Select(name => PolicyScene.TaskIdsAsync(lab, [name])));
        using var db = PolicyScene.OpenTask(lab, tasks[0].Single());
        using var worker = PolicyScene.OpenTask(lab, tasks[1].Single());
        using var server = new TestServers(db);
        var address = (await lab.InServiceAsync("s_db", "hostname", "-i")).Ok().Text;
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(LabHarness.PatienceSeconds));
        using var client = worker.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream);
        await client.ConnectAsync(System.Net.IPAddress.Parse(address), 80, timeout.Token);
        (await lab.SwarmAsync("node1", "service", "rm", "s_worker")).Ok();

        // Once a later task runs on both nodes, both have applied the removal.
        await lab.ServeAsync(
            "node1", "later", "2/2", "--mode", "global", "--network", "back", "--stop-signal", "KILL", "busybox", "sleep", "1d");
        await client.SendAsync("GET /\r\n\r\n"u8.ToArray(), timeout.Token);
        Assert.That(await client.ReceiveAsync(new byte[100], timeout.Token), Is.Positive);
    }

    private static string Both(CommandResult result) => result.Output + result.Error;

    /// <summary>Each has the service whose rules decide it.</summary>
    private static List<(string Owner, string Peer, int Port)> Allowed(PolicyModel model) =>
    [
        .. from owner in s_services
           from peer in s_services.Append(PolicyScene.Outside)
           from port in (int[])[80, 81]
           where peer == PolicyScene.Outside ? model.Leaves(owner, port, peer, "10.77.0.0/24") : model.Accepts(peer, owner, port)
           select (owner, peer, port),
    ];
}
