using System.Globalization;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>
/// What one node shall run, as one assignments stream has told it so far. By level: every look compares the store with what was sent, so a
/// missed event costs nothing. Pure.
/// </summary>
/// <param name="nodeId">The node.</param>
/// <param name="extensions">What features add.</param>
internal sealed class AssignmentSet(string nodeId, params IReadOnlyList<IAssignmentExtension.IStream> extensions)
{
    /// <summary>So many names of one network are told; further ones a node learns with their first task.</summary>
    public const int MaxServiceNames = 4096;

    // RFC 1035 §2.3.4: nobody can ask for a longer one.
    private const int MaxNameLength = 253;

    private readonly Dictionary<string, SwarmTask> _tasks = new(StringComparer.Ordinal);
    private readonly HashSet<string> _secrets = new(StringComparer.Ordinal);
    private readonly HashSet<string> _configs = new(StringComparer.Ordinal);
    private Dictionary<string, IReadOnlyDictionary<string, int>> _serviceNames = [];
    private List<string> _withheld = [];
    private long _sequence;

    /// <summary>What concerns the node beside its tasks: the ids of their networks, and of the files that they lack.</summary>
    public IEnumerable<string> Topics => Networks.Concat(_withheld)
        .Concat(extensions.SelectMany(extension => extension.WatchedNetworks).Select(TopicOfTasksOn));

    private IEnumerable<string> Networks => _tasks.Values.Where(task => task.Status.State <= TaskState.Running)
        .SelectMany(task => task.Networks).Select(attachment => attachment.Network.Id).Distinct();

    /// <summary>The topic that is raised when any node's task gets or loses its address on a network.</summary>
    public static string TopicOfTasksOn(string networkId) => "tasks/" + networkId;

    /// <summary>Whether a change of a task can change what its node is told. Most cannot: they are the node's own reports.</summary>
    public static bool Matters(SwarmTask? before, SwarmTask? after) => (before?.Status?.State, after?.Status?.State) switch
    {
        (null or < TaskState.Assigned, null or < TaskState.Assigned) => false,
        ( >= TaskState.Assigned and var old, >= TaskState.Assigned and var state) =>
            old > TaskState.Running != state > TaskState.Running || MustSend(before!, after!),
        _ => true,
    };

    /// <summary>The next message: COMPLETE at first (also when empty), then INCREMENTAL, or null when nothing has changed for the node.</summary>
    public AssignmentsMessage? Next(StoreView view)
    {
        var changes = Compare(view);
        var names = CompareServiceNames(view);
        var message = new AssignmentsMessage();
        var extended = extensions.Count(extension => extension.AddChanges(view, message));
        if (_sequence > 0 && changes.Count + names.Count + extended == 0)
        {
            return null;
        }

        message.Type = _sequence == 0 ? AssignmentsMessage.Types.Type.Complete : AssignmentsMessage.Types.Type.Incremental;
        message.AppliesTo = _sequence == 0 ? "" : _sequence.ToString(CultureInfo.InvariantCulture);
        message.ResultsIn = (++_sequence).ToString(CultureInfo.InvariantCulture);
        message.Changes.AddRange(changes);
        message.ServiceNames.Add(names);
        return message;
    }

    /// <summary>Of the networks that the node has a task on which is not finished, and of no others.</summary>
    private Dictionary<string, NameList> CompareServiceNames(StoreView view)
    {
        var sent = _serviceNames;
        _serviceNames = Networks.Where(id => view.ServiceNames.On(id).Count > 0).ToDictionary(id => id, view.ServiceNames.On);
        return sent.Keys.Union(_serviceNames.Keys).Where(id => sent.GetValueOrDefault(id) != _serviceNames.GetValueOrDefault(id)).ToDictionary(
            id => id,
            id => new NameList { Names = { _serviceNames.GetValueOrDefault(id)?.Keys.Where(name => name.Length <= MaxNameLength).Take(MaxServiceNames) ?? [] } });
    }

