using SwarmNet.Manager.Identities;

namespace SwarmNet.Features.Identities;

/// <summary>
/// Marks the services that name another stack's fixed address and were stored without the mark: by an earlier leader, or by the rollback
/// of a failed update. Otherwise the address would pass to them when its owner is created again.
/// </summary>
internal sealed class AddressRivals : QueueReconciler
{
    public override bool Wants(in StoreEvent change) => change.After is Service service && HasFixedAddress(service);

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(((Service)change.After!).Id, now);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) =>
        view.Services.All.Where(HasFixedAddress).Select(service => service.Id);

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (Marked(view, id) is null)
        {
            return;
        }

        batch.Add(transaction =>
        {
            if (Marked(transaction.View, id) is { } service)
            {
                transaction.Update(service);
            }

            return true;
        });
    }

    private static bool HasFixedAddress(Service service) => IdentityRules.FixedAddressesOf(service).Count > 0;

    /// <summary>Null if the service lacks no mark.</summary>
    private static Service? Marked(StoreView view, string id)
    {
        if (view.Services.Get(id) is not { } service)
        {
            return null;
        }

        var missing = AddressOwners.OfOthers(view, service).Except(service.YieldedAddresses).ToList();
        return missing.Count > 0 ? new(service) { YieldedAddresses = { missing } } : null;
    }
}
