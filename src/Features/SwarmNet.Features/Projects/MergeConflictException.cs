namespace SwarmNet.Features.Projects;

/// <summary>Both a task and the project have changed these paths. The task's versions are in place.</summary>
internal sealed class MergeConflictException(IReadOnlyList<string> paths) : IOException($"conflicts in {Wording.Names(paths)}")
{
    public IReadOnlyList<string> Paths => paths;
}
