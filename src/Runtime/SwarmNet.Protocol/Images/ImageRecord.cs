namespace SwarmNet.Engine.Images;

/// <summary>An image of this node.</summary>
/// <param name="Id"><c>sha256:</c> and 64 hexadecimal digits: the digest of <paramref name="ConfigJson"/>.</param>
/// <param name="RepoTags">Names, as <c>repository:tag</c>.</param>
/// <param name="RepoDigests">Names by content, as <c>repository@sha256:…</c>; only pulled images have them.</param>
/// <param name="SizeBytes">Bytes of the files in all layers.</param>
/// <param name="Config">The configuration document.</param>
/// <param name="ConfigJson">The same, as it was.</param>
public sealed record ImageRecord(
    string Id,
    IReadOnlyList<string> RepoTags,
    IReadOnlyList<string> RepoDigests,
    long SizeBytes,
    ImageConfigFile Config,
    ReadOnlyMemory<byte> ConfigJson)
{
    /// <summary>Bytes of the files in each layer, lowest first.</summary>
    public IReadOnlyList<long> LayerBytes { get; init; } = [];

    /// <summary>The image that it was committed or built from; empty if that is not known.</summary>
    public string Parent { get; init; } = "";

    /// <summary>When it last got a name by a tag, build, commit or import; null if it never did.</summary>
    public DateTimeOffset? LastTagTime { get; init; }

    /// <summary>The image and all its tags came from registries. It was never loaded, imported, committed or tagged here.</summary>
    internal bool CanBePulled { get; init; }

    /// <summary>A deployment built it from source, so it may be removed once it has lost its tags and the swarm needs it no more.</summary>
    internal bool IsDeploymentBuild { get; init; }

    /// <summary>See <c>LayerStore.Stack</c>.</summary>
    internal IReadOnlyList<string> MountedLayers { get; init; } = [];
}
