using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;
using Evidence = SwarmNet.Protocol.NodeOutage.Types.Evidence;
using MountType = SwarmNet.Protocol.Mount.Types.MountType;

namespace SwarmNet.Features.Tests.Volumes;

/// <summary>Each case gives the seconds from a node's being marked down until its task has lost its slot.</summary>
[TestFixture]
public sealed class OutageGraceTests
{
    [TestCase("volume", ExpectedResult = 15)]
    [TestCase("bind", ExpectedResult = 15)]
    [TestCase("image", ExpectedResult = 15)]
    [TestCase("read-only", ExpectedResult = 0)]
    [TestCase("tmpfs", ExpectedResult = 0)]
    public Task<int> Only_a_task_that_can_write_data_is_waited_for(string mount) => PlayAsync(mount: mount);

    [TestCase("global", ExpectedResult = 15)]
    [TestCase("job", ExpectedResult = 15)]
    [TestCase("global job", ExpectedResult = 15)]
    public Task<int> Every_mode_waits(string mode) => PlayAsync(mode: mode);

    [TestCase(Evidence.HostAnswers, ExpectedResult = 5)]
    [TestCase(Evidence.ShutDown, ExpectedResult = 0)]
    [TestCase(Evidence.Left, ExpectedResult = 0)]
    public Task<int> The_wait_is_what_is_left_of_three_heartbeats(Evidence evidence) => PlayAsync(evidence: evidence);

    [Test(ExpectedResult = 32)]
    public Task<int> A_new_leader_gives_the_node_time_to_find_it() => PlayAsync(after2Seconds: (cluster, _) => cluster.Elect());

    [Test(ExpectedResult = 2)]
    public Task<int> A_drain_ends_the_wait() => PlayAsync(
        after2Seconds: (cluster, task) => cluster.UpdateNode(task.NodeId, node => node.Spec.Availability = NodeAvailability.Drain));

    [Test(ExpectedResult = 2)]
    public Task<int> Releasing_the_volume_ends_the_wait() => PlayAsync(after2Seconds: (cluster, task) =>
        cluster.Commit(transaction => Features.Volumes.VolumeRelease.Release(transaction, "data", task.NodeId)));

    private static async Task<int> PlayAsync(
        string mount = "volume", string mode = "", Evidence evidence = Evidence.HostSilent,
        Action<SimCluster, SwarmTask>? after2Seconds = null)
    {
        await using var cluster = new SimCluster(1);
        cluster.AddNodes(2);
        cluster.Nodes.ForEach(node => node.TryEnter = (_, state) => state != TaskState.Complete);
        var id = cluster.AddService(SpecOf(mount, mode));
        cluster.Advance(TimeSpan.FromSeconds(2));
        var task = cluster.View.TasksOfService(id).First();
        cluster.Nodes.Single(node => node.Id == task.NodeId).Kill();
        cluster.UpdateNode(task.NodeId, node =>
        {
            node.AnonymousVolumes.AddRange(mount == "image" ? [new AnonymousVolume { ServiceId = id, Path = "/data" }] : []);
            node.Status.State = NodeState.Down;
            node.Outages.Add(new NodeOutage { DownAt = cluster.Now.ToTimestamp(), Evidence = evidence });
            OutageGrace.Begin(cluster.View, node, node.Outages[^1], TimeSpan.FromSeconds(5));
        });
        var downAt = cluster.Now;
        if (after2Seconds is not null)
        {
            cluster.Advance(TimeSpan.FromSeconds(2));
            after2Seconds(cluster, task);
        }

        cluster.AdvanceUntil(() => cluster.View.Tasks.Get(task.Id)!.DesiredState > TaskState.Complete, TimeSpan.FromMinutes(1), "replaced");
        return (int)(cluster.Now - downAt).TotalSeconds;
    }

    private static ServiceSpec SpecOf(string mount, string mode)
    {
        var spec = Specs.Replicated("db", 1);
        spec.Task.Container.Mounts.Add(new Mount
        {
            Type = mount switch { "bind" => MountType.Bind, "tmpfs" or "image" => MountType.Tmpfs, _ => MountType.Volume },
            Source = "data",
            Target = "/data",
            Readonly = mount == "read-only",
        });
        return mode switch
        {
            "global" => new(spec) { Global = new() },
            "job" => new(spec) { ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 } },
            "global job" => new(spec) { GlobalJob = new() },
            _ => spec,
        };
    }
}
