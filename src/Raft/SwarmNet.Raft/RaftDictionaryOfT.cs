using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace SwarmNet.Raft;

/// <summary>
/// A dictionary that a Raft cluster replicates, made by <see cref="RaftDictionary.StartAsync"/>. Any member takes any call, from any
/// thread, and all calls are linearizable. Keys are compared by ordinal.
/// </summary>
/// <remarks>
/// Without a majority, a call throws <see cref="RaftUnavailableException"/> and has changed nothing. After
/// <see cref="RaftProposalLostException"/> or a cancellation, a write may or may not take effect.
/// </remarks>
/// <typeparam name="TValue">The type of the values, which are stored as JSON.</typeparam>
[SuppressMessage("Naming", "CA1711", Justification = "It is a dictionary, but its calls are asynchronous.")]
public sealed class RaftDictionary<TValue> : IAsyncDisposable
{
    private readonly DictionaryMachine _machine;
    private readonly JsonTypeInfo<TValue> _valueType;

    internal RaftDictionary(RaftCluster<ulong> cluster, DictionaryMachine machine, JsonTypeInfo<TValue> valueType) =>
        (Cluster, _machine, _valueType) = (cluster, machine, valueType);

    /// <summary>The cluster, for its members, its leader and jobs on the leader. It takes no proposals but the dictionary's.</summary>
    public RaftCluster<ulong> Cluster { get; }

    /// <summary>The key's entry, with every write that was acknowledged anywhere before; null if there is none.</summary>
    /// <exception cref="JsonException">The stored value is not of this program's type.</exception>
    public async ValueTask<RaftDictionaryEntry<TValue>?> GetAsync(string key, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        await Cluster.ReadIndexAsync(cancellationToken).ConfigureAwait(false);
        return _machine.Find(key) is { } stored ? Read(key, stored) : null;
    }

    /// <summary>The entries whose keys begin with a prefix, at one moment and ordered by key. It looks at every key.</summary>
    /// <exception cref="JsonException">A stored value is not of this program's type.</exception>
    public async ValueTask<IReadOnlyList<RaftDictionaryEntry<TValue>>> ListAsync(
        string prefix = "", CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        await Cluster.ReadIndexAsync(cancellationToken).ConfigureAwait(false);
        return ReadAll(_machine.List(prefix));
    }

