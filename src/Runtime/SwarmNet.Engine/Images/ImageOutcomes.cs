namespace SwarmNet.Engine.Images;

/// <summary>One line of what <c>load</c> answers.</summary>
/// <param name="Id">The image.</param>
/// <param name="Reference">The name it got; null when the archive gave none.</param>
public sealed record LoadedImage(string Id, string? Reference)
{
    /// <summary>The ID of another image that had this name before; null if none had.</summary>
    public string? Replaced { get; init; }
}

/// <summary>What a removal did: one of the two is set.</summary>
/// <param name="Untagged">A name that was taken off.</param>
/// <param name="Deleted">An image or layer digest that was deleted.</param>
public sealed record RemovedImage(string? Untagged, string? Deleted);

/// <summary>What was removed because nobody wanted it.</summary>
/// <param name="Removed">Names, images and layers.</param>
/// <param name="Bytes">What their files had.</param>
public sealed record PrunedImages(IReadOnlyList<RemovedImage> Removed, long Bytes);
