using System.Globalization;
using SwarmNet.Manager.Reconcile;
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
    private readonly Dictionary<string, IReadOnlyDictionary<string, int>> _serviceNames = new(StringComparer.Ordinal);

    // What the unfinished tasks use. Most looks find the same tasks, and leave these alone.
    private readonly HashSet<string> _networks = new(StringComparer.Ordinal);
    private readonly HashSet<string> _usedSecrets = new(StringComparer.Ordinal);
    private readonly HashSet<string> _usedConfigs = new(StringComparer.Ordinal);
    private List<string> _otherTopics = [];
    private long _sequence;

    /// <summary>
    /// What concerns the node beside its tasks: the ids of their networks, and of the files that they lack. A change makes a new set.
    /// </summary>
    public IReadOnlySet<string> Topics { get; private set; } = new HashSet<string>();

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
        var tasks = CompareTasks(view, out var isUseChanged);
        var hasOtherNetworks = isUseChanged && CollectUse();
        var message = new AssignmentsMessage();
        List<string> topics = [];
        var changes = CompareFiles(view, tasks, topics);
        CompareServiceNames(view, message);
        var extended = extensions.Count(extension => extension.AddChanges(view, message));
        topics.AddRange(extensions.SelectMany(extension => extension.WatchedNetworks).Select(TopicOfTasksOn));
        if (hasOtherNetworks || !topics.SequenceEqual(_otherTopics))
        {
            (Topics, _otherTopics) = (_networks.Concat(topics).ToHashSet(), topics);
        }

        if (_sequence > 0 && changes.Count + message.ServiceNames.Count + extended == 0)
        {
            return null;
        }

        message.Type = _sequence == 0 ? AssignmentsMessage.Types.Type.Complete : AssignmentsMessage.Types.Type.Incremental;
        message.AppliesTo = _sequence == 0 ? "" : _sequence.ToString(CultureInfo.InvariantCulture);
        message.ResultsIn = (++_sequence).ToString(CultureInfo.InvariantCulture);
        message.Changes.AddRange(changes);
        return message;
    }

    /// <summary>Of the networks that the node has a task on which is not finished, and of no others.</summary>
    private void CompareServiceNames(StoreView view, AssignmentsMessage message)
    {
        foreach (var id in _networks)
        {
            var names = view.ServiceNames.On(id);
            if (_serviceNames.TryGetValue(id, out var sent) ? sent != names : names.Count > 0)
            {
                _serviceNames[id] = names;
                var told = names.Keys.Where(name => name.Length <= MaxNameLength).Take(MaxServiceNames);
                message.ServiceNames[id] = new NameList { Names = { told } };
                var ofProjects = view.ServiceNames.OfProjectsOn(id).Where(line => line.Length <= MaxNameLength).Take(MaxServiceNames);
                message.ProjectNames[id] = new NameList { Names = { ofProjects } };
            }
        }

        foreach (var (id, sent) in _serviceNames)
        {
            if (!_networks.Contains(id) && _serviceNames.Remove(id) && sent.Count > 0)
            {
                message.ServiceNames[id] = new NameList();
            }
        }
    }

    /// <summary>Secrets and configs first, so that a task never waits for them; what is no longer needed last.</summary>
    private List<AssignmentChange> CompareFiles(StoreView view, List<AssignmentChange> tasks, List<string> withheld)
    {
        var changes = new List<AssignmentChange>();

        // One that has lost its data is withheld, so that a task waits for it instead of starting with an empty file.
        foreach (var id in _usedSecrets.Where(id => !_secrets.Contains(id)))
        {
            if (view.Secrets.Get(id) is { Spec: not { Data.IsEmpty: true } } secret)
            {
                _secrets.Add(id);
                changes.Add(Update(new Assignment { Secret = secret }));
            }
            else
            {
                withheld.Add(id);
            }
        }

        foreach (var id in _usedConfigs.Where(id => !_configs.Contains(id)))
        {
            if (view.Configs.Get(id) is { Spec: not { Data.IsEmpty: true } } config)
            {
                _configs.Add(id);
                changes.Add(Update(new Assignment { Config = config }));
            }
            else
            {
                withheld.Add(id);
            }
        }

        changes.AddRange(tasks);
        foreach (var id in _secrets.Where(id => !_usedSecrets.Contains(id)).ToList())
        {
            _secrets.Remove(id);
            changes.Add(Remove(new Assignment { Secret = new Secret { Id = id } }));
        }

        foreach (var id in _configs.Where(id => !_usedConfigs.Contains(id)).ToList())
        {
            _configs.Remove(id);
            changes.Add(Remove(new Assignment { Config = new Config { Id = id } }));
        }

        return changes;
    }

    private List<AssignmentChange> CompareTasks(StoreView view, out bool isUseChanged)
    {
        var changes = new List<AssignmentChange>();
        var (count, hasEnded) = (0, false);
        foreach (var task in view.TasksOfNode(nodeId))
        {
            var sent = _tasks.GetValueOrDefault(task.Id);
            if (ReferenceEquals(sent, task))
            {
                count++;
            }
            else if (task.Status?.State >= TaskState.Assigned)
            {
                count++;
                _tasks[task.Id] = task;
                hasEnded |= sent is not null && sent.IsFinished() != task.IsFinished();
                if (sent is null || MustSend(sent, task))
                {
                    changes.Add(Update(new Assignment { Task = WithHostname(WithoutDetails(task)) }));
                }
            }
        }

        foreach (var id in count == _tasks.Count ? [] : _tasks.Keys.Where(id => !IsAssigned(view.Tasks.Get(id))).ToList())
        {
            _tasks.Remove(id);
            changes.Add(Remove(new Assignment { Task = new SwarmTask { Id = id } }));
        }

        isUseChanged = hasEnded || changes.Count > 0;
        return changes;
    }

    private bool IsAssigned(SwarmTask? task) => task is { Status.State: >= TaskState.Assigned } && task.NodeId == nodeId;

    /// <summary>Notes what the unfinished tasks use. True when their networks have changed.</summary>
    private bool CollectUse()
    {
        var networks = new HashSet<string>(_networks.Count + 1, StringComparer.Ordinal);
        _usedSecrets.Clear();
        _usedConfigs.Clear();
        foreach (var task in _tasks.Values.Where(task => !task.IsFinished()))
        {
            Collect(task, _usedSecrets, _usedConfigs);
            for (var i = 0; i < task.Networks.Count; i++)
            {
                networks.Add(task.Networks[i].Network.Id);
            }
        }

        if (_networks.SetEquals(networks))
        {
            return false;
        }

        _networks.IntersectWith(networks);
        _networks.UnionWith(networks);
        return true;
    }

    // A task past ASSIGNED changes its status only by the node's own reports: those are not echoed.
    private static bool MustSend(SwarmTask sent, SwarmTask task)
        => !ReferenceEquals(sent, task) && (task.Status.State == TaskState.Assigned ? !sent.Equals(task) : !Stable(sent).Equals(Stable(task)));

    // The node has them itself, and a complete set must fit one message.
    private static SwarmTask WithoutDetails(SwarmTask task) => task.Status.Details is null ? task : new SwarmTask(task) { Status = { Details = null } };

    // Earlier releases and Docker Engines know only the host name of the specification.
    private static SwarmTask WithHostname(SwarmTask task) => task is { Identity.Hostname.Length: > 0, Spec.Container.Hostname: "" }
        ? new SwarmTask(task) { Spec = { Container = { Hostname = task.Identity.Hostname } } }
        : task;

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
