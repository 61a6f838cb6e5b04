namespace SwarmNet.Features.Projects;

/// <summary>What is in the volume of a writable path now. No link is followed.</summary>
internal interface IPlaceContent
{
    /// <summary>Null if nothing is at the path.</summary>
    FileEntry? At(string path);

    /// <summary>The names in a folder.</summary>
    IReadOnlyList<string> List(string path);
}
