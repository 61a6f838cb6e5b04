using SwarmNet.Manager.Store;

namespace SwarmNet.Manager.Reconcile;

/// <summary>
/// Independent writes on their way into the store, in as many transactions as they need. One that does not get stored (its object has changed or is
/// gone) is undone in its owner's memory. The owner learns of changes and plans again only when the whole batch is through.
/// </summary>
public sealed class WriteBatch
{
    /// <summary>So many writes are worth a batch: more would keep the owner from hearing what happens meanwhile.</summary>
    public const int Enough = 2000;

    private readonly List<Item> _items = [];
    private int _done;
    private int _applied;

    /// <summary>The number of writes.</summary>
    public int Count => _items.Count;

    /// <summary>Whether all writes have been stored or undone.</summary>
    public bool IsDone => _done == _items.Count;

    /// <summary>Adds a write; what it writes is stored together.</summary>
    /// <param name="write">Writes into the transaction; false when the object is no longer as it was planned for.</param>
    /// <param name="undo">Gives back in memory what the write would have stored, and looks at the object again.</param>
    public void Add(Func<StoreTransaction, bool> write, Action? undo = null) => _items.Add(new Item(write, undo ?? (static () => { })));

    /// <summary>Adds a change of a task, which is dropped when the task is gone or no longer meets <paramref name="condition"/>.</summary>
    public void ChangeTask(string id, Func<SwarmTask, bool> condition, Action<SwarmTask, StoreTransaction> change) => Add(transaction =>
    {
        if (transaction.View.Tasks.Get(id) is { } current && condition(current))
        {
            var task = current.Clone();
            change(task, transaction);
            transaction.Update(task);
        }

        return true;
    });

    /// <summary>Writes what comes next and fits into one transaction. May be called again before <see cref="Committed"/>.</summary>
    public void Apply(StoreTransaction transaction)
    {
        for (_applied = _done; _applied < _items.Count; _applied++)
        {
            var item = _items[_applied];
            if (!transaction.TryAdd(t => item.IsWritten = item.Write(t)))
            {
                return;
            }
        }
    }

    /// <summary>The last <see cref="Apply"/> is stored.</summary>
    public void Committed()
    {
        for (; _done < _applied; _done++)
        {
            if (!_items[_done].IsWritten)
            {
                _items[_done].Undo();
            }
        }
    }

    /// <summary>Nothing more is stored.</summary>
    public void Abandoned()
    {
        for (; _done < _items.Count; _done++)
        {
            _items[_done].Undo();
        }
    }

    private sealed record Item(Func<StoreTransaction, bool> Write, Action Undo)
    {
        public bool IsWritten { get; set; }
    }
}
