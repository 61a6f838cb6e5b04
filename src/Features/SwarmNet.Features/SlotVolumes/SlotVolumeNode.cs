using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Features.Volumes;
using SwarmNet.Linux;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>
/// Watches the anonymous volumes of this node's tasks, brings those that a task inherits to its image, and protects its named ones.
/// </summary>
internal sealed partial class SlotVolumeNode(NodeHost host, TimeProvider time) : INodePart
{
    public static readonly string LimitText = $"a task can keep {SlotVolumeRules.MaxPerTask} anonymous volumes, at paths of up to "
        + $"{SlotVolumeRules.MaxPathLength} characters: mount named volumes, or set the volume policy to anywhere";

    private readonly ILogger _logger = host.Loggers.CreateLogger<SlotVolumeNode>();

    public ContainerExecutorOptions Configure(ContainerExecutorOptions options, NodeNetwork network) => options with
    {
        WatchVolumes = (task, container) => new VolumeWatch(AnonymousMount.AllOf(task, container, host.Containers), time, _logger),
        BeforeStart = async (task, cancellationToken) =>
        {
            await (task.ProtectsVolumes ? OwnThread.RunAsync(() => Protect(task)) : Task.CompletedTask);
            await (task.SlotVolumes is null ? Task.CompletedTask : PrepareAsync(task));
            await (options.BeforeStart?.Invoke(task, cancellationToken) ?? Task.CompletedTask);
        },
    };

    private async Task PrepareAsync(SwarmTask task)
    {
        if (host.Containers.OwnedBy(task.Id) is not { } container)
        {
            return;
        }

        var mounts = AnonymousMount.AllOf(task, container, host.Containers);
        if (mounts.Count > SlotVolumeRules.MaxPerTask || !mounts.TrueForAll(mount => SlotVolumeRules.IsValid(mount.Volume)))
        {
            throw new TaskException(LimitText);
        }

        // The leader refuses such an update, but cannot know that a tag has moved.
        if (mounts.Find(mount => mount.HidesRelease) is { } hiding)
        {
            throw new TaskException(HiddenRelease.Refusal(Wording.ServiceOf(task), hiding.Volume));
        }

        foreach (var mount in mounts.Where(mount => mount.IsOfSlot))
        {
            // The managers may have given the predecessor up while this node was cut off.
            if (host.Containers.List().Any(other => other is { IsRunning: true, Config.Owner.Length: > 0 } && other.Id != container.Id
                && other.Labels.GetValueOrDefault(TaskContainer.ServiceLabel) == task.ServiceId
                && other.MountPoints.Any(point => point.Volume == mount.Volume.Name)))
            {
                throw new TaskException($"an earlier task still uses the volume at {mount.Volume.Path}", isTemporary: true);
            }

            await OwnThread.RunAsync(() => Inherit(mount));
        }
    }

    private void Protect(SwarmTask task)
    {
        foreach (var use in VolumeUse.Of(task).Where(use => use.IsWritable && use.RoleWith(VolumeContents.Unknown).IsData))
        {
            try
            {
                host.Volumes?.NoteTaskData(use.Name);
            }
            catch (IOException e)
            {
                LogNotProtected(_logger, use.Name, e.Message);
            }
        }
    }

    [LoggerMessage(LogLevel.Warning, "A prune could delete volume {Volume} until it has a stamp: {Error}")]
    private static partial void LogNotProtected(ILogger logger, string volume, string error);

    private void Inherit(AnonymousMount mount)
    {
        try
        {
            mount.TryDetach();
            mount.UseImageFiles(files => files.Follow(_logger));
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException or ContainerException)
        {
            var isTemporary = e is ContainerException { Error: ContainerError.Unavailable };
            var message = $"the image's files cannot be written to the volume at {mount.Volume.Path}: {e.Message}";
            throw new TaskException(message, isTemporary, e);
        }
    }
}
