using Google.Protobuf;
using Grpc.Core;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Upgrades;

namespace SwarmNet.Manager.Control;

/// <summary>
/// The cluster's control surface: validates a wanted change and stores it (SwarmKit <c>manager/controlapi</c>). Nothing waits for the
/// change to take effect. Throws <see cref="ControlException"/> with Docker's texts. Reading is done on <see cref="ClusterStore.View"/>.
/// </summary>
public sealed partial class ControlApi(ClusterStore store)
{
    /// <summary>Makes the ids of new objects; a draft gives its own, so that it can be repeated.</summary>
    internal Func<string> NewId { get; init; } = Protocol.Identifiers.New;

    /// <summary>Judges every change, in the transaction that makes it; null admits all.</summary>
    public Admission? Admission { get; init; }

    /// <summary>Runs <paramref name="change"/> in one transaction; store errors become the refusals that clients know.</summary>
    internal async Task<T> WriteAsync<T>(Func<StoreTransaction, T> change, CancellationToken cancellationToken)
        where T : class, IMessage
    {
        try
        {
            var value = await store.UpdateAsync(Admitted(change), cancellationToken);

            // The stored one carries its version; when somebody has removed it meanwhile, the one that was proposed must do.
            return store.View.Get(value) as T ?? value;
        }
        catch (StoreException e)
        {
            throw Translate(e);
        }
    }

    private Func<StoreTransaction, T> Admitted<T>(Func<StoreTransaction, T> change) => transaction =>
    {
        var before = transaction.View;
        var value = change(transaction);
        foreach (var changed in transaction.Actions.Select(StoreObject.Target))
        {
            var (stored, wanted) = (before.Get(changed!), transaction.View.Get(changed!));
            Admission?.Invoke(before, stored, wanted);
            SwarmLimits.CheckChange(transaction.View, stored, wanted);
            FeatureGate.CheckChange(transaction.View, stored, wanted);
            Refuse.ByFeatures(before.Features, feature => feature.CheckChange(transaction.View, stored, wanted));
        }

        return value;
    };

    private static ControlException Translate(StoreException e) => e.Error switch
    {
        StoreError.NameConflict => Refuse.Exists(NameConflictText(e)),
        StoreError.TooLarge => Refuse.Invalid($"{e.Message}: one change may store at most {StoreTransaction.MaxBytes} bytes"),
        _ => new ControlException(StatusCode.Unknown, e.Message),
    };

    private static string NameConflictText(StoreException e)
    {
        var name = e.Subject is null ? null : StoreObject.UniqueName(e.Subject);
        return e.Subject switch
        {
            Protocol.Service => $"name conflicts with an existing object: service {name} already exists",
            Protocol.Network => $"network with name {name} already exists",
            Protocol.Secret => $"secret {name} already exists",
            Protocol.Config => $"config {name} already exists",
            _ => e.Message,
        };
    }

    /// <summary>
    /// A clone to change for a caller that has read <paramref name="version"/>. It is stale when somebody has written the specification
    /// since; what the swarm itself notes in its objects (addresses, statuses) does not count.
    /// </summary>
    private static T AtVersion<T>(T current, ulong version)
        where T : class, IMessage<T>
    {
        CheckVersion(current, version);
        return current.Clone();
    }

    private static void CheckVersion(IMessage current, ulong version)
    {
        if (version < StoreObject.SpecVersion(current) || version > StoreObject.Version(current))
        {
            throw StoreException.OutOfSequence(current);
        }
    }
}
