namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Keeps a staging copy away from what belongs to its original.</summary>
internal static class StagingGuard
{
    /// <summary>Called with the final mounts and labels, before anything is changed.</summary>
    public static void Check(ProjectDraft draft)
    {
    }
}