    /// <summary>Secrets and configs first, so that a task never waits for them; what is no longer needed last.</summary>
    private List<AssignmentChange> Compare(StoreView view)
    {
        var tasks = CompareTasks(view, out var secrets, out var configs);
        var changes = new List<AssignmentChange>();

        // One that has lost its data is withheld, so that a task waits for it instead of starting with an empty file.
        foreach (var id in secrets.Where(id => !_secrets.Contains(id)))
        {
            if (view.Secrets.Get(id) is { Spec: not { Data.IsEmpty: true } } secret)
            {
                _secrets.Add(id);
                changes.Add(Update(new Assignment { Secret = secret }));
            }
        }

        foreach (var id in configs.Where(id => !_configs.Contains(id)))
        {
            if (view.Configs.Get(id) is { Spec: not { Data.IsEmpty: true } } config)
            {
                _configs.Add(id);
                changes.Add(Update(new Assignment { Config = config }));
            }
        }

        _withheld = [.. secrets.Except(_secrets), .. configs.Except(_configs)];
        changes.AddRange(tasks);
        foreach (var id in _secrets.Where(id => !secrets.Contains(id)).ToList())
        {
            _secrets.Remove(id);
            changes.Add(Remove(new Assignment { Secret = new Secret { Id = id } }));
        }

        foreach (var id in _configs.Where(id => !configs.Contains(id)).ToList())
        {
            _configs.Remove(id);
            changes.Add(Remove(new Assignment { Config = new Config { Id = id } }));
        }

        return changes;
    }

    private List<AssignmentChange> CompareTasks(StoreView view, out HashSet<string> secrets, out HashSet<string> configs)
    {
        var changes = new List<AssignmentChange>();
        var gone = new HashSet<string>(_tasks.Keys, StringComparer.Ordinal);
        secrets = new HashSet<string>(StringComparer.Ordinal);
        configs = new HashSet<string>(StringComparer.Ordinal);
        foreach (var task in view.TasksOfNode(nodeId))
        {
            var state = task.Status?.State ?? TaskState.New;
            if (state < TaskState.Assigned)
            {
                continue;
            }

            gone.Remove(task.Id);
            if (!_tasks.TryGetValue(task.Id, out var sent) || MustSend(sent, task))
            {
                changes.Add(Update(new Assignment { Task = WithoutDetails(task) }));
            }

            _tasks[task.Id] = task;
            if (state <= TaskState.Running)
            {
                Collect(task, secrets, configs);
            }
        }

        foreach (var id in gone)
        {
            _tasks.Remove(id);
            changes.Add(Remove(new Assignment { Task = new SwarmTask { Id = id } }));
        }

        return changes;
    }

    // A task past ASSIGNED changes its status only by the node's own reports: those are not echoed.
    private static bool MustSend(SwarmTask sent, SwarmTask task)
        => !ReferenceEquals(sent, task) && (task.Status.State == TaskState.Assigned ? !sent.Equals(task) : !Stable(sent).Equals(Stable(task)));

    // The node has them itself, and a complete set must fit one message.
    private static SwarmTask WithoutDetails(SwarmTask task) => task.Status.Details is null ? task : new SwarmTask(task) { Status = { Details = null } };

    private static SwarmTask Stable(SwarmTask task)
    {
        var stable = SharedParts.ShallowCopy(task);
        stable.Meta = null;
        stable.Status = null;

        // Only managers read these, and they change when the node reports that the task runs.
        stable.Lineage = null;
        stable.AreVolumesRecorded = false;
        return stable;
    }

    private static void Collect(SwarmTask task, HashSet<string> secrets, HashSet<string> configs)
    {
        var container = task.Spec?.Container;
        foreach (var secret in container?.Secrets ?? [])
        {
            secrets.Add(secret.SecretId);
        }

        foreach (var config in container?.Configs ?? [])
        {
            configs.Add(config.ConfigId);
        }

        foreach (var reference in task.Spec?.ResourceReferences ?? [])
        {
            switch (reference.ResourceType)
            {
                case ResourceType.Secret:
                    secrets.Add(reference.ResourceId);
                    break;
                case ResourceType.Config:
                    configs.Add(reference.ResourceId);
                    break;
            }
        }
    }

    private static AssignmentChange Update(Assignment assignment) => new() { Assignment = assignment, Action = AssignmentChange.Types.AssignmentAction.Update };

    private static AssignmentChange Remove(Assignment assignment) => new() { Assignment = assignment, Action = AssignmentChange.Types.AssignmentAction.Remove };
}
