namespace SwarmNet.Features.Projects;

/// <summary>The entries at the top of a writable path's volume that clients know.</summary>
internal static class PlaceNames
{
    public const string Content = "content";

    public const string StateFile = "project-state";

    /// <summary>The folder for what an interrupted merge could neither put back nor delete.</summary>
    public const string Rescued = "project-rescued";
}
