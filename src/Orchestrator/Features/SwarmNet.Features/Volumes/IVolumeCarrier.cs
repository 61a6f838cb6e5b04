namespace SwarmNet.Features.Volumes;

/// <summary>Copies the volumes of one move from its source to its target. Failures are <see cref="ApiException"/>s.</summary>
internal interface IVolumeCarrier
{
    /// <summary>How much of all volumes has been copied.</summary>
    long Bytes { get; }

    /// <summary>Gives the target most of all volumes while their tasks run.</summary>
    Task PrecopyAsync(CancellationToken cancellationToken);

    /// <summary>Makes a verified copy on the target, and returns its ID there.</summary>
    Task<string> StageAsync(string name, CancellationToken cancellationToken);

    /// <summary>Keeps a staged copy. Without a stamp it gets the volume's name at once.</summary>
    Task InstallAsync(string name, string id, VolumeStamp? stamp, CancellationToken cancellationToken);
}
