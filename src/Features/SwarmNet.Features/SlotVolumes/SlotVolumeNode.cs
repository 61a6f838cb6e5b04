using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Linux;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>Watches the anonymous volumes of this node's tasks, and brings those that a task inherits to its image.</summary>
internal sealed class SlotVolumeNode(NodeHost host, TimeProvider time) : INodePart
{
    private readonly ILogger _logger = host.Loggers.CreateLogger<SlotVolumeNode>();

    public ContainerExecutorOptions Configure(ContainerExecutorOptions options, NodeNetwork network) => options with
    {
        WatchVolumes = (task, container) => new VolumeWatch(AnonymousMount.AllOf(task, container, host.Containers), time, _logger),
        BeforeStart = async (task, cancellationToken) =>
        {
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
            throw new TaskException($"a task can keep {SlotVolumeRules.MaxPerTask} anonymous volumes, at paths of up to "
                + $"{SlotVolumeRules.MaxPathLength} characters: mount named volumes, or set the volume policy to anywhere");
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
