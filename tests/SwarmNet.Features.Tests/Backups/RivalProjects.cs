using SwarmNet.EngineApi;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Backups;

/// <summary>The commands of projects that share a network, and may ask for the same container name and address.</summary>
internal sealed class RivalProjects
{
    public const string Name = "postgres";
    public const string Address = "172.30.0.5";

    private readonly BackupWorld _world;
    private int _version;

    public RivalProjects(BackupWorld world)
    {
        _world = world;
        var network = new NetworkSpec { Annotations = new() { Name = "shared" }, Ipam = new() };
        network.Ipam.Configs.Add(new IPAMConfig { Subnet = "172.30.0.0/26" });
        NetworkId = world.Control.CreateNetworkAsync(network, default).GetAwaiter().GetResult().Id;
    }

    public string NetworkId { get; }

    public Deployer Deployer => new(_world.Cluster.Store, "owner", admission: null) { NewId = () => _world.Cluster.NewId("s") };

    public DeploymentTurn Turn => new(TurnWait.Nothing, 0, _world.Cluster.Now);

    public static ServiceSpec WithName(ServiceSpec spec)
    {
        spec.Annotations.Labels[KnownLabels.ContainerName.Name] = Name;
        return spec;
    }

    public static ServiceSpec WithAddress(ServiceSpec spec)
    {
        spec.Task.Container.Labels[KnownLabels.FixedAddress.Name] = Address;
        return spec;
    }

    public static SwarmTask? TaskWithAddress(StoreView view) => view.Tasks.All.Where(task => !task.IsFinished())
        .SingleOrDefault(task => task.Networks.Any(attachment => attachment.Addresses.Contains($"{Address}/26")));

    /// <summary>Each is a new version.</summary>
    public ServiceSpec Spec(string stack, string key)
    {
        var spec = Specs.Replicated($"{stack}_{key}", 1, NetworkId);
        spec.Annotations.Labels[StoreView.StackLabel] = stack;
        spec.Annotations.Labels[KnownLabels.ProjectGroup.Name] = spec.Annotations.Name;
        spec.Task.Container.Env.Add($"VERSION={++_version}");
        return spec;
    }

    /// <summary>As <c>up --remove-orphans</c>.</summary>
    public void Up(params List<ServiceSpec> specs)
    {
        var stack = new StackState(_world.View, StackState.NameOf(specs[0])!);
        var present = stack.Services.ConvertAll(service => service.Spec);
        var removals = present.Select(spec => spec.Annotations.Name).Except(specs.Select(spec => spec.Annotations.Name))
            .Union(PortHandover.Of(specs, present).Select(handover => handover.Donor)).ToList();
        var services = specs.ConvertAll(spec => new ServiceOrder(spec.Annotations.Name, VersionOf(spec.Annotations.Name), spec));
        Deployer.DeployAsync(stack.Name, new(services, removals) { Project = new() }, Turn, default).GetAwaiter().GetResult();
        Settle();

        ulong VersionOf(string name) => removals.Contains(name) ? 0 : stack.Find(name)?.Meta.Version.Index ?? 0;
    }

    public void Down(string stack)
    {
        new StackState(_world.View, stack).Services.ForEach(service => _world.Cluster.RemoveService(service.Id));
        Settle();
    }

    public void SetStopped(string name, bool isStopped)
    {
        var service = _world.View.Services.FindByName(name)!.Clone();
        if (service.IsStopped() != isStopped)
        {
            service.Spec.Annotations.Labels[KnownLabels.Stopped.Name] = isStopped ? "true" : "false";
            _world.Control.UpdateServiceAsync(service.Id, service.Meta.Version.Index, service.Spec, RollbackMode.None, default)
                .GetAwaiter().GetResult();
            Settle();
        }
    }

    public void Restore(string stack, SimArchive archive)
    {
        new BackupClient(_world, stack).Restore(archive, onlyVolume: null);
        _world.PassUntil(() => RestoreRecord.Open(_world.View, stack) is null, "the restore ends");
        Settle();
    }

    /// <summary>Waits until each service that is not stopped runs its version, and the deployments are judged.</summary>
    public void Settle() => _world.PassUntil(
        () =>
        {
            var index = _world.View.Index;
            _world.Pass(1);
            return index == _world.View.Index
                && _world.View.Tasks.All.Where(task => !task.IsFinished())
                    .All(task => task is { Status.State: TaskState.Running, DesiredState: TaskState.Running })
                && DeploymentRecords.All(_world.View).All(record => record.Outcome != DeploymentRecord.Types.Outcome.Running);
        },
        "the swarm is at rest");

    /// <summary>The service that <see cref="Name"/> leads to, or the status of the error.</summary>
    public string Resolve()
    {
        try
        {
            return NamedReplica.Find(_world.View, Name).Service.Spec.Annotations.Name;
        }
        catch (ApiException error)
        {
            return $"{error.Status}";
        }
    }

    /// <summary>The service whose task has <see cref="Address"/>; null if none has.</summary>
    public string? AddressHolder() => TaskWithAddress(_world.View)?.ServiceAnnotations?.Name;
}
