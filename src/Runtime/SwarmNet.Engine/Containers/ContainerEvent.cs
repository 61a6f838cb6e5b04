namespace SwarmNet.Engine.Containers;

/// <summary>A turn in a container's life, in Docker's words.</summary>
/// <param name="Action"><c>create</c>, <c>start</c>, <c>health_status: healthy</c>, <c>kill</c>, <c>die</c>, <c>stop</c>, <c>archive-path</c>, <c>export</c>, <c>destroy</c> …</param>
/// <param name="Container">The container then.</param>
/// <param name="Detail">What belongs to the action: <c>exitCode</c> or <c>signal</c> with its value; null for nothing.</param>
public sealed record ContainerEvent(string Action, ContainerRecord Container, KeyValuePair<string, string>? Detail = null)
{
    /// <summary>Further attributes, for an action that has more than one.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> MoreDetails { get; init; } = [];
}
