namespace SwarmNet.Cli.Objects;

/// <summary>The names of an image, which both a list and an inspection have.</summary>
internal interface IImage
{
    string Id { get; }

    List<string> RepoTags { get; }

    List<string> RepoDigests { get; }
}
