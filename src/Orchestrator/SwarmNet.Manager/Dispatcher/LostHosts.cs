using System.Net;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using Evidence = SwarmNet.Protocol.NodeOutage.Types.Evidence;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>
/// Ends a session before its grace is over when three witnesses agree: the gossip has lost the host, the host answers no probe while another one does, and a
/// heartbeat is overdue. After one sign of life the grace holds, until the gossip finds the host and loses it again.
/// A manager that has no session since the election, such as the last leader, owes no heartbeat: there Raft is the third witness.
/// Its host is probed from the election on, while the gossip is still finding out. Not thread-safe.
/// </summary>
internal sealed class LostHosts(IHostWitness witness, SessionTable sessions, NodeSignals sessionSignals)
{
    /// <summary>Bounds the sockets. More hosts than this, or than a third, do not die together: the network is at fault.</summary>
    private const int MaxLost = 32;

    private static readonly TimeSpan s_minPatience = TimeSpan.FromSeconds(1.5);

    private Dictionary<NodeSession, Inquiry> _inquiries = [];
    private int _control;

    /// <summary>Completes when another round may have work. Null when the last one had some, or the witness cannot tell.</summary>
    public Task? News { get; private set; }

    /// <summary>One round. It counts for one <paramref name="tick"/> however late it comes: a leader that stood still has heard nothing meanwhile.</summary>
    public void Look(StoreView view, TimeSpan now, TimeSpan tick, TimeSpan heartbeatPeriod)
    {
        News = null;
        var (changed, lost) = (witness.Changed, witness.Lost());
        if (lost.Count == 0 && !sessions.ExpectsAny)
        {
            News = changed;
            _inquiries.Clear();
            return;
        }

        // Those that are down already count too, or a partition would be taken down a few at a time.
        var alive = witness.Alive();
        if (alive.Count == 0 || lost.Count > Math.Min(MaxLost, (lost.Count + alive.Count + 1) / 3))
        {
            _inquiries.Clear();
            return;
        }

        Open(view, lost, now);
        List<IPAddress> others = [.. alive.Except(_inquiries.Values.Where(one => !one.Probes.Exists(IsAnswered)).Select(one => one.Host))];
        var patience = new TimeSpan(Math.Max(s_minPatience.Ticks, (heartbeatPeriod * 0.3).Ticks));
        Task<bool>? control = null;
        var probes = new Dictionary<IPAddress, Task<bool>>();
        foreach (var (session, inquiry) in _inquiries)
        {
            if (session.Beats != inquiry.Beats || inquiry.Probes.Exists(IsAnswered))
            {
                continue;
            }

            if (inquiry.Controls.Count(IsAnswered) * tick >= patience)
            {
                if (inquiry.IsLost
                    && (!session.IsExpected || view.Nodes.Get(session.NodeId)?.ManagerStatus?.Reachability == Reachability.Unreachable))
                {
                    sessions.Lose(session, inquiry.Beats, now);
                }

                continue;
            }

            inquiry.Probes.Add(probes[inquiry.Host] = probes.GetValueOrDefault(inquiry.Host) ?? witness.ProbeAsync(inquiry.Host));
            if (session.BeatDueAt <= now && others.Count > 0)
            {
                inquiry.Controls.Add(control ??= witness.ProbeAsync(others[_control = (_control + 1) % others.Count]));
            }
        }
    }

    /// <summary>Notes on sessions that have just expired what is known of their hosts.</summary>
    public void Testify(StoreView view, IReadOnlyCollection<NodeSession> expired)
    {
        if (expired.Count == 0)
        {
            return;
        }

        var (lost, alive) = (witness.Lost().ToHashSet(), witness.Alive().ToHashSet());
        foreach (var session in expired)
        {
            session.Evidence = session.IsLost ? Evidence.HostSilent
                : _inquiries.GetValueOrDefault(session) is { IsLost: true } one && one.Probes.Exists(IsAnswered) ? Evidence.HostAnswers
                : !IPAddress.TryParse(view.Nodes.Get(session.NodeId)?.Status?.Addr, out var host) ? Evidence.None
                : alive.Contains(host) ? Evidence.GossipAlive
                : lost.Contains(host) ? Evidence.GossipLost : Evidence.None;
        }
    }

    /// <summary>Tells the gossip of those that the last round has ended, once the store has them Down: a leader without a majority says nothing.</summary>
    public void GiveUp(StoreView view)
    {
        foreach (var (session, inquiry) in _inquiries)
        {
            if (session.IsLost && view.Nodes.Get(session.NodeId)?.Status?.State == NodeState.Down)
            {
                witness.GiveUp(inquiry.Host);
            }
        }
    }

    private static bool IsAnswered(Task<bool> probe) => probe is { IsCompletedSuccessfully: true, Result: true };

    private void Open(StoreView view, IReadOnlyCollection<IPAddress> lost, TimeSpan now)
    {
        var hosts = lost.Select(host => host.ToString()).ToHashSet();
        (var before, _inquiries) = (_inquiries, []);
        foreach (var node in view.Nodes.All)
        {
            // A NAT that loses its mappings silences all three witnesses at once, and its address may be another node's.
            var isLost = hosts.Contains(node.Status?.Addr ?? "") && node.Wireguard?.Host.IsBehindNat != true;
            var session = (isLost ? sessions.Of(node.Id) : null)
                ?? (node.ManagerStatus is { Leader: false } ? sessions.Expected(node.Id) : null);
            if (session is null || !IPAddress.TryParse(node.Status?.Addr, out var host))
            {
                continue;
            }

            // An answer from before the gossip lost the host says nothing about now.
            if (!before.TryGetValue(session, out var inquiry) || (isLost && !inquiry.IsLost && inquiry.Probes.Exists(IsAnswered)))
            {
                inquiry = new(host, sessions.AskForBeat(session, now), [], []);
                sessionSignals.Raise(node.Id);
            }

            _inquiries[session] = inquiry with { IsLost = isLost };
        }
    }

    /// <summary>The session's beats when it began; the probes of its host; and those of other hosts, one for each round in which a beat was due.</summary>
    private sealed record Inquiry(IPAddress Host, long Beats, List<Task<bool>> Probes, List<Task<bool>> Controls)
    {
        /// <summary>Whether the gossip has lost the host.</summary>
        public bool IsLost { get; init; }
    }
}
