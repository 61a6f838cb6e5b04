namespace SwarmNet.Features.Projects;

/// <summary>What a host has at a path.</summary>
internal enum HostPathKind
{
    Missing,

    /// <summary>A socket, pipe or device.</summary>
    Special,

    /// <summary>A file without content, or a folder without entries.</summary>
    Empty,

    Filled,
}
