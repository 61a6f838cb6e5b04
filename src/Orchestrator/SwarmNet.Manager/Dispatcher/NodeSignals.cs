using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Threading.Channels;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>
/// Wakes the streams of a node, or those that follow a topic. A signal only says "look again", so any number of them before the look are
/// one. Thread-safe.
/// </summary>
internal sealed class NodeSignals
{
    // By node and stream, not by node alone: the old and the new stream of one node overlap.
    private readonly ConcurrentDictionary<string, ImmutableArray<Signal>> _signals = new(StringComparer.Ordinal);

    private readonly Lock _topicsLock = new();
    private readonly Dictionary<string, HashSet<Signal>> _followers = new(StringComparer.Ordinal);
    private long _nodesRaised;

    /// <summary>A signal for one stream; dispose it with the stream.</summary>
    public Signal Subscribe(string nodeId)
    {
        var signal = new Signal(this, nodeId);
        _signals.AddOrUpdate(nodeId, [signal], (_, others) => others.Add(signal));
        return signal;
    }

    /// <summary>Wakes the node's streams.</summary>
    public void Raise(string nodeId)
    {
        if (_signals.TryGetValue(nodeId, out var signals))
        {
            foreach (var signal in signals)
            {
                signal.Recency = Interlocked.Increment(ref _nodesRaised);
                signal.Raise();
            }
        }
    }

    /// <summary>Wakes the streams that follow a topic.</summary>
    public void RaiseTopic(string topic)
    {
        lock (_topicsLock)
        {
            foreach (var signal in _followers.GetValueOrDefault(topic) ?? [])
            {
                signal.Raise();
            }
        }
    }

    /// <summary>Wakes those followers of a topic whose nodes were raised last. Returns how many followers it has in all.</summary>
    public int RaiseLatest(string topic, int count)
    {
        lock (_topicsLock)
        {
            var followers = _followers.GetValueOrDefault(topic) ?? [];
            foreach (var signal in followers.OrderByDescending(signal => signal.Recency).Take(count))
            {
                signal.Raise();
            }

            return followers.Count;
        }
    }

    /// <summary>Wakes every stream.</summary>
    public void RaiseAll()
    {
        foreach (var signal in _signals.Values.SelectMany(signals => signals))
        {
            signal.Raise();
        }
    }

    private bool Follow(Signal signal, IReadOnlySet<string> before, IReadOnlySet<string> after)
    {
        var hasNew = false;
        lock (_topicsLock)
        {
            foreach (var topic in before.Where(topic => !after.Contains(topic)))
            {
                if (_followers[topic].Remove(signal) && _followers[topic].Count == 0)
                {
                    _followers.Remove(topic);
                }
            }

            foreach (var topic in after.Where(topic => !before.Contains(topic)))
            {
                (_followers[topic] = _followers.GetValueOrDefault(topic) ?? []).Add(signal);
                hasNew = true;
            }
        }

        return hasNew;
    }

    private void Remove(Signal signal)
    {
        while (_signals.TryGetValue(signal.NodeId, out var signals))
        {
            var left = signals.Remove(signal);
            if (left.IsEmpty
                ? _signals.TryRemove(KeyValuePair.Create(signal.NodeId, signals))
                : _signals.TryUpdate(signal.NodeId, left, signals))
            {
                return;
            }
        }
    }

    /// <summary>One stream's signal.</summary>
    internal sealed class Signal(NodeSignals owner, string nodeId) : IDisposable
    {
        private readonly Channel<bool> _raised = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

        private IReadOnlySet<string> _topics = ImmutableHashSet<string>.Empty;

        public string NodeId { get; } = nodeId;

        /// <summary>Highest for the stream whose node was raised last. Topics and <see cref="RaiseAll"/> do not count.</summary>
        public long Recency { get; set; }

        /// <summary>Follows these topics from now on, and no others. The set must never change.</summary>
        /// <returns>Whether a topic is new. Its changes until now have not raised this signal.</returns>
        public bool Follow(IReadOnlySet<string> topics)
        {
            if (topics == _topics)
            {
                return false;
            }

            (var before, _topics) = (_topics, topics);
            return owner.Follow(this, before, topics);
        }

        public void Raise() => _raised.Writer.TryWrite(true);

        /// <summary>Whether it was raised since the last call, without waiting.</summary>
        public bool TryTake() => _raised.Reader.TryRead(out _);

        /// <summary>Returns at once when raised since the last call.</summary>
        public async ValueTask WaitAsync(CancellationToken cancellationToken) => await _raised.Reader.ReadAsync(cancellationToken);

        public void Dispose()
        {
            Follow(ImmutableHashSet<string>.Empty);
            owner.Remove(this);
        }
    }
}
