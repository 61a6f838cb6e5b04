using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.History;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Control;

public sealed partial class ControlApi
{
    /// <summary>Creates a service; the stored object.</summary>
    public Task<Service> CreateServiceAsync(ServiceSpec spec, CancellationToken cancellationToken)
    {
        spec = Completed(spec, stored: null);
        return WriteAsync(
            transaction =>
            {
                var service = NewService(transaction, spec);
                transaction.Create(service);
                return service;
            },
            cancellationToken);
    }

    /// <summary>
    /// Replaces the specification of a service, or goes back to the previous one. <paramref name="version"/> is the version that the
    /// caller has read; a stale one is refused. The stored object.
    /// </summary>
    public Task<Service> UpdateServiceAsync(
        string id, ulong version, ServiceSpec spec, RollbackMode rollback, CancellationToken cancellationToken)
    {
        if (rollback == RollbackMode.None)
        {
            spec = Completed(spec, store.View.Services.Get(id)?.Spec);
        }

        return WriteAsync(
            transaction =>
            {
                var service = RevisedService(transaction, id, version, spec, rollback);
                transaction.Update(service, isSpecified: true);
                return service;
            },
            cancellationToken);
    }

    /// <summary>Removes a service; its tasks are stopped and removed afterwards. The removed object.</summary>
    public Task<Service> RemoveServiceAsync(string id, CancellationToken cancellationToken) => WriteAsync(
        transaction =>
        {
            var service = transaction.View.Services.Get(id) ?? throw Refuse.NotFound($"service {id} not found");
            transaction.Remove(service);
            return service;
        },
        cancellationToken);

    /// <summary>The service for a <see cref="Completed"/> specification. The caller stores it.</summary>
    internal Service NewService(StoreTransaction transaction, ServiceSpec spec)
    {
        CheckAgainstCluster(transaction.View, spec, serviceId: string.Empty);
        var service = new Service { Id = NewId(), Spec = spec.Clone(), SpecVersion = new Protocol.Version() };
        if (IsJob(spec))
        {
            service.JobStatus = new JobStatus { JobIteration = new Protocol.Version(), LastExecution = transaction.Now };
        }

        if (NetworkRules.Attachments(spec).Count == 0 && spec.Endpoint is not { Ports.Count: > 0 })
        {
            // There is nothing to allocate, so the allocator need not write the service again.
            service.Endpoint = new Endpoint { Spec = spec.Endpoint?.Clone() };
        }

        ServiceHistory.Created(service, transaction.Now);
        ServiceRevision.Finish(transaction, service);
        return service;
    }

    /// <summary>A service's clone with a <see cref="Completed"/> specification, or with its previous one. The caller stores it.</summary>
    internal static Service RevisedService(StoreTransaction transaction, string id, ulong version, ServiceSpec spec, RollbackMode rollback)
    {
        var current = transaction.View.Services.Get(id) ?? throw Refuse.NotFound($"service {id} not found");
        var service = AtVersion(current, version);
        if (rollback == RollbackMode.Previous)
        {
            SwapSpecs(service, transaction.Now);
            CheckAgainstCluster(transaction.View, service.Spec, id);
        }
        else
        {
            CheckChange(current.Spec, spec);
            CheckAgainstCluster(transaction.View, spec, id);
            ServiceRevision.Replace(transaction.View, service, spec, transaction.Now);
        }

        if (IsJob(service.Spec))
        {
            service.JobStatus = new JobStatus
            {
                JobIteration = new Protocol.Version { Index = (current.JobStatus?.JobIteration?.Index ?? 0) + 1 },
                LastExecution = transaction.Now,
            };
        }

        ServiceRevision.Finish(transaction, service);
        return service;
    }

    /// <summary>Validates a client's specification, and returns the copy that the features have prepared.</summary>
    internal ServiceSpec Completed(ServiceSpec given, ServiceSpec? stored)
    {
        ServiceValidator.Check(given, stored);
        var spec = given.Clone();
        Refuse.ByFeatures(store.View.Features, feature => feature.Prepare(spec));
        return spec;
    }

    private static bool IsJob(ServiceSpec spec) =>
        spec.ModeCase is ServiceSpec.ModeOneofCase.ReplicatedJob or ServiceSpec.ModeOneofCase.GlobalJob;

    private static void SwapSpecs(Service service, Timestamp now)
    {
        if (service.PreviousSpec is null)
        {
            throw Refuse.Precondition($"service {service.Id} does not have a previous spec");
        }

        (service.Spec, service.PreviousSpec) = (service.PreviousSpec, service.Spec);
        (service.SpecVersion, service.PreviousSpecVersion) = (service.PreviousSpecVersion, service.SpecVersion);
        service.UpdateStatus = new UpdateStatus
        {
            State = UpdateStatus.Types.UpdateState.UpdateRollbackStarted,
            Message = "manually requested rollback",
            StartedAt = now,
        };
        ServiceHistory.RolledBack(service, service.PreviousSpec, now);
    }

    private static void CheckChange(ServiceSpec before, ServiceSpec after)
    {
        var networksMoved = before.Networks.Count > 0 || after.Networks.Count > 0;
        if (networksMoved && !before.Networks.Equals(after.Networks) && after.Task.Networks.Count == 0)
        {
            throw Refuse.Unimplemented("networks must be migrated to TaskSpec before being changed");
        }

        if (before.ModeCase != after.ModeCase)
        {
            throw Refuse.Unimplemented("service mode change is not allowed");
        }

        if (before.Annotations.Name != after.Annotations.Name)
        {
            throw Refuse.Unimplemented("renaming services is not supported");
        }
    }

    private static void CheckAgainstCluster(StoreView view, ServiceSpec spec, string serviceId)
    {
        foreach (var attachment in spec.Task.Networks.Concat(spec.Networks))
        {
            var network = view.Networks.Get(attachment.Target) ?? throw Refuse.NotFound($"network {attachment.Target} not found");
            if (NetworkRules.IsIngress(network))
            {
                throw Refuse.Invalid(
                    $"Service cannot be explicitly attached to the ingress network \"{network.Spec.Annotations.Name}\"");
            }
        }

        HostAccessPolicy.CheckService(view, spec);
        HostNetworkRules.Check(view, spec);
        Refuse.ByFeatures(view.Features, feature => feature.Check(view, spec));
        PortConflicts.Check(view, spec.Endpoint, serviceId);
        if (NetworkRules.HasIngressPort(spec) && NetworkRules.FindIngress(view) is null)
        {
            throw Refuse.Precondition("service needs ingress network, but no ingress network is present");
        }

        ReferenceValidator.CheckTargetsExist(view, spec.Task.Container);
        ReferenceValidator.CheckDriversExist(view, spec.Task);
    }
}
