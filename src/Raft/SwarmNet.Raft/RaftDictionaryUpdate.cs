namespace SwarmNet.Raft;

/// <summary>One item of <see cref="RaftDictionary{TValue}.WatchAsync"/>: either all matching entries, or one change.</summary>
/// <typeparam name="TValue">The type of the values.</typeparam>
/// <param name="IsReset">
/// Whether the watch starts, or starts again. Then <paramref name="Entries"/> replaces everything that earlier items have told.
/// </param>
/// <param name="Entries">At a reset, all matching entries of one moment, ordered by key. Otherwise the entry that was set, if any.</param>
/// <param name="RemovedKeys">The key that was removed, if any. It is empty at a reset.</param>
public sealed record RaftDictionaryUpdate<TValue>(
    bool IsReset, IReadOnlyList<RaftDictionaryEntry<TValue>> Entries, IReadOnlyList<string> RemovedKeys);
