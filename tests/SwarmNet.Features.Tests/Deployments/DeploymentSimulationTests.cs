using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using SwarmNet.Protocol;
using SwarmNet.Testing;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Tests.Deployments;

/// <summary>Plays overlapping deployments, rollbacks, plain service updates, interrupted clients and failovers.</summary>
internal sealed class DeploymentSimulationTests
{
    [Test]
    [Category("Slow")]
    public async Task Commands_overlap_in_any_order()
    {
        var count = TestSeed.LongCount(40, "SWARMNET_DEPLOYMENT_SEEDS");
        HashSet<string> seen = [];
        foreach (var seed in Enumerable.Range(TestSeed.Next(), count))
        {
            await using var stack = new SimStack(seed, usesJob: seed % 2 == 0);
            await new Play(stack, seed, seen).RunAsync();
        }

        string[] expected = ["waited", "overtaken", "stopped", "rolled back", "interrupted", "Succeeded", "Failed", "Superseded"];
        Assert.That(seen, Is.SupersetOf(count < 40 ? [] : expected));
    }

    [Test]
    [Category("Slow")]
    public async Task After_each_command_all_services_run_one_release_or_it_has_failed_and_why_names_the_rest()
    {
        var count = TestSeed.LongCount(40, "SWARMNET_DEPLOYMENT_SEEDS");
        HashSet<string> seen = [];
        foreach (var seed in Enumerable.Range(TestSeed.Next(), count))
        {
            await using var stack = StackFor(seed);
            await new ReleaseHistory(stack, seed, seen).RunAsync();
        }

        string[] expected = ["returned", "kept", "mixed", "rotation succeeded", "rotation failed", "rollback succeeded"];
        Assert.That(seen, Is.SupersetOf(count < 40 ? [] : expected));
    }

    [TestCase(170337501)]
    [TestCase(972638355)]
    public async Task A_history_that_once_failed_passes(int seed)
    {
        await using var stack = StackFor(seed);
        await new ReleaseHistory(stack, seed, []).RunAsync();
    }

    private static SimStack StackFor(int seed) => new(seed, usesJob: seed % 2 == 0) { HasDatabase = true, UsesConfig = seed % 5 == 0 };

    /// <summary>A deployment of a version, or without one a rollback.</summary>
    private sealed class Client(string? version, DeploymentTurn turn)
    {
        public string? Version { get; set; } = version;

        public DeploymentTurn Turn => turn;

        public DeploymentOrder? Order { get; set; }

        public ulong Number { get; set; }

        public DateTimeOffset SentAt { get; set; }

        public Outcome? Outcome { get; set; }
    }

    private sealed class Play(SimStack stack, int seed, HashSet<string> seen)
    {
        private static readonly string[] s_faults = ["", "", "", "-unmigratable", "-crashing", "-unplaceable"];

        private readonly Random _random = new(seed);
        private readonly List<Client> _clients = [];
        private readonly List<string> _versions = [];
        private readonly List<string> _log = [];
        private readonly Dictionary<ulong, string> _versionOf = [];
        private readonly Dictionary<string, DateTimeOffset> _servedAt = [];
        private readonly HashSet<string> _mayBeStopped = [];

        private string Story => $"seed {seed}:\n{string.Join('\n', _log)}\n{stack.Swarm.Dump()}";

        public async Task RunAsync()
        {
            var (action, order) = ((UpdateConfig.Types.FailureAction)_random.Next(3), (UpdateConfig.Types.UpdateOrder)_random.Next(2));
            stack.Shape = spec => (spec.Update.FailureAction, spec.Update.Order) = (action, order);
            stack.Swarm.AfterStep = Check;
            Log($"{action}, {order}");
            for (var second = 0; second < 300; second++)
            {
                await DisturbAsync();
                await StepAsync();
            }

            // Whatever has happened, a fix gets its turn without a flag, and serves. Only a command with --overtake could still replace it.
            _clients.RemoveAll(client => client is { Number: 0, Turn.Waits: TurnWait.Nothing });
            var fix = new Client("fix", stack.Turn(TurnWait.Rollout));
            _clients.Add(fix);
            for (var second = 0; second < 400 && _clients.Contains(fix); second++)
            {
                await StepAsync();
            }

            Assert.That(fix.Outcome, Is.EqualTo(Outcome.Succeeded), () => Story);
            Assert.That(stack.State.Records, Has.Count.LessThanOrEqualTo(6));
        }

