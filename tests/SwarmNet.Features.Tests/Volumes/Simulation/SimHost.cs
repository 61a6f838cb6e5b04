using SwarmNet.Engine.Volumes;
using SwarmNet.EngineApi;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes.Simulation;

/// <summary>A host with a disk. It follows the real rules for orders, mounts and pruning, and is often late.</summary>
/// <param name="cluster">The swarm.</param>
/// <param name="name">Its host name.</param>
/// <param name="level">Its feature level.</param>
/// <param name="started">Called when a task has mounted its volumes.</param>
internal sealed class SimHost(SimCluster cluster, string name, uint level, Action<SimHost, SwarmTask> started)
{
    private SimNode? _agent;
    private ReportVolumesRequest? _reported;
    private ulong _seenIndex;

    // When each volume's lease ends. The names outlive a crash.
    private Dictionary<string, DateTimeOffset> _leases = [];
    private VolumeLeases _enforced = new();
    private DateTimeOffset _renewedAt;

    public string Name => name;

    public uint Level => level;

    public SimDisk Disk { get; } = new();

    /// <summary>What it reports of a project's volumes.</summary>
    public Dictionary<string, VolumeContents> Contents { get; } = [];

    public List<string> NodeIds { get; } = [];

    public bool IsUp { get; private set; } = true;

    /// <summary>Whether its containers run although the swarm does not hear from it, as with a partition or a frozen daemon.</summary>
    public bool IsCutOff { get; private set; }

    /// <summary>Its node in the store; null if the swarm has removed it, or was restored from a backup that lacks it.</summary>
    public Node? Node => _agent is null ? null : cluster.View.Nodes.Get(_agent.Id);

    public bool IsConnected => IsUp && Node is not null;

    /// <summary>Whether it has nothing to do or to report.</summary>
    public bool IsIdle { get; private set; }

    /// <summary>Whether its disk has no room for a standby copy, although the node reports no problem.</summary>
    public bool IsFull { get; set; }

    /// <summary>How many copies its disk holds when a move arrives. All volumes have the same size.</summary>
    public int Capacity { get; set; } = int.MaxValue;

    /// <summary>Whether it can get no image for a task that is to move to it.</summary>
    public bool LacksImages { get; set; }

    /// <summary>Whether the leader's last answer has asked it to put its shutdown off.</summary>
    public bool IsAwaited => _enforced.AwaitsCopy;

    /// <summary>Joins under a new node ID.</summary>
    public void Join()
    {
        cluster.Nodes.Remove(_agent!);
        _agent = cluster.AddNode();
        NodeIds.Add(_agent.Id);
        _agent.TryEnter = TryEnter;
        cluster.UpdateNode(_agent.Id, node =>
            (node.Description.Hostname, node.Description.MovesVolumes, node.Description.FeatureLevel) = (name, true, level));
        Disk.Mounts.Clear();
        (_leases, _enforced) = ([], new());
        Start();
    }

    public void Crash()
    {
        CutOff();
        (IsCutOff, _leases, _enforced) = (false, _leases.ToDictionary(one => one.Key, _ => DateTimeOffset.MinValue), new());
        Disk.Mounts.Clear();
    }

    public void CutOff()
    {
        (IsUp, IsCutOff) = (false, true);
        _agent!.Kill();
    }

    /// <summary>Boots, or opens a new session.</summary>
    public void Start()
    {
        (IsUp, IsCutOff, IsIdle, _reported, _seenIndex) = (true, false, false, null, 0);
        if (Node is { Outages: [.., { UpAt: null }] } node)
        {
            cluster.UpdateNode(node.Id, stored =>
            {
                stored.Status.State = NodeState.Ready;
                stored.Description.IsShuttingDown = false;
                stored.Outages[^1].UpAt = Google.Protobuf.WellKnownTypes.Timestamp.FromDateTimeOffset(cluster.Now);
            });
        }

        _agent!.Return(rebooted: false);
        _agent.Wake();
    }

    /// <summary>Sends the report that a node sends once a minute even if nothing has changed.</summary>
    public void ReportAgain() => _reported = null;

    public void Prune() => Disk.Volumes.Where(one => !Disk.IsMounted(one.Key) && StampRules.MayPrune(one.Key, one.Value.Stamp)).ToList()
        .ForEach(one => Disk.Remove(one.Key));

