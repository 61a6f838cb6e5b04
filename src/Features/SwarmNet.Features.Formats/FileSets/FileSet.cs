using System.Security.Cryptography;
using System.Text;

namespace SwarmNet.Features.FileSets;

/// <summary>One version of a file or folder of a Compose project, as a service names it.</summary>
/// <param name="Stack">The stack that may use it.</param>
/// <param name="Digest">The digest of its <see cref="FileManifest"/>.</param>
/// <param name="SizeBytes">The size of its archive. It bounds what a node accepts.</param>
internal sealed record FileSet(string Stack, string Digest, long SizeBytes)
{
    public const string IdPrefix = "files:";

    /// <summary>
    /// The name under which nodes keep and offer it. It covers the stack, so that copying the digest into another stack's service leads
    /// nowhere. No image has an ID of this form.
    /// </summary>
    public string Id => IdPrefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{Digest} {Stack}")));

    public static bool IsId(string id) =>
        id.StartsWith(IdPrefix, StringComparison.Ordinal) && id.Length == IdPrefix.Length + 64
        && id[IdPrefix.Length..].All(char.IsAsciiHexDigitLower);

    /// <summary>As labels and requests spell it: <c>DIGEST,BYTES</c>.</summary>
    public string Pin => new LocalImage(Digest, SizeBytes).ToString();

    /// <summary>The reverse of <see cref="Pin"/>; null if the text is malformed.</summary>
    public static FileSet? Parse(string stack, string? pin) =>
        LocalImage.Parse(pin) is { } parts ? new(stack, parts.Id, parts.SizeBytes) : null;

    public static FileSet Of(string stack, DeployedPath path) => new(stack, path.Digest, path.SizeBytes);

    public static FileSet Of(string stack, FileManifest manifest) =>
        new(stack, FileManifests.DigestOf(manifest), FileSetArchive.SizeOf(manifest));
}
