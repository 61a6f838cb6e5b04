namespace SwarmNet.Protocol;

/// <summary>
/// What a node cannot apply or read at the moment. Each part of the daemon replaces its own list. The agent sends all of them to the
/// managers, where <c>why</c>, <c>doctor</c>, events and metrics read them. Thread-safe.
/// </summary>
public sealed class NodeProblems
{
    /// <summary>The most problems that a manager stores for one node. The last one stands for all others.</summary>
    public const int MaxCount = 32;

    /// <summary>The longest subject, text or remedy, in UTF-16 units.</summary>
    public const int MaxText = 400;

    private const int MaxServices = 64;
    private const int MaxId = 64;

    private readonly SortedDictionary<string, List<NodeProblem>> _bySource = new(StringComparer.Ordinal);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes at the next change. Take it before reading <see cref="Current"/>.</summary>
    public System.Threading.Tasks.Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>The problems of all sources, within the limits.</summary>
    public IReadOnlyList<NodeProblem> Current
    {
        get
        {
            lock (_bySource)
            {
                return Limit(_bySource.Values.SelectMany(problems => problems));
            }
        }
    }

    /// <summary>Copies that keep to the limits and have no control characters. A manager cannot trust a node with that.</summary>
    public static IReadOnlyList<NodeProblem> Limit(IEnumerable<NodeProblem> problems)
    {
        var all = problems.OrderBy(problem => problem.IsWarning && !problem.FailsDoctor).ToList();
        if (all.Count > MaxCount)
        {
            var rest = all[(MaxCount - 1)..];
            all = all[..(MaxCount - 1)];
            all.Add(new NodeProblem
            {
                Kind = rest[0].Kind,
                Subject = rest[0].Subject,
                Text = $"this and {rest.Count - 1} more problems are not listed",
                Remedy = "fix the listed problems first, or read the daemon's log on that node",
                ServiceIds = { rest.SelectMany(problem => problem.ServiceIds).Distinct() },
                AffectsAllTasks = rest.Exists(problem => problem.AffectsAllTasks),
                IsWarning = rest[0].IsWarning,
                FailsDoctor = rest[0].FailsDoctor,
            });
        }

        return all.ConvertAll(problem => new NodeProblem
        {
            Kind = problem.Kind,
            Subject = Clean(problem.Subject),
            Text = Clean(problem.Text),
            Remedy = Clean(problem.Remedy),
            ServiceIds = { problem.ServiceIds.Where(id => id.Length is > 0 and <= MaxId).Take(MaxServices) },
            AffectsAllTasks = problem.AffectsAllTasks,
            IsWarning = problem.IsWarning,
            IsOfFirewalledPort = problem.IsOfFirewalledPort,
            FailsDoctor = problem.FailsDoctor,
            PeerTaskId = problem.PeerTaskId.Length <= MaxId ? problem.PeerTaskId : "",
        });

        static string Clean(string text) => Printable.Of(TaskStatusLimits.Cut(text, MaxText));
    }

    /// <summary>What a node last reported. A node that is not ready reports nothing, because its list may be out of date.</summary>
    public static IReadOnlyList<NodeProblem> Of(Node node) =>
        node is { Status.State: NodeState.Ready, Description.Problems: { } problems } ? problems : [];

    /// <summary>Replaces the problems of one source. An empty list ends them.</summary>
    /// <param name="source">Any name that no other reporter uses.</param>
    /// <param name="problems">They must not be changed afterwards.</param>
    public void Set(string source, params IEnumerable<NodeProblem> problems)
    {
        List<NodeProblem> now = [.. problems];
        lock (_bySource)
        {
            if (now.SequenceEqual(_bySource.GetValueOrDefault(source) ?? []))
            {
                return;
            }

            if (now.Count == 0)
            {
                _bySource.Remove(source);
            }
            else
            {
                _bySource[source] = now;
            }

            Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }
    }

    /// <summary>Ends the problems of every source whose name begins with <paramref name="prefix"/>.</summary>
    public void Clear(string prefix)
    {
        lock (_bySource)
        {
            _bySource.Keys.Where(source => source.StartsWith(prefix, StringComparison.Ordinal)).ToList().ForEach(source => Set(source));
        }
    }
}
