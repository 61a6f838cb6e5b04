using SwarmNet.Features.Deployments;
using SwarmNet.Features.Tests.Volumes.Simulation;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Backups;

/// <summary>The project shop in a simulated swarm. Each of its services has a volume of its own name.</summary>
internal abstract class RestoreFixture
{
    protected BackupWorld World { get; private set; } = null!;

    protected StackState Shop => new(World.View, "shop");

    [SetUp]
    public void CreateWorld() => World = new(seed: 1, (_, _) => { });

    [TearDown]
    public async Task DisposeWorldAsync() => await World.DisposeAsync();

    protected static ServiceSpec Spec(string key, Action<ServiceSpec>? change = null)
    {
        var spec = SimSwarm.Service($"shop_{key}", "stay", $"shop_{key}");
        spec.Annotations.Labels[StoreView.StackLabel] = "shop";
        spec.Annotations.Labels[KnownLabels.ProjectGroup.Name] = spec.Annotations.Name;
        change?.Invoke(spec);
        return spec;
    }

    protected void Up(params ServiceSpec[] specs) => Up(specs, recreated: []);

    protected void Up(ServiceSpec[] specs, string[] recreated)
    {
        var services = specs.Select(spec =>
            new ServiceOrder(spec.Annotations.Name, Shop.Find(spec.Annotations.Name)?.Meta.Version.Index ?? 0, spec));
        var order = new DeploymentOrder([.. services], []) { Project = new(), Recreated = recreated };
        new Deployer(World.Cluster.Store, "owner", admission: null) { NewId = () => World.Cluster.NewId("s") }
            .DeployAsync("shop", order, new(TurnWait.Nothing, 0, World.Cluster.Now), default).GetAwaiter().GetResult();
        World.Pass(15);
    }

    protected void Update(string name, Action<ServiceSpec> change)
    {
        var service = World.View.Services.FindByName(name)!.Clone();
        change(service.Spec);
        World.Control.UpdateServiceAsync(service.Id, service.Meta.Version.Index, service.Spec, RollbackMode.None, default)
            .GetAwaiter().GetResult();
        World.Pass(15);
    }

    protected void Down()
    {
        Shop.Services.ForEach(service => World.Cluster.RemoveService(service.Id));
        World.Pass(15);
    }

    protected SimArchive BackUp() => new BackupClient(World, "shop").BackUp(stops: false);

    /// <summary>Returns when the restore has ended, or is stuck.</summary>
    protected void Restore(SimArchive archive, string? onlyVolume = null, string stack = "shop")
    {
        new BackupClient(World, stack).Restore(archive, onlyVolume);
        World.PassUntil(() => RestoreRecord.Open(World.View, stack) is null or { Status.State: RestoreState.Stuck }, "the restore ends");
        World.Pass(15);
    }

    protected List<SwarmTask> Tasks(string name) =>
        [.. World.View.TasksOfService(World.View.Services.FindByName(name)!.Id).Where(task => task.DesiredState <= TaskState.Running)];
}
