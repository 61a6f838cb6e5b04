using SwarmNet.Linux;

namespace SwarmNet.Engine.Volumes;

public sealed partial class VolumeStore
{
    private const string ServiceLabel = "com.docker.swarm.service.id";

    /// <summary>Whether it is an anonymous volume that belongs to a slot of a service. Its copies have the same labels.</summary>
    internal static bool IsOfSlot(VolumeRecord volume) =>
        volume.Labels.ContainsKey("com.docker.volume.anonymous") && volume.Labels.ContainsKey(ServiceLabel);

    /// <summary>Makes an anonymous volume outlive its container, as the volume of a slot of this service.</summary>
    internal void GiveToSlot(string name, string serviceId)
    {
        lock (LockOf(name))
        {
            if (Find(name) is not { } volume || (IsOfSlot(volume) && volume.ContainerId.Length == 0))
            {
                return;
            }

            var labels = Anonymous(volume.Labels);
            labels[ServiceLabel] = serviceId;
            Write(name, (Read(name) ?? new VolumeFile { Created = volume.Created }) with { Labels = labels, ContainerId = "" });
            DurableFile.SyncFolder(_folder);
        }
    }

    /// <summary>The source of a move has passed its data on.</summary>
    private bool HasSlotData(string name) =>
        Find(name) is { } volume && IsOfSlot(volume) && Stamps.Of(name)?.State != Protocol.VolumeStamp.Types.State.Superseded;
}