        private async Task DisturbAsync()
        {
            switch (_random.Next(120))
            {
                case < 5:
                    var isRepeat = _versions.Count > 0 && _random.Next(4) == 0;
                    _versions.Add(isRepeat ? _versions[^1] : $"v{_versions.Count}{s_faults[_random.Next(s_faults.Length)]}");
                    _clients.Add(new(_versions[^1], stack.Turn((TurnWait)(_random.Next(5) % 3))));
                    break;
                case < 7:
                    _clients.Add(new(null, stack.Turn(_random.Next(3) == 0 ? TurnWait.Nothing : TurnWait.Migrations)));
                    break;
                case < 9:
                    Log("failover");
                    stack.Swarm.Elect();
                    break;
                case 9 when _clients.Count > 0:
                    seen.Add("interrupted");
                    _clients.RemoveAt(_random.Next(_clients.Count));
                    break;
                case 10 or 11 when stack.Find("web") is not null:
                    Log("update of web");
                    await stack.UpdateAsync("web", spec => spec.Task.Container.Env.Add($"A={_log.Count}"));
                    break;
                case 12 when stack.Find("migrate") is not null:
                    Log("update of migrate");
                    Told(await stack.UpdateAsync("migrate", spec => spec.Task.ForceUpdate++));
                    break;
            }
        }

        private async Task StepAsync()
        {
            foreach (var client in _clients.OrderBy(_ => _random.Next()).ToList())
            {
                try
                {
                    if (client.Number > 0)
                    {
                        Watch(client);
                    }
                    else
                    {
                        await SendAsync(client);
                    }
                }
                catch (ApiException refusal) when (refusal.Status == 409)
                {
                    client.Order = null;
                }
                catch (ApiException refusal)
                    when (refusal.Status == 412 || refusal.Message.Contains("no earlier", StringComparison.Ordinal))
                {
                    seen.Add(refusal.Status == 412 ? "overtaken" : "no way back");
                    _clients.Remove(client);
                }
            }

            stack.Pass(1);
            Check();
        }

        /// <summary>A second passes between the plan and the request, in which anything can happen.</summary>
        private async Task SendAsync(Client client)
        {
            if (client is { Version: not null, Order: null })
            {
                var waits = client.Turn.Obstacle(stack.State, ["migrate", "web"], stack.Swarm.Now) is not null;
                seen.Add(waits ? "waited" : "planned");
                client.Order = waits ? null : await stack.PlanAsync(client.Version, hasWorker: _random.Next(5) > 0);
                return;
            }

            var migration = stack.Find("migrate");
            var result = client.Order is null
                ? await stack.RollBackAsync(new(0) { RestoresSecrets = true }, client.Turn)
                : await stack.SendAsync(client.Order, client.Turn);
            client.Version ??= _versionOf[result.RollbackTo];
            (client.Number, client.SentAt) = (result.Record.Number, stack.Swarm.Now);
            _versionOf[client.Number] = client.Version;
            Log($"#{client.Number} {client.Version} to {result.RollbackTo} {client.Turn.Waits}: {string.Join("; ", result.Notes)}");
            Told(client.Turn.Waits == TurnWait.Nothing ? result.Notes : []);
            if (result.RollbackTo > 0)
            {
                seen.Add("rolled back");
                Assert.That(stack.Find("migrate"), Is.SameAs(migration), "a rollback has touched the migration");
                Assert.That(stack.VersionsIn(stack.Find("web")!.Spec.Task), Is.All.EqualTo(client.Version), () => Story);
            }
        }

        /// <summary>The command exits with 0 only if its record has succeeded.</summary>
        private void Watch(Client client)
        {
            var record = stack.State.Records[..^1].Append(stack.Latest!).FirstOrDefault(one => one.Number == client.Number);
            if (record?.Outcome == Outcome.Running)
            {
                return;
            }

            client.Outcome = record?.Outcome;
            seen.Add($"{client.Outcome}");
            Log($"#{client.Number} {client.Outcome} {record?.Message}");
            _clients.Remove(client);
            if (client.Outcome == Outcome.Succeeded)
            {
                Assert.That(client.Version, Does.Not.Contain("-"), () => $"a faulty version has succeeded, {Story}");
                Assert.That(_servedAt.GetValueOrDefault(client.Version!), Is.AtLeast(client.SentAt), () => $"it never served, {Story}");
            }
        }

        private void Told(List<string> notes)
        {
            if (notes.Exists(note => note.Contains("the running migration", StringComparison.Ordinal)))
            {
                seen.Add("stopped");
                _mayBeStopped.UnionWith(stack.Swarm.View.Tasks.All.Where(SimStack.IsMigration).Select(task => task.Id));
            }
        }

        private void Check()
        {
            foreach (var task in stack.Swarm.View.Tasks.All.Where(task => task.Status.State == TaskState.Running))
            {
                if (SimStack.IsMigration(task) && task.DesiredState > TaskState.Complete && !_mayBeStopped.Contains(task.Id))
                {
                    Assert.Fail($"the migration {task.Id} is killed, and no command has said so, {Story}");
                }

                if (!SimStack.IsMigration(task) && !stack.Runs.Contains((task.Spec.Container.Image, true)))
                {
                    Assert.Fail($"{task.Id} runs {task.Spec.Container.Image} before its migration has completed, {Story}");
                }
            }

            if (stack.Find("web") is { } web && stack.Swarm.Running(web.Id).Count() == 2 && stack.Serving("web") is [var only])
            {
                _servedAt[only] = stack.Swarm.Now;
            }
        }

        private void Log(string line) => _log.Add($"{stack.Swarm.Now:mm:ss} {line}");
    }
}
