namespace SwarmNet.Features.Builds;

/// <summary>What rewriting a Dockerfile needs to know of an image that it builds on.</summary>
/// <param name="Shell">Its <c>SHELL</c>; empty for the default.</param>
/// <param name="HasTriggers">Whether it has <c>ONBUILD</c> instructions.</param>
/// <param name="HasTwin">Whether the cache has had another image with the same layers and history.</param>
internal sealed record BaseImage(IReadOnlyList<string> Shell, bool HasTriggers, bool HasTwin)
{
    /// <summary>The ID of the node's image that it is or, as a stage, starts from; empty for <c>scratch</c>.</summary>
    public string Id { get; init; } = "";
}