    public void Act()
    {
        IsIdle = true;
        Disk.Mounts.Where(one => !one.Value.TrueForAll(HasLease)).ToList().ForEach(one => Disk.Mounts.Remove(one.Key));
        if (IsCutOff)
        {
            return;
        }

        if (!IsUp || Node is not { } node)
        {
            Disk.Mounts.Clear();
            return;
        }

        Renew(node);

        // After a restore, the store and the host disagree about what runs.
        var tasks = cluster.View.TasksOfNode(node.Id);
        Disk.Mounts.Keys.Where(id => !tasks.Any(task => task.Id == id && !task.IsFinished())).ToList()
            .ForEach(id => Disk.Mounts.Remove(id));
        foreach (var task in tasks.Where(task => task.Status.State == TaskState.Running && !Disk.Mounts.ContainsKey(task.Id)))
        {
            _agent!.Report(task, TaskState.Failed, "the task's container is gone");
        }

        IsIdle = node.VolumeOrders.Count == 0 && List().Equals(_reported);
        if (!IsIdle && cluster.Random.Next(3) > 0)
        {
            Work(node);
        }
    }

    private bool HasLease(VolumeUse use) => _leases.GetValueOrDefault(use.Name, DateTimeOffset.MaxValue) > cluster.Now;

    /// <summary>Some answers are lost.</summary>
    private void Renew(Node node)
    {
        if ((_leases.Count > 0 || node.Volumes.Any(volume => volume.LeaseSeconds > 0)) && node.Status.State != NodeState.Down
            && cluster.Now - _renewedAt >= TimeSpan.FromMilliseconds(200))
        {
            var (granted, changed) = LeaseRules.Renew(cluster.View, node.Id, _enforced, cluster.Now);
            if (changed is not null)
            {
                cluster.Commit(transaction => granted = VolumeCatalogService.Renew(transaction, node.Id, _enforced));
            }

            if (cluster.Random.Next(4) > 0)
            {
                (_renewedAt, _enforced) = (cluster.Now, granted);
                _leases = granted.Seconds.ToDictionary(one => one.Key, one => cluster.Now.AddSeconds(one.Value));
            }
        }
    }

    private void Work(Node node)
    {
        List<VolumeOrder> failed = [];
        Disk.BeforeChange = () => _ = cluster.Random.Next(20) > 0 ? 0 : throw new OperationCanceledException();
        try
        {
            foreach (var order in node.VolumeOrders)
            {
                try
                {
                    VolumeOrders.Apply(Disk, order);
                }
                catch (ApiException e)
                {
                    failed.Add(new VolumeOrder(order) { Failure = e.Message });
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The daemon was killed between two changes.
        }

        // Sometimes the order is carried out and its report is late.
        if (cluster.Random.Next(4) > 0)
        {
            var (report, response) = (List(), new ReportVolumesResponse());
            cluster.Commit(transaction => response = VolumeCatalogService.Apply(
                transaction, node.Id, new ReportVolumesRequest(report) { SeenIndex = _seenIndex, FailedOrders = { failed } }));
            (_seenIndex, _reported) = (response.Index, response.IsOutdated ? null : report);
        }
    }

    private ReportVolumesRequest List()
    {
        var report = new ReportVolumesRequest { Local = { Disk.Volumes.Keys }, Contents = { Contents } };
        foreach (var (volume, contents) in Disk.Volumes.Where(one => one.Value.Stamp is not null))
        {
            report.Stamps[volume] = contents.Stamp;
        }

        return report;
    }

    private bool TryEnter(SwarmTask task, TaskState state)
    {
        if (state is not (TaskState.Ready or TaskState.Running))
        {
            Disk.Mounts.Remove(task.Id);
            return true;
        }

        var uses = VolumeUse.Of(task);
        if (!uses.TrueForAll(use => StampRules.MayMount(use.Name, Disk.StampOf(use.Name)) && (state == TaskState.Ready || HasLease(use))))
        {
            return false;
        }

        uses.ForEach(use => Disk.Volumes.TryAdd(use.Name, new SimVolume([])));
        if (state == TaskState.Running)
        {
            Disk.Mounts[task.Id] = uses;
            started(this, task);
        }

        return true;
    }
}
