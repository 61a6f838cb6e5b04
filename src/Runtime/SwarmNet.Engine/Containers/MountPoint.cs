namespace SwarmNet.Engine.Containers;

/// <summary>What a container has mounted beside what every container has.</summary>
/// <param name="Type"><c>bind</c>, <c>volume</c> or <c>tmpfs</c>.</param>
/// <param name="Destination">Where in the container.</param>
/// <param name="Source">Folder or file of the host; empty for a tmpfs.</param>
/// <param name="Volume">Name of the volume; empty for what is none.</param>
public sealed record MountPoint(string Type, string Destination, string Source = "", string Volume = "")
{
    /// <summary>It cannot be written to.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>How mounts made below it later spread: <c>rprivate</c>, <c>rslave</c> …; empty for a tmpfs.</summary>
    public string Propagation { get; init; } = "";

    /// <summary>The plugin that has the volume; null for any other mount.</summary>
    public string? Driver { get; init; }
}