    /// <summary>
    /// Gives the entries whose keys begin with a prefix, as <see cref="ListAsync"/> does, and then each change to them in the log's order.
    /// If the reader is <see cref="RaftDictionary.MaxWatchBytes"/> behind, or this member installs a snapshot, changes are skipped and
    /// the next item is a new list. Each list has <see cref="RaftDictionaryUpdate{TValue}.IsReset"/>.
    /// </summary>
    /// <remarks>
    /// The first list waits until this member has caught up with a majority. Changes come as it applies them, so none come while it is cut
    /// off from the leader. A watch lasts until it is cancelled or its enumerator is disposed, as <c>await foreach</c> does.
    /// </remarks>
    /// <exception cref="RaftStoppedException">The member has stopped.</exception>
    /// <exception cref="JsonException">A stored value is not of this program's type.</exception>
    /// <exception cref="InvalidOperationException">The member has <see cref="RaftDictionary.MaxWatches"/> watches already.</exception>
    public async IAsyncEnumerable<RaftDictionaryUpdate<TValue>> WatchAsync(
        string prefix = "", [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        DictionaryWatch watch = new(prefix);
        _machine.Add(watch);
        using CancellationTokenRegistration ending = cancellationToken.Register(() => _machine.Remove(watch));
        try
        {
            await CatchUpAsync(cancellationToken).ConfigureAwait(false);
            while (true)
            {
                await WaitForNewsAsync(watch, cancellationToken).ConfigureAwait(false);
                yield return _machine.Take(watch) switch
                {
                    (false, [{ Value.Json: [] } removal]) => new(IsReset: false, [], [removal.Key]),
                    var (isList, entries) => new(isList, ReadAll(entries), []),
                };
            }
        }
        finally
        {
            _machine.Remove(watch);
        }
    }

    /// <summary>Stores a value, whatever the key had. Returns its version once a majority has it on disk.</summary>
    /// <exception cref="ArgumentException">The key is empty, or the key or the value is beyond its limit.</exception>
    /// <exception cref="RaftDictionaryFullException">The dictionary is full.</exception>
    public ValueTask<ulong> SetAsync(string key, TValue value, CancellationToken cancellationToken = default) =>
        ChangeAsync(key, DictionaryCommand.AnyVersion, JsonSerializer.SerializeToUtf8Bytes(value, _valueType), cancellationToken);

    /// <summary>Stores a value if the key still has the expected version, or with 0 if it is absent. Returns whether it did.</summary>
    /// <inheritdoc cref="SetAsync" path="/exception"/>
    public ValueTask<bool> CompareAndSetAsync(
        string key, ulong expectedVersion, TValue value, CancellationToken cancellationToken = default) =>
        CompareAsync(key, expectedVersion, JsonSerializer.SerializeToUtf8Bytes(value, _valueType), cancellationToken);

    /// <summary>Removes a key. Returns whether it existed.</summary>
    public async ValueTask<bool> RemoveAsync(string key, CancellationToken cancellationToken = default) =>
        await ChangeAsync(key, DictionaryCommand.AnyVersion, [], cancellationToken).ConfigureAwait(false) != DictionaryMachine.Unchanged;

    /// <summary>Removes a key if it still has the expected version. Returns whether it did.</summary>
    public ValueTask<bool> CompareAndRemoveAsync(string key, ulong expectedVersion, CancellationToken cancellationToken = default) =>
        CompareAsync(key, expectedVersion, [], cancellationToken);

    /// <inheritdoc cref="RaftCluster{TResult}.DisposeAsync"/>
    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    // No entry has the highest version, which stands for any in a command.
    private async ValueTask<bool> CompareAsync(string key, ulong expectedVersion, byte[] json, CancellationToken cancellationToken) =>
        expectedVersion != DictionaryCommand.AnyVersion
        && await ChangeAsync(key, expectedVersion, json, cancellationToken).ConfigureAwait(false) != DictionaryMachine.Unchanged;

    private async ValueTask<ulong> ChangeAsync(string key, ulong expectedVersion, byte[] json, CancellationToken cancellationToken)
    {
        byte[] command = DictionaryCommand.Write(key, expectedVersion, json);
        ulong result = await Cluster.AppendAsync(command, cancellationToken).ConfigureAwait(false);
        return result == DictionaryMachine.Full ? throw new RaftDictionaryFullException() : result;
    }

    private async ValueTask CatchUpAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await Cluster.ReadIndexAsync(cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (RaftUnavailableException)
            {
                // Each attempt has waited for several election timeouts. A watch that failed would stop its host, and so the catching up.
            }
        }
    }

    private async ValueTask WaitForNewsAsync(DictionaryWatch watch, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Task news = _machine.WaitAsync(watch);
        if (news.IsCompleted)
        {
            return;
        }

        // The token ends the first task, or a cancelled watch would leave its continuation on the member's completion.
        Task first = await Task.WhenAny(news.WaitAsync(cancellationToken), Cluster.Completion).ConfigureAwait(false);
        if (first == Cluster.Completion)
        {
            throw Cluster.Stopped();
        }

        await first.ConfigureAwait(false);
    }

    private IReadOnlyList<RaftDictionaryEntry<TValue>> ReadAll(List<KeyValuePair<string, StoredValue>> entries) =>
        [.. entries.OrderBy(entry => entry.Key, StringComparer.Ordinal).Select(entry => Read(entry.Key, entry.Value))];

    private RaftDictionaryEntry<TValue> Read(string key, StoredValue stored)
    {
        try
        {
            return new RaftDictionaryEntry<TValue>(key, JsonSerializer.Deserialize(stored.Json, _valueType)!, stored.Version);
        }
        catch (Exception error) when (error is JsonException or NotSupportedException)
        {
            throw new JsonException(
                $"The value of {key} is no {typeof(TValue).Name}; another version of the program may have set it. {error.Message}", error);
        }
    }
}
