using System.Collections.Concurrent;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>
/// Tells a copy of a node, such as a cloned virtual machine, from a node that has changed its address: the original still beats. A copy
/// that was refused is stored among the node's problems, so it stays refused through reconnections and elections. Thread-safe.
/// </summary>
internal sealed class NodeCopies(SessionTable sessions, NodeSignals sessionSignals, NodeLiveness liveness, TimeProvider time)
{
    private const string SubjectPrefix = "a copy at ";

    private static readonly TimeSpan s_answer = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(50);

    // A refused agent tries again within 8 s.
    private static readonly TimeSpan s_gone = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<string, TimeSpan> _lastRefusals = new(StringComparer.Ordinal);

    public static bool IsCopy(NodeProblem problem) =>
        problem.Kind == NodeProblem.Types.Area.Daemon && problem.Subject.StartsWith(SubjectPrefix, StringComparison.Ordinal);

    /// <summary>Null when the caller may have the node's session; else the problem, which is also what the caller is told.</summary>
    public async Task<NodeProblem?> FindAsync(Node node, string address, CancellationToken cancellationToken)
    {
        if (node.Status is not { State: not NodeState.Down, Addr: { Length: > 0 } original } || original == address)
        {
            return null;
        }

        var problem = new NodeProblem
        {
            Kind = NodeProblem.Types.Area.Daemon,
            Subject = SubjectPrefix + address,
            Text = $"it has this node's identity, as a cloned host does, and is refused while {original} is alive",
            Remedy = $"on {address}, run `swarm leave --force` and join it as a new node; if it is to replace {original}, stop that host",
        };
        var isKnown = node.Description?.Problems.Any(stored => stored.Subject == problem.Subject) == true;
        if (!isKnown && !(sessions.Of(node.Id) is { } session && await IsAliveAsync(session, cancellationToken)))
        {
            return null;
        }

        _lastRefusals[node.Id] = liveness.Now;
        return problem;
    }

    /// <summary>Whether the node has the problem, and its copy has stopped asking.</summary>
    public bool HasEnded(Node? node)
    {
        if (node?.Description?.Problems is not { Count: > 0 } problems || !problems.Any(IsCopy)
            || liveness.Now - _lastRefusals.GetValueOrDefault(node.Id) < s_gone)
        {
            return false;
        }

        _lastRefusals.TryRemove(node.Id, out _);
        return true;
    }

    /// <summary>Where beats can be asked for, it takes two: one may have been on its way when the node moved.</summary>
    private async Task<bool> IsAliveAsync(NodeSession session, CancellationToken cancellationToken)
    {
        for (var wanted = session.BeatsOnRequest ? 2 : 1; wanted > 0; wanted--)
        {
            if (session.Streams == 0)
            {
                return false;
            }

            var beats = sessions.AskForBeat(session, liveness.Now);
            sessionSignals.Raise(session.NodeId);
            var deadline = (session.Beats > 0 ? session.BeatDueAt : liveness.Now) + s_answer;
            while (session.Beats == beats)
            {
                if (session.Streams == 0 || liveness.Now >= deadline)
                {
                    return false;
                }

                await Task.Delay(s_poll, time, cancellationToken);
            }
        }

        return true;
    }
}
