using Google.Protobuf;
using SwarmNet.Features.Backups;
using SwarmNet.Features.Tests.Volumes.Simulation;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Migration;

/// <summary>A takeover of the manager "m1" while a task has its data on the worker "w1". Until then, the simulation plays Docker.</summary>
internal sealed class LostHostTests
{
    private SimCluster _swarm = null!;
    private SimNode _worker = null!;

    [SetUp]
    public void SetUp()
    {
        _swarm = new SimCluster(1);
        _worker = _swarm.AddNode("w1");
        var cluster = _swarm.View.Cluster!.Clone();
        (cluster.Spec.Annotations ??= new()).Labels["swarmnet.volume-policy"] = "anywhere";
        _swarm.Commit(t => t.Update(cluster));
    }

    [TearDown]
    public async Task TearDown() => await _swarm.DisposeAsync();

    [Test]
    public void A_task_waits_for_a_host_that_is_lost_during_the_takeover(
        [Values("data", "/srv/data")] string source, [Values] bool isLostBefore)
    {
        var id = Start("db", source);
        AddPausedManager();
        if (isLostBefore)
        {
            LoseWorker();
        }

        TakeOver();
        LoseWorker();
        Assert.That(NodesOf(id), Is.Empty, _swarm.Dump);

        _worker.Return(rebooted: true);
        Pass();
        Assert.That(NodesOf(id), Is.EqualTo(["w1"]), _swarm.Dump);
    }

    [Test]
    public void A_task_that_an_update_has_stopped_keeps_its_volume([Values] bool isLost)
    {
        var id = Start("db", "data");
        AddPausedManager();
        _swarm.UpdateNode("w1", node => node.Spec.Availability = NodeAvailability.Pause);
        _swarm.Commit(t => t.Update(new SwarmTask(_swarm.Running(id).Single()) { DesiredState = TaskState.Shutdown }));
        Pass();
        if (isLost)
        {
            LoseWorker();
        }

        TakeOver();
        Assert.That(NodesOf(id), Is.Empty, _swarm.Dump);
    }

    [Test]
    public void A_reader_that_runs_apart_from_the_writer_keeps_its_copy()
    {
        Start("db", "data");
        _swarm.AddNode("m1");
        _swarm.UpdateNode("w1", node => node.Spec.Availability = NodeAvailability.Pause);
        var reader = Start("backup", "data:ro");
        _swarm.UpdateNode("w1", node => node.Spec.Availability = NodeAvailability.Active);
        var task = _swarm.Running(reader).Single().Id;
        TakeOver();
        Assert.That(_swarm.Running(reader).Select(one => (one.Id, one.NodeId)), Is.EqualTo([(task, "m1")]));
    }

    private string Start(string name, string source)
    {
        var spec = SimSwarm.Service(name, policy: null, source);
        spec.Task.Container.Mounts[0].Type = source[0] == '/' ? Mount.Types.MountType.Bind : Mount.Types.MountType.Volume;
        var id = _swarm.AddService(spec);
        Pass();
        return id;
    }

    private void AddPausedManager()
    {
        _swarm.AddNode("m1");
        _swarm.UpdateNode("m1", node => node.Spec.Availability = NodeAvailability.Pause);
    }

    private void LoseWorker()
    {
        _worker.Kill();
        _swarm.UpdateNode("w1", node => node.Status.State = NodeState.Down);
        Pass();
    }

    /// <summary>The new leader works before its own agent has registered.</summary>
    private void TakeOver()
    {
        var docker = _swarm.View.ToSnapshot().Clone();
        docker.Clusters[0].RootCa.CaKey = ByteString.CopyFromUtf8("key");
        docker.Clusters[0].Spec.Annotations.Labels.Clear();
        foreach (var node in docker.Nodes)
        {
            node.Volumes.Clear();
            node.HostPaths.Clear();
        }

        foreach (var task in docker.Tasks)
        {
            task.Status.Container = task.Lineage?.RunningSince is null ? null : new() { ContainerId = task.Id };
            (task.Lineage, task.AreVolumesRecorded) = (null, false);
        }

        var migration = DockerMigrationTests.Migrate(
            new Dictionary<string, string> { ["m1"] = "active" }, [.. ObjectsOf(docker)]);
        var state = SwarmBackup.Open(migration.Backup, null).ForSoleManager(new(), new());
        _swarm.Commit(t => ObjectsOf(_swarm.View.ToSnapshot()).Reverse().ToList().ForEach(t.Remove));
        _swarm.Commit(t => ObjectsOf(state).ToList().ForEach(t.Create));
        _swarm.Elect();
        Pass();
        _swarm.UpdateNode("m1", node => node.Description.FeatureLevel = FeatureLevel.Current);
        Pass();
    }

    private static IEnumerable<IMessage> ObjectsOf(StoreSnapshot store) =>
        [.. store.Clusters, .. store.Nodes, .. store.Services, .. store.Tasks];

    private List<string> NodesOf(string serviceId) =>
        [.. _swarm.View.TasksOfService(serviceId).Where(task => task.IsRunnable() && task.NodeId.Length > 0).Select(task => task.NodeId)];

    private void Pass() => _swarm.Advance(TimeSpan.FromSeconds(30));
}
