using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Files;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Manager.Tests.Upgrades;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Deployments;

/// <summary>
/// The stack "shop" on a simulated swarm: a migration, and a web service and a worker that wait for it. A version is the name of its
/// image and the content of its secret. A word in the name gives it a fault: "unmigratable", "crashing" or "unplaceable".
/// With "bad-db", "bad-web" or "bad-worker" in the image or the secret, only that service crashes.
/// </summary>
internal sealed class SimStack : IAsyncDisposable
{
    public const string Name = "shop";

    private readonly bool _usesJob;

    /// <param name="seed">Of the swarm.</param>
    /// <param name="usesJob">The migration is a job, and not a service that is never restarted.</param>
    public SimStack(int seed, bool usesJob)
    {
        (Swarm, _usesJob) = (new SimCluster(seed), usesJob);
        Swarm.AddNodes(2);
        foreach (var node in Swarm.Nodes)
        {
            Swarm.UpdateNode(node.Id, stored => Releases.Run(stored, FeatureLevel.Current));
            node.TryEnter = (_, state) => state != TaskState.Complete;
            node.Fails = task => task.Status.State == TaskState.Running && Crashes(task);
        }
    }

    public SimCluster Swarm { get; }

    public TimeSpan MigrationTime { get; set; } = TimeSpan.FromSeconds(8);

    /// <summary>Asked when a migration ends: whether it has succeeded.</summary>
    public Func<SwarmTask, bool>? Migrates { get; set; }

    /// <summary>Adds the service "db", on which the migration depends.</summary>
    public bool HasDatabase { get; init; }

    /// <summary>The file "key" is a config, and not a secret.</summary>
    public bool UsesConfig { get; init; }

    /// <summary>Is applied to every service but the migration, in every version.</summary>
    public Action<ServiceSpec>? Shape { get; set; }

    /// <summary>The version of each migration that has run to its end, and whether it succeeded.</summary>
    public List<(string Version, bool IsComplete)> Runs { get; } = [];

    public StackState State => new(Swarm.View, Name);

    public DeploymentRecord? Latest => new DeploymentJudge(State, Swarm.Now).Latest();

    /// <summary>What <c>why</c> says about the stack as a whole; null for nothing.</summary>
    public Reason? Trouble => new Explainer(Swarm.View, Swarm.Now).OfStack(Name)?.Reasons.Single();

    public ControlApi Control => new(Swarm.Store) { NewId = () => Swarm.NewId("f") };

    private Deployer Deployer => new(Swarm.Store, "ci", admission: null) { NewId = () => Swarm.NewId("s") };

    public static bool IsMigration(SwarmTask task) => task.ServiceAnnotations.Name == "migrate";

    public Service? Find(string name) => Swarm.View.Services.FindByName(name);

    /// <summary>Whether <c>why</c> finds nothing wrong with a service.</summary>
    public bool IsWell(string name) => new Explainer(Swarm.View, Swarm.Now).Of(Find(name)!).IsHealthy;

    /// <summary>The images and the secrets' contents of the tasks of these services that run.</summary>
    public List<string> Serving(params string[] names) =>
        [.. names.SelectMany(name => Swarm.Running(Find(name)!.Id)).SelectMany(task => VersionsIn(task.Spec)).Distinct()];

    public string[] VersionsIn(TaskSpec spec) =>
    [
        spec.Container.Image,
        .. spec.Container.Secrets.Select(secret => Swarm.View.Secrets.Get(secret.SecretId)?.Spec.Data.ToStringUtf8() ?? "no secret"),
        .. spec.Container.Configs.Select(config => Swarm.View.Configs.Get(config.ConfigId)?.Spec.Data.ToStringUtf8() ?? "no config"),
    ];

    public DeploymentTurn Turn(TurnWait waits = TurnWait.Migrations) => new(waits, State.Latest?.Number ?? 0, Swarm.Now);

    public void Pass(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            Swarm.Advance(TimeSpan.FromSeconds(1));
            foreach (var task in Swarm.View.Tasks.All.Where(IsDue).ToList())
            {
                var isComplete = !Has(task.Spec, "unmigratable") && Migrates?.Invoke(task) != false;
                Runs.Add((task.Spec.Container.Image, isComplete));
                var (state, error) = isComplete ? (TaskState.Complete, "") : (TaskState.Failed, "task: non-zero exit (1)");
                Swarm.Nodes[0].Report(task, state, error);
            }
        }

