using SwarmNet.Features.Deployments;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Sidecars;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.StackBackups;

/// <summary>A network, secret or config of an archive.</summary>
internal sealed record ArchivedObject(string Kind, string Name, Dictionary<string, string> Labels);

/// <summary>The part of an archive's manifest that decides what a restore does.</summary>
internal sealed record ArchivedStack(string Name, List<ServiceSpec> Services, List<ArchivedObject> Objects, List<RestoredVolume> Volumes)
{
    /// <summary>An archive of an earlier release has none.</summary>
    public List<ServiceIdentity> Identities { get; init; } = [];

    /// <summary>The services that had ended for good. An archive of an earlier release does not tell.</summary>
    public List<string>? Finished { get; init; }

    public List<string> Excluded { get; init; } = [];

    public List<TunnelUse> Tunnels { get; init; } = [];
}

/// <summary>What an archive's objects become in this swarm, and which services must stop for that. Pure.</summary>
internal sealed class RestorePlan
{
    private readonly StackState _stack;

    /// <param name="stack">The stack that is restored, as it is now.</param>
    /// <param name="archive">Under another name than the stack's, it becomes a staging copy.</param>
    /// <param name="isOnlyVolumes">The stack keeps its services.</param>
    /// <param name="dropsConstraints">Leaves out the constraints that no node meets.</param>
    /// <exception cref="ApiException">The swarm cannot take the archive.</exception>
    public RestorePlan(StackState stack, ArchivedStack archive, bool isOnlyVolumes, bool dropsConstraints)
    {
        _stack = stack;
        Identities = RestoredIdentities.Of(stack, archive, isOnlyVolumes);
        archive = isOnlyVolumes ? archive with { Services = [], Objects = [], Tunnels = [] } : archive;

        // The archive of a stack that was down has no services, so the present ones go on.
        var keepsServices = archive.Services.Count == 0;
        Warnings.AddRange(StateWarnings(archive));
        var state = archive.Finished is null ? "runs once and may have finished" : "had finished";

        // A copy has all its services stopped, which would hide those that had finished.
        var services = archive.Services.ConvertAll(spec => spec.Clone());
        archive = archive with { Services = services, Finished = FinishedServices.KeepStopped(services, archive.Finished) };
        archive = archive.Name == stack.Name ? archive : AsCopy(archive);
        CheckNames(archive);
        Objects = archive.Objects;
        Tunnels = archive.Tunnels;
        Services = archive.Services.ConvertAll(spec => WithMetConstraints(spec, dropsConstraints));
        var handovers = RestoredPorts.Plan(stack, Services);
        PortDonors = [.. handovers.Select(handover => handover.Donor).Distinct()];
        Warnings.AddRange(handovers.ExceptBy(Services.Select(spec => spec.Annotations.Name), handover => handover.Donor)
            .Select(first => LostPorts(handovers, first.Donor)));
        Finished = archive.Finished!;
        Warnings.AddRange(Finished.Select(name => $"{name} {state}, so it stays stopped: `swarm service start {name}` runs it"));
        var placement = new RestorePlacement(stack, keepsServices ? stack.Services.ConvertAll(service => service.Spec) : Services);
        Volumes = placement.Place(archive.Volumes);
        foreach (var shared in Volumes.Where(volume => volume.OtherUser is not null))
        {
            var isOneOff = stack.View.Services.FindByName(shared.OtherUser!) is { } user && StackState.NameOf(user.Spec) == stack.Name;
            var cause = isOneOff ? "is still running" : $"is not of the stack {stack.Name}";
            var text = $"volume {shared.Name} is not restored, because {shared.OtherUser} uses it and {cause}";

            // Going on would put the archive's version of the services on today's data.
            var isNeeded = placement.IsMounted(shared.Name) && shared.Name.StartsWith(stack.Name + "_", StringComparison.Ordinal);
            if (isOnlyVolumes || (stack.Services.Count > 0 && isNeeded))
            {
                var remedy = isOneOff ? "end that command" : "remove that service's mount";
                throw new ApiException(409, $"{text}: {remedy} first, or restore a copy with --name");
            }

            Warnings.Add(text);
        }

        var names = Volumes.ConvertAll(volume => volume.Name);
        var inventory = new ProjectInventory(stack);
        var unnamed = inventory.Readable.Except(names).Except(archive.Excluded);
        Warnings.AddRange(isOnlyVolumes
            ? names.Where(name => !placement.IsMounted(name)).Select(name => $"no service mounts volume {name}")
            : unnamed.Select(name => $"the archive does not have volume {name}, which stays as it is"));
        Warnings.AddRange(Volumes.SelectMany(volume => StandbyWarnings(stack.View, volume)));
        Active = inventory.ActiveOn(keepsServices ? names : null);
        Warnings.AddRange((keepsServices ? [] : Active.Union(FinishedServices.Of(stack)))
            .Except(Services.Select(spec => spec.Annotations.Name))
            .Select(name => $"the archive does not have the service {name}, which is stopped and kept"));
    }

