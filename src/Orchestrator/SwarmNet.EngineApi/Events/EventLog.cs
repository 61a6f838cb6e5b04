using System.Threading.Channels;

namespace SwarmNet.EngineApi.Events;

/// <summary>The last events of this engine and those who listen. Safe from any thread.</summary>
public sealed class EventLog
{
    /// <summary>Events kept for <c>since</c>.</summary>
    public const int Kept = 1024;

    /// <summary>How many events a listener may be behind.</summary>
    internal const int MaxBehind = 4 * Kept;

    private readonly Lock gate = new();
    private readonly Queue<EngineEvent> recent = new(Kept);
    private readonly List<Channel<EngineEvent>> listeners = [];

    /// <summary>Adds an event. A listener that is too far behind gets an error after the events that it has not read yet.</summary>
    public void Add(EngineEvent happened)
    {
        lock (gate)
        {
            if (recent.Count == Kept)
            {
                recent.Dequeue();
            }

            recent.Enqueue(happened);
            for (var index = listeners.Count - 1; index >= 0; index--)
            {
                if (!listeners[index].Writer.TryWrite(happened))
                {
                    listeners[index].Writer.TryComplete(new IOException($"the reader is more than {MaxBehind} events behind"));
                    listeners.RemoveAt(index);
                }
            }
        }
    }

    /// <summary>Ends the streams of all listeners with an error, because events have happened that are not in this log.</summary>
    internal void ReportGap(string cause)
    {
        lock (gate)
        {
            foreach (var listener in listeners)
            {
                listener.Writer.TryComplete(new IOException(cause));
            }

            listeners.Clear();
        }
    }

    /// <summary>The kept events, and a reader of those to come, with none between lost or told twice.</summary>
    internal (IReadOnlyList<EngineEvent> Past, Channel<EngineEvent> Future) Listen()
    {
        var channel = Channel.CreateBounded<EngineEvent>(new BoundedChannelOptions(MaxBehind) { SingleReader = true });
        lock (gate)
        {
            listeners.Add(channel);
            return ([.. recent], channel);
        }
    }

    /// <summary>The channel ends after the events that it already has.</summary>
    internal void Unlisten(Channel<EngineEvent> channel)
    {
        lock (gate)
        {
            listeners.Remove(channel);
            channel.Writer.TryComplete();
        }
    }

    /// <summary>How many listen now.</summary>
    internal int ListenerCount
    {
        get
        {
            lock (gate)
            {
                return listeners.Count;
            }
        }
    }
}
