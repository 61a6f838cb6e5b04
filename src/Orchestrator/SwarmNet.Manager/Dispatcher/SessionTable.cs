namespace SwarmNet.Manager.Dispatcher;

/// <summary>
/// Which nodes have a session, and until when they live without a heartbeat. Time comes in as an argument (a monotonic clock); nothing here
/// waits. Thread-safe.
/// </summary>
internal sealed class SessionTable
{
    /// <summary>A node may register this often within <see cref="RegistrationWindow"/>.</summary>
    public const int MaxRegistrations = 3;

    /// <summary>A pause of this length since its last registration clears a node's count.</summary>
    public static readonly TimeSpan RegistrationWindow = TimeSpan.FromSeconds(8);

    /// <summary>An agent gives a heartbeat up after this time, unless it was asked for patience.</summary>
    public static readonly TimeSpan AgentTimeout = TimeSpan.FromSeconds(5);

    // So many nodes that reconnect together, and at least one in fifty, are a storm.
    private const int MinStorm = 10;

    // An agent waits up to 8 s between two attempts at a new session.
    private static readonly TimeSpan s_agentBackoff = TimeSpan.FromSeconds(8);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, NodeSession> _sessions = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (int Count, TimeSpan Last)> _registrations = new(StringComparer.Ordinal);

    private readonly Dictionary<string, TimeSpan> _reconnectedAt = new(StringComparer.Ordinal);

    // After an election, thousands of nodes take a while to return. While they do, the rest may just not have had their turn.
    private TimeSpan _returningUntil;

    /// <summary>Nodes that have a session, expected ones left out.</summary>
    public List<string> Nodes
    {
        get
        {
            lock (_lock)
            {
                return [.. _sessions.Values.Where(session => !session.IsExpected).Select(session => session.NodeId)];
            }
        }
    }

    /// <summary>Whether some node has not come back since the election.</summary>
    public bool ExpectsAny
    {
        get
        {
            lock (_lock)
            {
                return _sessions.Values.Any(session => session.IsExpected);
            }
        }
    }

    /// <summary>Whether the time of some session is up by then.</summary>
    public bool ExpiresBy(TimeSpan time)
    {
        lock (_lock)
        {
            return _sessions.Values.Any(session => session.ExpiresAt <= time);
        }
    }

    /// <summary>A new session for the node, ending its old one; null when it registers too often.</summary>
    public NodeSession? Register(string nodeId, string sessionId, TimeSpan now, TimeSpan grace)
    {
        NodeSession? replaced;
        NodeSession session;
        lock (_lock)
        {
            var (count, last) = _registrations.GetValueOrDefault(nodeId);
            count = now - last > RegistrationWindow ? 0 : count;
            if (count >= MaxRegistrations)
            {
                return null;
            }

            _registrations[nodeId] = (count + 1, now);
            _sessions.Remove(nodeId, out replaced);
            _sessions[nodeId] = session = new NodeSession(nodeId, sessionId, now + grace) { BeganAt = now };
            if (replaced is not null)
            {
                _reconnectedAt[nodeId] = now;
            }

            if (replaced is { IsExpected: true })
            {
                _returningUntil = now + AgentTimeout + s_agentBackoff;
            }
        }

        replaced?.End();
        return session;
    }

    /// <summary>The node had a session with an earlier leader and should come back.</summary>
    public void Expect(string nodeId, TimeSpan now, TimeSpan grace)
    {
        NodeSession? replaced;
        lock (_lock)
        {
            _sessions.Remove(nodeId, out replaced);
            _sessions[nodeId] = new NodeSession(nodeId, "", now + grace) { BeganAt = now };
        }

        replaced?.End();
    }

    /// <summary>The node's session. Throws NotFound when it has none, InvalidArgument when it is another one.</summary>
    public NodeSession Get(string nodeId, string sessionId)
    {
        lock (_lock)
        {
            if (!_sessions.TryGetValue(nodeId, out var session) || session.IsExpected)
            {
                throw RpcError.NotFound("node not registered");
            }

            return session.SessionId == sessionId ? session : throw RpcError.Invalid("session invalid");
        }
    }

    /// <summary>The node's session if it is this one, else null.</summary>
    public NodeSession? Find(string nodeId, string sessionId)
    {
        lock (_lock)
        {
            return sessionId.Length > 0 && _sessions.TryGetValue(nodeId, out var session) && session.SessionId == sessionId ? session : null;
        }
    }

    /// <summary>Whether the node has a session.</summary>
    public bool IsRegistered(string nodeId) => Of(nodeId) is not null;

    /// <summary>The node's session, or null.</summary>
    public NodeSession? Of(string nodeId)
    {
        lock (_lock)
        {
            return _sessions.TryGetValue(nodeId, out var session) && !session.IsExpected ? session : null;
        }
    }

