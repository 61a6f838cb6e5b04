using Google.Protobuf.Collections;

namespace SwarmNet.Features.Volumes.HostPaths;

/// <summary>The store's records of the host paths that slots have written to. They outlive tasks, services and nodes.</summary>
internal static class HostPathRecords
{
    public static IEnumerable<(string NodeId, string NodeName, HostPath Path)> All(StoreView view) =>
        view.Nodes.All.Where(node => node.HostPaths.Count > 0)
            .SelectMany(node => node.HostPaths, (node, path) => (node.Id, Wording.Name(node), path))
            .Concat((view.Cluster?.RemovedNodeVolumes ?? [])
                .SelectMany(node => node.HostPaths, (node, path) => (node.NodeId, node.NodeName, path)));

    /// <summary>Whether a task has paths to itself that are not on record for its slot.</summary>
    public static bool AreMissing(StoreView view, SwarmTask task) =>
        HostPathRules.WrittenBy(task) is { Count: > 0 } paths && view.Nodes.Get(task.NodeId) is { } node && !IsRecorded(node, task, paths)
        && HasThemAlone(view, task);

    /// <summary>Records where a task has started. That replaces what its slot has written elsewhere.</summary>
    public static void Record(StoreTransaction transaction, SwarmTask task)
    {
        var (view, paths, slot) = (transaction.View, HostPathRules.WrittenBy(task), VolumeUse.SlotOf(task));
        if (paths.Count == 0 || view.Nodes.Get(task.NodeId) is not { } node || IsRecorded(node, task, paths))
        {
            return;
        }

        var isAlone = HasThemAlone(view, task);
        var isKept = isAlone || node.HostPaths.Any(path => path.Users.Contains(slot));
        var replacesAll = isAlone && !HostPathRules.ArePerSlot(task);
        bool IsReplaced(string user) => user == slot || (replacesAll && VolumeUse.IsSlotOf(user, VolumeUse.OwnerOf(task)));
        foreach (var nodeId in All(view).Where(one => one.Path.Users.Any(IsReplaced)).Select(one => one.NodeId).Distinct().ToList())
        {
            Change(transaction, nodeId, records => RemoveUsers(records, (_, user) => IsReplaced(user)));
        }

        if (isKept)
        {
            Change(transaction, node.Id, records => AddUser(records, paths, slot));
        }
    }

    /// <summary>Stores what a node says of the paths that its containers bind.</summary>
    public static void Report(StoreTransaction transaction, string nodeId, ReportHostPathsRequest report)
    {
        if (transaction.View.Nodes.Get(nodeId) is not { } node)
        {
            return;
        }

        var isFull = RecordRoom.IsFull(node);
        Change(transaction, nodeId, records =>
        {
            records.Where(path => path.Users.Count == 0 && !report.IsExempt.ContainsKey(path.Path)).ToList()
                .ForEach(path => records.Remove(path));
            foreach (var (path, isExempt) in report.IsExempt.OrderBy(one => one.Key, StringComparer.Ordinal))
            {
                if (records.FirstOrDefault(one => one.Path == path) is { } known)
                {
                    known.IsExempt = isExempt;
                }
                else if (isExempt && !isFull)
                {
                    // The report can arrive before the task's status does.
                    records.Add(new HostPath { Path = path, IsExempt = true });
                }
            }
        });
    }

    /// <summary>Gives up what slots have written to a path of a node, so that they may start elsewhere. The files stay.</summary>
    public static void Release(StoreTransaction transaction, string path, string node)
    {
        var (view, clean) = (transaction.View, Grammar.UnixPath.Clean(path));
        var matches = All(view).Where(one => one.Path.Path == clean && (one.NodeId == node || one.NodeName == node)).ToList();
        if (matches.Count == 0)
        {
            throw Refuse.NotFound($"no task has written to {Wording.Plain(path)} on node {Wording.Plain(node)}: see `swarm why`");
        }

        foreach (var (nodeId, nodeName, _) in matches)
        {
            var users = view.TasksOfNode(nodeId)
                .Where(task => task.IsRunnable() && !task.IsFinished() && HostPathRules.WrittenBy(task).Contains(clean)).ToList();
            if (users.Count > 0 && view.Nodes.Get(nodeId) is { Status.State: not NodeState.Down })
            {
                throw Refuse.Precondition($"{Wording.Name(view, users[0])} uses {Wording.Plain(path)} on {nodeName}: stop the service");
            }

            // The tasks of a node that is down must not go on if it returns.
            users.ForEach(task => VolumeMoves.Replace(transaction, task));
            Change(transaction, nodeId, records => RemoveUsers(records, (record, _) => record.Path == clean));
        }
    }

    private static bool IsRecorded(Node node, SwarmTask task, List<string> paths) =>
        paths.TrueForAll(path => node.HostPaths.Any(one => one.Path == path && one.Users.Contains(VolumeUse.SlotOf(task))));

    private static bool HasThemAlone(StoreView view, SwarmTask task) => view.Services.Get(task.ServiceId)?.Spec is { GlobalJob: null } spec
        && (HostPathRules.ArePerSlot(task) || SlotClaims.IsOnlyReplica(view, spec, task));

    private static void AddUser(RepeatedField<HostPath> records, List<string> paths, string slot)
    {
        foreach (var path in paths)
        {
            var record = records.FirstOrDefault(one => one.Path == path) ?? new HostPath { Path = path };
            records.Remove(record);
            records.Add(record);
            record.Users.Remove(slot);
            record.Users.Add(slot);
        }
    }

    private static void RemoveUsers(RepeatedField<HostPath> records, Func<HostPath, string, bool> matches)
    {
        foreach (var record in records.ToList())
        {
            record.Users.Where(user => matches(record, user)).ToList().ForEach(user => record.Users.Remove(user));
            if (record is { Users.Count: 0, IsExempt: false })
            {
                records.Remove(record);
            }
        }
    }

    /// <summary>Changes the records of a node, which may have been removed.</summary>
    private static void Change(StoreTransaction transaction, string nodeId, Action<RepeatedField<HostPath>> change)
    {
        if (transaction.View.Nodes.Get(nodeId) is { } stored)
        {
            var node = stored.Clone();
            change(node.HostPaths);
            if (!node.Equals(stored))
            {
                transaction.Update(node);
            }

            return;
        }

        var cluster = transaction.View.Cluster!.Clone();
        var removed = cluster.RemovedNodeVolumes.First(entry => entry.NodeId == nodeId);
        change(removed.HostPaths);
        if (removed is { HostPaths.Count: 0, Volumes.Count: 0 })
        {
            cluster.RemovedNodeVolumes.Remove(removed);
        }

        transaction.Update(cluster);
    }
}
