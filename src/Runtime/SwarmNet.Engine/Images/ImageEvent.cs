namespace SwarmNet.Engine.Images;

/// <summary>A change of this node's images, in Docker's words.</summary>
/// <param name="Action"><c>pull</c>, <c>push</c>, <c>load</c>, <c>import</c>, <c>save</c>, <c>tag</c>, <c>untag</c> or <c>delete</c>.</param>
/// <param name="Id">The image; for <c>pull</c> and <c>push</c> its name.</param>
/// <param name="Name">The name that it is about, or the id.</param>
public sealed record ImageEvent(string Action, string Id, string Name)
{
    /// <summary>The labels of an image that may be gone when the event is read; null to look them up.</summary>
    public IReadOnlyDictionary<string, string>? Labels { get; init; }
}
