using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Identities;
using SwarmNet.Manager.Identities;

namespace SwarmNet.Features.ContainerNames;

/// <summary>A container name belongs to the project that had it first. This is the only writer of <c>Service.YieldedNames</c>.</summary>
internal sealed class ContainerNamesFeature : ExplainingFeature, IDeploymentHook
{
    /// <summary>Only a name that is new to the service is decided here, so a stop, a start or a backup's pause passes none on.</summary>
    public override void Revise(StoreTransaction transaction, Service service)
    {
        var view = transaction.View;
        var stored = view.Services.Get(service.Id);
        var names = NameOwners.NamesOf(view, service);
        foreach (var name in names.Where(name => stored is null || NamedReplica.Match(stored, name) is null))
        {
            SetYielded(service, name, MustYield(view, service, name, wasHeld: HoldsIn(view, NameOwners.StackOf(service), name)));
        }

        // A failed update returns to the previous specification without passing this hook.
        foreach (var name in service.YieldedNames.Except(names).Where(name => name != NameOwners.StatedBy(service.PreviousSpec)).ToList())
        {
            service.YieldedNames.Remove(name);
        }
    }

    /// <summary>A project keeps its names although its services were created again, and only <c>up</c> takes one that is free.</summary>
    public void Complete(StoreTransaction transaction, StackState before, DeploymentOrder order)
    {
        var takesFreeNames = order is { RestoredFrom: null, RollbackTo: 0 };
        foreach (var wanted in order.Services)
        {
            var view = transaction.View;
            var stored = view.Services.FindByName(wanted.Name)!;
            var service = stored.Clone();
            foreach (var name in NameOwners.NamesOf(view, service))
            {
                var wasHeld = HoldsIn(before.View, before.Name, name);
                var staysYielded = !takesFreeNames && !wasHeld && HasYielded(before, service, name);
                SetYielded(service, name, staysYielded || MustYield(view, service, name, wasHeld));
            }

            // Otherwise the name and the fixed address would lead to different projects.
            if (takesFreeNames)
            {
                AddressOwners.TakeFree(view, service);
            }

            if (!service.YieldedNames.Equals(stored.YieldedNames) || !service.YieldedAddresses.Equals(stored.YieldedAddresses))
            {
                transaction.Update(service);
            }
        }
    }

    public override List<NamedReplica> ChooseReplicas(StoreView view, string name, List<NamedReplica> matches) =>
        NameOwners.Choose(view, name, matches);

    public override IEnumerable<string> WarnOfPlan(StoreView view, Service planned)
    {
        const string Remedy = "give this service another container_name, or reach it with the verbs of its project";
        foreach (var name in NameOwners.NamesOf(view, planned))
        {
            var subject = $"the container name {Wording.Plain(name)}";
            if (NameOwners.OriginalWith(view, planned, name) is { } original)
            {
                yield return $"{subject} stays with {original}, of which this is a staging copy: {Remedy}";
            }
            else if (NameOwners.OtherHolder(view, planned, name)?.Spec.Annotations.Name is { } holder)
            {
                yield return planned.YieldedNames.Contains(name)
                    ? $"{subject} stays with {holder}, which had it first: {Remedy}"
                    : $"{subject} is ambiguous, because {holder} has it too: {Remedy}";
            }
        }
    }

    private static bool MustYield(StoreView view, Service service, string name, bool wasHeld) =>
        NameOwners.OriginalWith(view, service, name) is not null || (!wasHeld && NameOwners.OtherHolder(view, service, name) is not null);

    private static bool HoldsIn(StoreView view, string stack, string name) =>
        NameOwners.Holders(view, name).Exists(holder => NameOwners.StackOf(holder) == stack);

    /// <summary>The record has come with the archive, which may be of another swarm.</summary>
    private static bool HasYielded(StackState before, Service service, string name) =>
        before.Services.Exists(own => own.YieldedNames.Contains(name))
        || IdentityRecords.Of(before.View, service)?.YieldedNames.Contains(name) == true;

    private static void SetYielded(Service service, string name, bool isYielded)
    {
        if (!isYielded)
        {
            service.YieldedNames.Remove(name);
        }
        else if (!service.YieldedNames.Contains(name))
        {
            service.YieldedNames.Add(name);
        }
    }
}
