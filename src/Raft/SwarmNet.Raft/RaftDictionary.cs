using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;

namespace SwarmNet.Raft;

/// <summary>Starts a member of a replicated dictionary, and states its limits.</summary>
[SuppressMessage("Naming", "CA1711", Justification = "It is a dictionary, but its calls are asynchronous.")]
public static class RaftDictionary
{
    /// <summary>The longest key, in bytes of UTF-8.</summary>
    public const int MaxKeyBytes = 1024;

    /// <summary>The largest value, in bytes of JSON: 1 MiB.</summary>
    public const int MaxValueBytes = 1 << 20;

    /// <summary>The most that all keys and values take, with 100 bytes more for each entry: 1 GiB. Each member has it in memory.</summary>
    public const long MaxTotalBytes = 1L << 30;

    /// <summary>The most that one watch's unread changes take, counted likewise: 16 MiB. Beyond it, the watch starts again.</summary>
    public const int MaxWatchBytes = 16 << 20;

    /// <summary>The most watches that one member has at a time.</summary>
    public const int MaxWatches = 1024;

    /// <summary>Returns when the member has joined, as <see cref="RaftCluster.StartAsync"/> does, and throws what that throws.</summary>
    /// <typeparam name="TValue">The type of the values.</typeparam>
    /// <param name="options">The member's address, folder and certificates, and the first members.</param>
    /// <param name="valueType">How values become JSON. It comes from a <c>JsonSerializerContext</c>, and needs no reflection.</param>
    /// <param name="cancellationToken">Gives the start up.</param>
    public static async Task<RaftDictionary<TValue>> StartAsync<TValue>(
        RaftClusterOptions options, JsonTypeInfo<TValue> valueType, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(valueType);
        if (valueType is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null } && valueType.Properties.All(one => one.Get is null))
        {
            throw new ArgumentException(
                $"Each {typeof(TValue).Name} would be stored as {{}}; give it public properties, or set IncludeFields.", nameof(valueType));
        }

        DictionaryMachine machine = new();
        RaftCluster<ulong> cluster = await RaftCluster.StartAsync(options, machine, cancellationToken).ConfigureAwait(false);
        cluster.IsOfDictionary = true;
        return new RaftDictionary<TValue>(cluster, machine, valueType);
    }
}
