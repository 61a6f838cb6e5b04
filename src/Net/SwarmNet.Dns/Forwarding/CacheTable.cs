using System.Collections.Concurrent;

namespace SwarmNet.Dns;

/// <summary>
/// Entries within a number of bytes. The oldest goes first, but gets another turn if it was read during its last one (CLOCK): so readers only set a flag, and
/// take no lock. Thread-safe.
/// </summary>
internal sealed class CacheTable
{
    /// <summary>The objects around a name and a message, on 64 bits.</summary>
    private const int OverheadBytes = 320;

    private readonly ConcurrentDictionary<Question, Slot>.AlternateLookup<DnsExchange> _slots;
    private readonly Queue<Slot> _turns = [];
    private readonly long _maxBytes;
    private long _freeBytes;

    public CacheTable(long maxBytes)
    {
        _slots = new ConcurrentDictionary<Question, Slot>(Question.Comparer).GetAlternateLookup<DnsExchange>();
        _freeBytes = _maxBytes = maxBytes;
    }

    public CacheEntry Find(DnsExchange exchange)
    {
        if (!_slots.TryGetValue(exchange, out var slot))
        {
            return CacheEntry.None;
        }

        // Not written each time, so that processors can share the line.
        if (!slot.WasRead)
        {
            slot.WasRead = true;
        }

        return slot.Entry;
    }

    public void Update(Question question, Func<CacheEntry, CacheEntry> change)
    {
        lock (_turns)
        {
            var slot = _slots.Dictionary.GetValueOrDefault(question);
            var entry = change(slot?.Entry ?? CacheEntry.None);
            entry = Size(question, entry) <= _maxBytes ? entry : CacheEntry.None;
            if (slot is not null)
            {
                _freeBytes += Size(question, slot.Entry) - Size(question, entry);
                slot.Entry = entry;
                Evict();
            }
            else if (entry != CacheEntry.None)
            {
                _freeBytes -= Size(question, entry);
                Evict();
                _turns.Enqueue(_slots.Dictionary[question] = new Slot(question) { Entry = entry });
            }
        }
    }

    private static int Size(Question question, CacheEntry entry) => OverheadBytes + question.Query.Name.Length + (entry.Answer?.Length ?? 0);

    private void Evict()
    {
        for (var chances = _turns.Count; _freeBytes < 0; chances--)
        {
            var slot = _turns.Dequeue();
            if (slot.WasRead && chances > 0)
            {
                slot.WasRead = false;
                _turns.Enqueue(slot);
                continue;
            }

            _slots.Dictionary.TryRemove(slot.Question, out _);
            _freeBytes += Size(slot.Question, slot.Entry);
            ForwardingTelemetry.Evicted();
        }
    }

    private sealed class Slot(Question question)
    {
        public Question Question => question;

        public required CacheEntry Entry { get; set; }

        public bool WasRead { get; set; }
    }
}
