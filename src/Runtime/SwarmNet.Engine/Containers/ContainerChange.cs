namespace SwarmNet.Engine.Containers;

/// <summary>Something that a container has changed in its image's files.</summary>
/// <param name="Path">Where, from the container's root.</param>
/// <param name="Kind">What.</param>
public sealed record ContainerChange(string Path, ContainerChangeKind Kind);

/// <summary>Kinds of changes; numbers as in Docker's API.</summary>
public enum ContainerChangeKind
{
    /// <summary>It is another now, or something in it is.</summary>
    Modified,

    /// <summary>The image has nothing there.</summary>
    Added,

    /// <summary>It is gone.</summary>
    Deleted,
}