        bool IsDue(SwarmTask task) => IsMigration(task) && task is { Status.State: TaskState.Running, DesiredState: <= TaskState.Complete }
            && Swarm.Now - task.Lineage.RunningSince.ToDateTimeOffset() >= MigrationTime;
    }

    /// <summary>Waits as a client does, and returns the record and the seconds that it took; null if it does not end in time.</summary>
    public (ListedDeployment Record, int Seconds)? AwaitOutcome(Action? eachSecond = null)
    {
        for (var second = 0; second < 300; second++)
        {
            if (DeploymentRoutes.List(State, Swarm.Now)[^1] is { Outcome: not "running", Concluding: false } listed)
            {
                return (listed, second);
            }

            eachSecond?.Invoke();
            Pass(1);
        }

        return null;
    }

    /// <summary>What the CLI does before it sends the services: it stores the secret, and compares the specifications.</summary>
    public async Task<DeploymentOrder> PlanAsync(string version, bool hasWorker = true)
    {
        var secretId = await StoreSecretAsync(version);
        List<ServiceOrder> services = [];
        string[] names = ["db", "migrate", "web", "worker"];
        foreach (var name in names.Where(name => (name != "db" || HasDatabase) && (name != "worker" || hasWorker)))
        {
            var (spec, stored) = (SpecOf(name, version, secretId), Find(name));
            spec.Task.ForceUpdate = stored?.Spec.Task.ForceUpdate ?? 0;
            var stays = stored is not null && stored.Spec.Equals(spec) && !AwaitedJobs.HasFailed(Swarm.View, stored, Swarm.Now);
            services.Add(new(name, stored?.Meta.Version.Index ?? 0, stays ? null : spec));
        }

        return new(services, hasWorker || Find("worker") is null ? [] : ["worker"]);
    }

    public Task<DeploymentResult> SendAsync(DeploymentOrder order, DeploymentTurn turn) => Deployer.DeployAsync(Name, order, turn, default);

    public Task<DeploymentResult> RollBackAsync(StackRollback rollback, DeploymentTurn? turn = null) =>
        Deployer.RollBackAsync(Name, rollback, turn ?? Turn(), default);

    /// <summary>Deploys a version, and lets time pass.</summary>
    public async Task<DeploymentResult> DeployAsync(string version, int seconds = 25, DeploymentTurn? turn = null, bool hasWorker = true)
    {
        var result = await SendAsync(await PlanAsync(version, hasWorker), turn ?? Turn());
        Pass(seconds);
        return result;
    }

    /// <summary>A plain service update. Returns what its client is told about migrations.</summary>
    public async Task<List<string>> UpdateAsync(string name, Action<ServiceSpec> change)
    {
        var (view, before) = (Swarm.View, Find(name)!);
        var spec = before.Spec.Clone();
        change(spec);
        var after = await Control.UpdateServiceAsync(before.Id, before.Meta.Version.Index, spec, RollbackMode.None, default);
        return [.. Migrations.Warnings(view, before, after)];
    }

    /// <summary>What <c>secret update</c> does: it stores the version, and makes that a deployment of the stack.</summary>
    public async Task<DeploymentResult> RotateAsync(string content, int seconds = 40, DeploymentTurn? turn = null)
    {
        var result = await Deployer.RotateAsync(Name, new(await StoreSecretAsync(content)), turn ?? Turn(), default);
        Pass(seconds);
        return result;
    }

    /// <summary>Gives the secret new content as the Docker CLI does: its services move at once, and no deployment is recorded.</summary>
    public async Task ReplaceSecretAsync(string content)
    {
        var stored = Swarm.View.Secrets.FindByName("key")!;
        var spec = new SecretSpec(stored.Spec) { Data = ByteString.CopyFromUtf8(content) };
        await Control.UpdateFileAsync(stored.Id, stored.Meta.Version.Index, new(new Secret { Spec = spec }), [], default);
    }

    public ValueTask DisposeAsync() => Swarm.DisposeAsync();

    private static bool Has(TaskSpec spec, string fault) => spec.Container.Image.Contains(fault, StringComparison.Ordinal);

    private bool Crashes(SwarmTask task) => !IsMigration(task) && (Has(task.Spec, "crashing")
        || VersionsIn(task.Spec).Any(version => version.Contains($"bad-{task.ServiceAnnotations.Name}", StringComparison.Ordinal)));

    private async Task<string> StoreSecretAsync(string version)
    {
        var (name, data) = (new Annotations { Name = "key" }, ByteString.CopyFromUtf8(version));
        StoredFile file = UsesConfig ? new(new Config { Spec = new() { Annotations = name, Data = data } })
            : new(new Secret { Spec = new() { Annotations = name, Data = data } });
        var kept = State.Services.Select(service => service.Id);
        return file.FindByName(Swarm.View, "key") is { } stored
            ? (await Control.UpdateFileAsync(stored.Id, stored.Index, file, kept, default)).Id
            : UsesConfig ? (await Control.CreateConfigAsync(((Config)file.Value).Spec, default)).Id
            : (await Control.CreateSecretAsync(((Secret)file.Value).Spec, default)).Id;
    }

    private ServiceSpec SpecOf(string name, string version, string secretId)
    {
        var spec = name == "migrate" && _usesJob ? Specs.Job(name, 1, 1) : Specs.Replicated(name, name == "web" ? 2UL : 1);
        spec.Annotations.Labels[StoreView.StackLabel] = Name;
        spec.Task.Container.Image = version;
        if (UsesConfig)
        {
            spec.Task.Container.Configs.Add(new ConfigReference { ConfigId = secretId, ConfigName = "key", File = new() { Name = "key" } });
        }
        else
        {
            spec.Task.Container.Secrets.Add(new SecretReference { SecretId = secretId, SecretName = "key", File = new() { Name = "key" } });
        }

        if (name == "migrate")
        {
            spec.Task.Restart = new() { Condition = RestartPolicy.Types.Condition.RestartOnNone };
            spec.Update = _usesJob ? null : new() { Parallelism = 1, FailureAction = UpdateConfig.Types.FailureAction.Continue };
            if (HasDatabase)
            {
                spec.Annotations.Labels[ServiceDependency.Label] = "db:healthy";
            }

            return spec;
        }

        if (name != "db")
        {
            spec.Annotations.Labels[ServiceDependency.Label] = "migrate:completed";
        }

        spec.Annotations.Labels["swarmnet.stack.replicas"] = $"{spec.Replicated.Replicas}";
        spec.Task.Placement = Has(spec.Task, "unplaceable") ? new() { Constraints = { "node.labels.x==y" } } : null;
        spec.Update = new() { Parallelism = 1, Monitor = new Duration { Seconds = 2 } };
        Shape?.Invoke(spec);
        return spec;
    }
}