    /// <summary>The placeholder of a node that has not come back since the election, or null.</summary>
    public NodeSession? Expected(string nodeId)
    {
        lock (_lock)
        {
            return _sessions.TryGetValue(nodeId, out var session) && session.IsExpected ? session : null;
        }
    }

    /// <summary>
    /// The leader could hear nobody for <paramref name="standstill"/>, so every session gets that time back. Nodes that must have given
    /// their sessions up meanwhile get a whole grace, and the time to reconnect.
    /// </summary>
    public void Excuse(TimeSpan standstill, TimeSpan now, TimeSpan grace)
    {
        lock (_lock)
        {
            foreach (var session in _sessions.Values.Where(session => !session.HasLeft))
            {
                var end = standstill >= AgentTimeout && session.BeatDueAt < now ? now + s_agentBackoff + grace
                    : session.ExpiresAt + standstill < now + grace ? session.ExpiresAt + standstill
                    : now + grace;
                session.ExpiresAt = end > session.ExpiresAt ? end : session.ExpiresAt;
            }
        }
    }

    /// <summary>
    /// Whether many nodes have reconnected lately. Then others are probably still trying, even if the leader itself keeps up: they may
    /// be waiting at another manager.
    /// </summary>
    public bool IsStorm(TimeSpan now)
    {
        lock (_lock)
        {
            foreach (var (nodeId, time) in _reconnectedAt)
            {
                _ = now - time > AgentTimeout + s_agentBackoff && _reconnectedAt.Remove(nodeId);
            }

            return _reconnectedAt.Count >= Math.Max(MinStorm, _sessions.Count / 50);
        }
    }

    /// <summary>The managers are overloaded. Overdue nodes may have given their sessions up, and get the time to reconnect.</summary>
    public void AwaitReconnections(TimeSpan now, TimeSpan grace)
    {
        lock (_lock)
        {
            // Before its first beat, a session has none that is due.
            foreach (var session in _sessions.Values.Where(session => session.BeatDueAt < now || session.Beats == 0))
            {
                Extend(session, now + s_agentBackoff + grace);
            }
        }
    }

    /// <summary>The node has come back to a session that still lives, which is as good a sign as a new one.</summary>
    public void Resume(NodeSession session, TimeSpan now, TimeSpan grace)
    {
        lock (_lock)
        {
            _reconnectedAt[session.NodeId] = now;
            Extend(session, now + grace);
        }
    }

    /// <summary>Puts the session's end off; the next beat is due after <paramref name="period"/>.</summary>
    public void Beat(NodeSession session, TimeSpan now, TimeSpan grace, TimeSpan period, bool beatsOnRequest)
    {
        lock (_lock)
        {
            // One that was on its way when the node left does not bring it back.
            session.ExpiresAt = session.HasLeft ? session.ExpiresAt : now + grace;
            (session.BeatDueAt, session.BeatsOnRequest, session.IsLost) = (now + period, beatsOnRequest, false);
            session.Beats++;
        }
    }

    /// <summary>Makes a heartbeat due now, if the node beats on request or is only expected. Returns its beats so far.</summary>
    public long AskForBeat(NodeSession session, TimeSpan now)
    {
        lock (_lock)
        {
            if (session.BeatsOnRequest || session.IsExpected)
            {
                session.BeatDueAt = now < session.BeatDueAt ? now : session.BeatDueAt;
                session.BeatsAsked++;
            }

            return session.Beats;
        }
    }

    /// <summary>The node's host is gone: its session's time is up, unless it has more than <paramref name="beats"/> by now.</summary>
    public void Lose(NodeSession session, long beats, TimeSpan now)
    {
        lock (_lock)
        {
            if (session.Beats == beats)
            {
                (session.IsLost, session.ExpiresAt) = (true, now);
            }
        }
    }

    /// <summary>The node leaves the swarm: its session's time is up.</summary>
    public void Leave(NodeSession session, TimeSpan now)
    {
        lock (_lock)
        {
            (session.HasLeft, session.ExpiresAt) = (true, now);
        }
    }

    /// <summary>Takes out, and ends, every session whose time is up.</summary>
    public List<NodeSession> TakeExpired(TimeSpan now)
    {
        List<NodeSession> expired;
        lock (_lock)
        {
            expired = [.. _sessions.Values.Where(session =>
                session.ExpiresAt <= now && (now >= _returningUntil || !session.IsExpected || session.IsLost))];
            expired.ForEach(session => _sessions.Remove(session.NodeId));
        }

        expired.ForEach(session => session.End());
        return expired;
    }

    /// <summary>Ends the node's session and forgets it: the node left the swarm.</summary>
    public void Remove(string nodeId)
    {
        NodeSession? session;
        lock (_lock)
        {
            _sessions.Remove(nodeId, out session);
            _registrations.Remove(nodeId);
        }

        session?.End();
    }

    private static void Extend(NodeSession session, TimeSpan end) =>
        session.ExpiresAt = end > session.ExpiresAt && !session.HasLeft && !session.IsLost ? end : session.ExpiresAt;
}
