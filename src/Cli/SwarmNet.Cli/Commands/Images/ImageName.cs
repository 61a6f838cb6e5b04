using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands;

/// <summary>Image references as people write them.</summary>
internal static class ImageName
{
    /// <summary>Drops <c>@sha256:...</c> when a tag says enough.</summary>
    public static string WithoutDigest(string image) =>
        ImageParts.Split(image) is { Tag: not null, Digest: not null } parts ? Familiar($"{parts.Name}:{parts.Tag}") : image;

    /// <summary>Adds <c>:latest</c> where neither tag nor digest is given.</summary>
    public static string WithTag(string image) =>
        ImageParts.Split(image) is { Name.Length: > 0, Tag: null, Digest: null } ? image + ":latest" : image;

    /// <summary>Without what goes without saying: Docker Hub and its library.</summary>
    public static string Familiar(string image) =>
        ImageParts.Split(image) is var parts && parts.Name.StartsWith(ImageParts.DefaultDomain + "/", StringComparison.Ordinal)
            ? (parts with { Name = parts.FamiliarName }).ToString()
            : image;
}
