namespace SwarmNet.Engine.Containers;

/// <summary>An engine that can remove an owned container and leave its anonymous volumes.</summary>
internal interface IVolumeSparing
{
    Task RemoveWithoutVolumesAsync(string id, CancellationToken cancellationToken);
}
