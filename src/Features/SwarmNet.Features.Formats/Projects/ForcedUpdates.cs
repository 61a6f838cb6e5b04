namespace SwarmNet.Features.Projects;

/// <summary>
/// Tells a project's restarts, which keep the containers' files, from its recreations. Both raise <c>ForceUpdate</c>, which every client,
/// plan and rollback already preserves. Its lower half counts the restarts, and its upper half the recreations.
/// </summary>
internal static class ForcedUpdates
{
    /// <summary>What one recreation adds.</summary>
    public const ulong Recreation = 1UL << 32;

    public static ulong RecreationsOf(TaskSpec spec) => spec.ForceUpdate / Recreation;
}
