using System.Collections.Immutable;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Sidecars;
using SwarmNet.Features.StackBackups;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Backups;

/// <summary>What a backup has, and what it has named as missing.</summary>
internal sealed record SimArchive(ArchivedStack Stack, Dictionary<string, ImmutableList<int>> Volumes, List<SecretSpec> Secrets)
{
    public MixedVolumes? Mixed { get; init; }
}

/// <summary>The requests of <c>stack backup</c> and <c>stack restore</c>. When it dies, it tidies nothing up.</summary>
internal sealed class BackupClient(BackupWorld world, string stack)
{
    public string Id { get; } = world.Cluster.NewId("p");

    private StackState State => new(world.View, stack);

    private PauseSteps Steps => new(stack, Id);

    public SimArchive BackUp(bool stops)
    {
        var (inventory, contents, finished) = (new ProjectInventory(State), new StackContents(State), FinishedServices.Of(State).ToList());
        var copies = inventory.Used.Included.Values.Concat(inventory.Unused.Readable.Values).ToList();
        var places = copies.ConvertAll(copy => new RestoredVolume(copy.Name, copy.NodeName));
        var archived = new ArchivedStack(stack, [.. contents.Services], [], places)
        {
            Finished = finished,
            Identities = [.. contents.Identities],
            Tunnels = TunnelRecord.Current(world.View, stack),
            Excluded = [.. inventory.Used.Gaps.Keys, .. inventory.Unused.LeftOut.Keys],
        };
        Pause(PauseRequest.ForBackup, stops ? inventory.ActiveOn(inventory.Used.Included.Keys) : []);
        var volumes = copies.ToDictionary(copy => copy.Name, copy => world.DiskOf(copy.NodeId).Volumes[copy.Name].Writes);
        world.Write(Steps.Renew);
        Resume();
        return new(archived, volumes, [.. contents.Files.Select(one => Named(one.Name, ((Secret)one.File.Value).Spec))])
        {
            Mixed = GivenUpRestores.Of(world.View, stack),
        };
    }

    public void Restore(SimArchive archive, string? onlyVolume)
    {
        var chosen = archive.Stack with { Volumes = archive.Stack.Volumes.FindAll(volume => (onlyVolume ?? volume.Name) == volume.Name) };
        var plan = new RestorePlan(State, chosen, onlyVolume is not null, dropsConstraints: false);
        var status = new RestoreStatus { ID = Id, Volumes = plan.Volumes.ConvertAll(one => world.Stage(one, archive.Volumes[one.Name])) };
        var deployment = new DeploymentRecord
        {
            Stack = stack,
            RestoredFrom = world.Cluster.Now.ToTimestamp(),
            Project = onlyVolume is null ? new() : null,
        };
        deployment.Services.AddRange(
            plan.Services.Select(spec => new DeployedService { Spec = spec, IsJob = plan.Finished.Contains(spec.Annotations.Name) }));
        var order = new RestoreOrder(deployment)
        {
            Identities = plan.Identities.ConvertAll(identity => new ServiceIdentity(identity) { Stack = stack }),
            Tunnels = plan.Tunnels,
            Secrets = onlyVolume is null ? archive.Secrets : [],
        };
        var handover = new RestoreHandover(world.Cluster.Store, world.AskAsync, order, status, State.Latest?.Number ?? 0)
        {
            Control = world.Control,
            MixedInArchive = archive.Mixed,
        };
        world.PassUntil(() => Succeeds(handover.CheckAsync), "the leader has rehearsed the restore");
        Pause(PauseRequest.ForRestore, plan.Active);
        if (chosen.Name != stack && onlyVolume is null)
        {
            world.Write(one => BackupRecord.Change(one, stack, old => old.AsCopyOf(chosen.Name, chosen.Services, chosen.Identities)));
        }

        world.PassUntil(() => Succeeds(handover.RunAsync), "the leader has the restore");
    }

    public void Resume()
    {
        while (world.Write(Steps.StartNextOrEnd))
        {
            // Each write starts one service.
        }
    }

    /// <summary>As in the leader's answer, an earlier version that services use has the name by which they ask.</summary>
    private static SecretSpec Named(string name, SecretSpec stored) =>
        new(stored) { Annotations = new(stored.Annotations) { Name = name } };

    private static bool Succeeds(Func<CancellationToken, Task> request)
    {
        try
        {
            request(default).GetAwaiter().GetResult();
            return true;
        }
        catch (ApiException refusal) when (refusal.Code == ErrorCode.VolumeBusy)
        {
            return false;
        }
    }

    private void Pause(string purpose, List<string> names)
    {
        world.Write(transaction => Steps.Begin(transaction, new() { Purpose = purpose, Services = names }));
        names.ForEach(name => world.Write(transaction => Steps.Stop(transaction, name)));
        world.PassUntil(
            () => names.SelectMany(name => world.View.TasksOfService(State.Find(name)!.Id)).All(task => task.IsFinished()), "it is paused");
    }
}
