using SwarmNet.Grammar;

namespace SwarmNet.Engine.Images;

/// <summary>
/// An image's name in Docker's grammar (distribution/reference), normalised: <c>docker.io/library/busybox</c> and
/// <c>busybox</c> are the same repository, and a name without tag and digest means the tag <c>latest</c>.
/// </summary>
/// <param name="Repository">The familiar name: without <c>docker.io/</c> and <c>library/</c>.</param>
/// <param name="Tag">The tag; null when only a digest was given.</param>
/// <param name="Digest">The digest with its algorithm, or null.</param>
public sealed record ImageReference(string Repository, string? Tag, string? Digest)
{
    /// <summary>Docker Hub, where names without a host are.</summary>
    public const string DefaultDomain = ImageParts.DefaultDomain;

    /// <summary>The registry's host and port; <c>docker.io</c> when the name has none.</summary>
    public string Domain => Parts.Domain;

    /// <summary>The repository's path in its registry, for example <c>library/busybox</c>.</summary>
    public string Path => Parts.Path;

    /// <summary><c>repository:tag</c>, as <c>docker images</c> shows it; null without a tag.</summary>
    public string? FamiliarTag => Tag is null ? null : $"{Repository}:{Tag}";

    private ImageParts Parts => new(Repository, Tag, Digest);

    /// <summary>Reads a name; false with Docker's sentence when it is not one.</summary>
    public static bool TryParse(string text, out ImageReference reference, out string error)
    {
        reference = null!;
        if (!ImageParts.TryParse(text, out var parts, out error))
        {
            return false;
        }

        // The store can verify no other digest.
        if (parts.Digest is { } digest && !IsDigest(digest))
        {
            error = "invalid reference format: a digest must be sha256: and 64 lowercase hexadecimal digits";
            return false;
        }

        reference = new ImageReference(parts.FamiliarName, parts.Tag ?? (parts.Digest is null ? "latest" : null), parts.Digest);
        return true;
    }

    /// <inheritdoc />
    public override string ToString() => Parts.ToString();

    /// <summary>The name as Docker's messages show it: with its tag.</summary>
    internal static string Familiar(string reference) =>
        TryParse(reference, out var name, out _) ? name.ToString() : reference;

    internal static bool IsDigest(string? text) =>
        text is { Length: 71 } && text.StartsWith("sha256:", StringComparison.Ordinal) && text[7..].All(char.IsAsciiHexDigitLower);
}
