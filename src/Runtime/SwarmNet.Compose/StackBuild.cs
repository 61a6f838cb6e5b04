namespace SwarmNet.Compose;

/// <summary>A service's <c>build</c>, as a request of <c>POST /build</c>.</summary>
/// <param name="Image">The name by which services refer to the result: their <c>image</c>, or else <c>STACK-SERVICE</c>.</param>
/// <param name="Context">The absolute path of the folder to send.</param>
public sealed record StackBuild(string Image, string Context)
{
    /// <summary>The absolute path of the Dockerfile; null for the context's own, and with <see cref="InlineDockerfile"/>.</summary>
    public string? Dockerfile { get; init; }

    /// <summary>The text of the Dockerfile, if the Compose file has it.</summary>
    public string? InlineDockerfile { get; init; }

    /// <summary>Build arguments as <c>NAME=VALUE</c>.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>The contents of secrets, by the IDs that <c>RUN --mount=type=secret</c> uses.</summary>
    public IReadOnlyDictionary<string, byte[]> Secrets { get; init; } = new Dictionary<string, byte[]>();

    /// <summary>Additional contexts by name: an absolute path, or a URL such as <c>docker-image://NAME</c>.</summary>
    public IReadOnlyDictionary<string, string> AdditionalContexts { get; init; } = new Dictionary<string, string>();

    /// <summary>SSH agents or keys, as <c>ID</c> or <c>ID=PATH</c>.</summary>
    public IReadOnlyList<string> Ssh { get; init; } = [];

    /// <summary>The other query parameters, such as <c>t</c>, <c>target</c> and <c>labels</c>. A name may repeat.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Parameters { get; init; } = [];
}
