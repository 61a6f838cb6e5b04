using System.Numerics;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Swim;

/// <summary>
/// Messages that wait for their transmissions: the least transmitted go first, and of those the newest. A list for each number of transmissions and an index by subject make the cost
/// of a packet independent of the queue's length. Items are used again.
/// </summary>
/// <param name="capacity">When it is full, the message that would go last makes way.</param>
internal sealed class BroadcastQueue(int capacity)
{
    /// <summary>After so many messages that did not fit, a packet counts as full.</summary>
    private const int MaxMisfits = 8;
    private const int MaxSpare = 256;

    private readonly List<LinkedList<Item>> _byTransmissions = [];
    private readonly Dictionary<object, LinkedListNode<Item>> _bySubject = [];
    private readonly LinkedList<Item> _taken = [];
    private readonly LinkedList<Item> _spare = [];
    private long _added;

    public int Count { get; private set; }

    /// <summary>The length of all its messages.</summary>
    public int Bytes { get; private set; }

    /// <summary>Copies a message, which replaces the one about an equal subject.</summary>
    public void Add(object? subject, ReadOnlySpan<byte> message)
    {
        if (subject is not null && _bySubject.TryGetValue(subject, out var replaced))
        {
            Remove(replaced);
        }
        else if (Count == capacity)
        {
            Remove(_byTransmissions.FindLast(static list => list.Count > 0)!.Last!);
            GossipTelemetry.Dropped("QueueFull");
        }

        var node = _spare.First ?? new(new(null, [], 0, 0, 0));
        var bytes = node.Value.Bytes.Length >= message.Length ? node.Value.Bytes : new byte[BitOperations.RoundUpToPowerOf2((uint)message.Length)];
        message.CopyTo(bytes);
        node.Value = new(subject, bytes, message.Length, 0, ++_added);
        Move(node, ListOf(0));
        Count++;
        Bytes += message.Length;
        if (subject is not null)
        {
            _bySubject.Add(subject, node);
        }
    }

    /// <summary>Of the messages with a subject, drops all but the last that were added.</summary>
    public void KeepNewest(int count)
    {
        foreach (var node in _bySubject.Values.OrderByDescending(static node => node.Value.Serial).Skip(count).ToList())
        {
            Remove(node);
        }
    }

    /// <summary>Null when nothing about it is queued.</summary>
    public int? TransmissionsOf(object subject) => _bySubject.GetValueOrDefault(subject)?.Value.Transmissions;

    /// <summary>Adds what fits to a packet. A message that has had <paramref name="limit"/> transmissions is done.</summary>
    public void Fill<TSink>(ref TSink packet, int limit)
        where TSink : IMessageSink, allows ref struct
    {
        for (int i = 0, misfits = 0; _taken.Count < Count && i < _byTransmissions.Count; i++)
        {
            for (var next = _byTransmissions[i].First; next is { } node && misfits < MaxMisfits;)
            {
                next = node.Next;
                if (packet.TryAdd(node.Value.Bytes.AsSpan(0, node.Value.Length)))
                {
                    Move(node, _taken);
                }
                else
                {
                    misfits++;
                }
            }
        }

        while (_taken.First is { } node)
        {
            if (++node.ValueRef.Transmissions < limit)
            {
                Move(node, ListOf(node.Value.Transmissions));
            }
            else
            {
                Remove(node);
            }
        }
    }

    private static void Move(LinkedListNode<Item> node, LinkedList<Item>? list)
    {
        node.List?.Remove(node);
        list?.AddFirst(node);
    }

    private LinkedList<Item> ListOf(int transmissions)
    {
        if (transmissions == _byTransmissions.Count)
        {
            _byTransmissions.Add([]);
        }

        return _byTransmissions[transmissions];
    }

    private void Remove(LinkedListNode<Item> node)
    {
        if (node.Value.Subject is { } subject)
        {
            _bySubject.Remove(subject);
            node.ValueRef.Subject = null;
        }

        Move(node, _spare.Count < MaxSpare ? _spare : null);
        Count--;
        Bytes -= node.Value.Length;
    }

    private record struct Item(object? Subject, byte[] Bytes, int Length, int Transmissions, long Serial);
}