    public List<ServiceSpec> Services { get; }

    public List<ServiceIdentity> Identities { get; }

    /// <summary>The services that stay stopped, because they had finished.</summary>
    public List<string> Finished { get; }

    public List<ArchivedObject> Objects { get; }

    public List<TunnelUse> Tunnels { get; }

    public List<RestoredVolume> Volumes { get; }

    /// <summary>The names of the services that stop before the volumes are replaced.</summary>
    public List<string> Active { get; }

    /// <summary>The names of the services that give a published port back.</summary>
    public List<string> PortDonors { get; }

    public List<string> Warnings { get; } = [];

    private static string LostPorts(List<PortHandover> handovers, string donor)
    {
        var own = handovers.FindAll(handover => handover.Donor == donor);
        return $"{donor} no longer publishes {Wording.List(own.Select(handover => handover.PortName).Distinct())}, which the archive "
            + $"gives to {Wording.List(own.Select(handover => Wording.Plain(handover.Taker)).Distinct())}";
    }

    private static IEnumerable<string> StandbyWarnings(StoreView view, RestoredVolume volume)
    {
        if (volume.Lost is { } lost && StandbySet.Of(view, [lost]).FirstOrDefault() is { } set)
        {
            yield return $"volume {volume.Name} was lost with {lost.NodeName}, and its standby copy of {set.CopiedAt:u} may be newer than "
                + $"the archive: that stays on {Wording.Name(set.Node)} as {set.For(lost)!.Name}";
        }
    }

    private IEnumerable<string> StateWarnings(ArchivedStack archive)
    {
        foreach (var service in archive.Services.Select(spec => spec.Annotations))
        {
            if (archive.Name == _stack.Name && KnownLabels.Stopped.TextIn(service.Labels) == "true")
            {
                yield return $"{service.Name} was stopped at the backup, and stays so: `swarm service start {service.Name}` starts it";
            }
        }
    }

    private ArchivedStack AsCopy(ArchivedStack archive)
    {
        var owned = archive.Objects.Where(one => one.Labels.GetValueOrDefault(StoreView.StackLabel) == archive.Name)
            .Select(one => (one.Kind, one.Name)).Concat(archive.Services.Select(spec => ("service", spec.Annotations.Name))).ToHashSet();
        var copy = new StagingCopy(archive.Name, _stack.Name, owned);
        var services = archive.Services.ConvertAll(copy.Of);
        Warnings.AddRange(copy.Omissions);
        return new(
            _stack.Name,
            services,
            archive.Objects.ConvertAll(one => owned.Contains((one.Kind, one.Name)) ? Renamed(one) : one),
            archive.Volumes.ConvertAll(volume => volume with { Name = copy.NameOf("volume", volume.Name) }))
        {
            Finished = archive.Finished?.ConvertAll(name => copy.NameOf("service", name)),
            Tunnels = archive.Tunnels.ConvertAll(
                use => new TunnelUse(copy.NameOf("service", use.Service), copy.NameOf("service", use.Owner))),
        };

        ArchivedObject Renamed(ArchivedObject one)
        {
            var renamed = new ArchivedObject(one.Kind, copy.NameOf(one.Kind, one.Name), new(one.Labels));
            copy.Relabel(renamed.Labels);
            return renamed;
        }
    }

    private void CheckNames(ArchivedStack archive)
    {
        if (archive.Volumes.CountBy(one => one.Name).FirstOrDefault(one => one.Value > 1 || !VolumeUse.IsName(one.Key)).Key is { } volume)
        {
            throw new ApiException(400, $"{Wording.Plain(volume)} is no valid name of a volume, or would be the name of two");
        }

        foreach (var spec in archive.Services)
        {
            var stored = _stack.View.Services.FindByName(spec.Annotations.Name)?.Spec ?? spec;
            if (StackState.NameOf(stored) != _stack.Name || StackState.NameOf(spec) != _stack.Name)
            {
                throw new ApiException(409, $"service {spec.Annotations.Name} is not of the stack {_stack.Name}: choose another --name");
            }
        }
    }

    private ServiceSpec WithMetConstraints(ServiceSpec archived, bool dropsConstraints)
    {
        var spec = archived.Clone();
        foreach (var constraint in RestorePlacement.UnmetConstraints(_stack.View, spec))
        {
            var text = $"no node meets the constraint {Wording.Plain(constraint)} of {spec.Annotations.Name}";
            if (!dropsConstraints && spec is { Global: null, GlobalJob: null })
            {
                throw new ApiException(409, $"{text}: add or label such a node, or pass --drop-constraints");
            }

            Warnings.Add(dropsConstraints ? $"{text}, which is dropped" : text);
            if (dropsConstraints)
            {
                spec.Task.Placement.Constraints.Remove(constraint);
            }
        }

        return spec;
    }
}
