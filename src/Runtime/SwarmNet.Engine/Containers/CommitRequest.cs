namespace SwarmNet.Engine.Containers;

/// <summary>How a container becomes an image.</summary>
public sealed record CommitRequest
{
    /// <summary>The image's name without tag; null for none.</summary>
    public string? Repository { get; init; }

    /// <summary>Its tag; <c>latest</c> when null.</summary>
    public string? Tag { get; init; }

    /// <summary>Who makes it.</summary>
    public string Author { get; init; } = "";

    /// <summary>A comment for its history.</summary>
    public string Comment { get; init; } = "";

    /// <summary>Defaults that take precedence over the container's; null for none.</summary>
    public Images.ImageConfig? Config { get; init; }

    /// <summary>Dockerfile instructions, for example <c>CMD ["sh"]</c>.</summary>
    public IReadOnlyList<string> Changes { get; init; } = [];

    /// <summary>The container's processes are frozen meanwhile.</summary>
    public bool IsPausing { get; init; } = true;
}
