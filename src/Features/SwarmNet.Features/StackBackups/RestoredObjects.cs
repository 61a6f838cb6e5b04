using SwarmNet.Features.Deployments;
using SwarmNet.Features.Identities;
using SwarmNet.Features.Policy;
using SwarmNet.Features.Sidecars;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Files;

namespace SwarmNet.Features.StackBackups;

/// <summary>Writes a <see cref="RestoreOrder"/> to the store, or to a draft of it.</summary>
internal sealed class RestoredObjects(RestoreOrder order, ControlApi control, Func<StoreView> view)
{
    private readonly DeploymentRecord _wanted = order.Deployment;

    /// <summary>Stores what the services refer to. It can be repeated, and no service notices it.</summary>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        // The networks get their earlier subnets by the identities.
        foreach (var identity in order.Identities)
        {
            await StoreCommand.RunAsync(control, one => GivenIdentities.Store(one, identity, isOnlyIfUnknown: false), cancellationToken);
        }

        foreach (var network in order.Networks)
        {
            await (view().Networks.FindByName(network.Annotations.Name) is { } stored
                ? NetworkLabels.UpdateAsync(control, stored.Id, version: null, network.Annotations.Labels, cancellationToken)
                : control.CreateNetworkAsync(network, cancellationToken));
        }

        var kept = new StackState(view(), _wanted.Stack).Services.ConvertAll(service => service.Id);
        var secrets = order.Secrets.Select(spec => new StoredFile(new Secret { Spec = spec }));
        foreach (var file in secrets.Concat(order.Configs.Select(spec => new StoredFile(new Config { Spec = spec }))))
        {
            await (file.FindByName(view(), file.Annotations.Name) is { } stored
                ? control.UpdateFileAsync(stored.Id, stored.Index, file, kept, cancellationToken)
                : control.CreateFileAsync(file, cancellationToken));
        }
    }

    /// <summary>
    /// Creates the services anew, because an update that waits or fails would start the earlier version on the restored data. Null if the
    /// order has none.
    /// </summary>
    public DeploymentResult? Deploy(StoreTransaction transaction)
    {
        var stack = new StackState(transaction.View, _wanted.Stack);
        if (_wanted.Services.Count == 0)
        {
            RecordAsDown(transaction, stack);
            return null;
        }

        var services = _wanted.Services.Select(member => Resolve(stack, member.Spec)).ToList();
        var donors = RestoredPorts.Release(transaction, stack, services.ConvertAll(service => service.Spec!));
        var deployment = new DeploymentOrder(services, Removals: donors)
        {
            Project = WithHostPaths(stack),
            RestoredFrom = _wanted.RestoredFrom,
            Recreated = [.. services.Select(service => service.Name).Where(name => stack.Find(name) is not null)],
            Finished = [.. _wanted.Services.Where(member => member.IsJob).Select(member => member.Spec.Annotations.Name)],
        };
        var turn = new DeploymentTurn(TurnWait.Nothing, ulong.MaxValue, transaction.Now.ToDateTimeOffset());
        var result = new DeploymentCommit(transaction, control, stack, deployment).Run(_wanted.Author, turn);
        TunnelRecord.Update(transaction, stack.Name, order.Tunnels);
        return result;
    }

    private static ApiException Missing(string kind, string name) => new(404, $"the {kind} {name} does not exist: create it");

    /// <summary>A restore leaves the hosts' paths as they are, so later backups must still name those of absent services.</summary>
    private ProjectRecord? WithHostPaths(StackState stack)
    {
        var writers = new ProjectInventory(stack).WrittenOutside.Select(one => new ServiceStorage { Name = one.Service });
        return _wanted.Project is null ? null : new(_wanted.Project) { Services = { writers.Distinct() } };
    }

    /// <summary>The next <c>swarm up</c> needs the project's record, which also keeps its read-only files.</summary>
    private void RecordAsDown(StoreTransaction transaction, StackState stack)
    {
        if (_wanted.Project is null || stack.Services.Count > 0)
        {
            return;
        }

        stack.Records.ForEach(record => DeploymentRecords.Remove(transaction, record));
        DeploymentRecords.Put(transaction, new(_wanted)
        {
            Number = (stack.Latest?.Number ?? 0) + 1,
            Outcome = DeploymentRecord.Types.Outcome.Removed,
            Project = new(_wanted.Project) { Services = { ProjectRecords.Current(stack)?.Services ?? [] } },
            RequestedAt = transaction.Now,
            StartedAt = transaction.Now,
            EndedAt = transaction.Now,
        });
    }

    private ServiceOrder Resolve(StackState stack, ServiceSpec named)
    {
        var (spec, stored) = (named.Clone(), stack.Find(named.Annotations.Name)?.Spec);
        var container = spec.Task.Container;
        container.PullOptions ??= stored?.Task.Container?.PullOptions;
        foreach (var network in spec.Task.Networks.Concat(spec.Networks))
        {
            network.Target = stack.View.Networks.FindByName(network.Target)?.Id ?? throw Missing("network", network.Target);
        }

        foreach (var secret in container.Secrets)
        {
            secret.SecretId = stack.View.Secrets.FindByName(secret.SecretName)?.Id ?? throw Missing("secret", secret.SecretName);
        }

        foreach (var config in container.Configs)
        {
            config.ConfigId = stack.View.Configs.FindByName(config.ConfigName)?.Id ?? throw Missing("config", config.ConfigName);
        }

        return new(spec.Annotations.Name, Version: 0, control.Completed(spec, stored));
    }
}
