using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Volumes;
using StorageKind = SwarmNet.Protocol.ServiceStorage.Types.Mount.Types.Kind;

namespace SwarmNet.Features.StackBackups;

/// <summary>What the leader knows of a stack's data and services, also after <c>down</c>. Absence permits no deletion. Pure.</summary>
internal sealed class ProjectInventory(StackState stack)
{
    /// <summary>The sources of the project's mounts as it was last deployed, whether or not they exist.</summary>
    public HashSet<string> Mounted => field ??= [.. Mounts.Select(one => one.Mount.Source)];

    /// <summary>The existing volumes among those, and the ones that <c>swarm up</c> has made.</summary>
    public HashSet<string> Recorded => field ??= [.. ProjectRecords.VolumesOf(stack)];

    /// <summary>The volumes that restores have brought.</summary>
    public List<string> Restored => field ??= BackupRecord.Of(stack.View, stack.Name).RestoredVolumes ?? [];

    /// <summary>The hosts' paths and the shared storage that the project's services write or wrote to.</summary>
    public IEnumerable<(string Service, string Source)> WrittenOutside =>
        from one in Mounts
        where one.Mount is { IsWritable: true, Kind: StorageKind.HostPath or StorageKind.OtherVolume }
        where !StackMounts.IsOfSystem(one.Mount.Source)
        select (one.Service, one.Mount.Source);

    public StackVolumes Used => field ??= new(stack);

    public UnusedVolumes Unused => field ??= new(stack, this);

    /// <summary>The volumes that a backup can read.</summary>
    public IEnumerable<string> Readable => Used.Included.Keys.Concat(Unused.Readable.Keys);

    public StoppedServices Stopped => new()
    {
        Paused = NamesOf(service => StackHolds.IsPaused(stack.View, service)),
        Finished = NamesOf(StopMarks.IsLeftFinished),
        LeftOut = NamesOf(StopMarks.IsLeftOut),
    };

    private IEnumerable<(string Service, ServiceStorage.Types.Mount Mount)> Mounts =>
        (ProjectRecords.Current(stack)?.Services ?? []).SelectMany(service => service.Mounts, (service, mount) => (service.Name, mount));

    /// <summary>The services that must stop before these volumes are replaced; with null, before the whole stack is.</summary>
    public List<string> ActiveOn(IEnumerable<string>? volumes) => NamesOf(service =>
        StackMounts.IsActive(stack.View, service) && volumes?.Intersect(StackMounts.VolumesOf(stack.View, service)).Any() != false);

    /// <summary>Refuses a pause that would be in vain, or that would cost a backed-up service its data.</summary>
    public void CheckPause(PauseRequest request)
    {
        foreach (var volume in request.Volumes)
        {
            var users = VolumeCopy.Named(stack.View, volume).SelectMany(copy => VolumeMoves.Users(stack.View, copy.NodeId, [volume]));
            if (users.FirstOrDefault(IsOwnCommand)?.ServiceAnnotations.Name is { } command)
            {
                throw new ApiException(400, $"the one-off command {command} uses volume {volume}: wait for it, or remove that service");
            }
        }

        if (request.Purpose == PauseRequest.ForBackup && request.Services.Find(Used.Anonymous.ContainsKey) is { } service)
        {
            throw new ApiException(400, $"{service} would start again without its anonymous volume {Used.Anonymous[service]}: "
                + "leave --stop out, or give that volume a name");
        }
    }

    private bool IsOwnCommand(SwarmTask task) => task.IsOneOff() && VolumeMoves.IsReady(stack.View, task.NodeId)
        && stack.View.Services.Get(task.ServiceId) is { } service && StackState.NameOf(service.Spec) == stack.Name;

    private List<string> NamesOf(Predicate<Service> matches) =>
        stack.Services.FindAll(matches).ConvertAll(service => service.Spec.Annotations.Name);
}
