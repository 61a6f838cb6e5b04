using System.Globalization;

namespace SwarmNet.Engine.Images;

/// <summary>A layer as a registry has it: a gzip archive.</summary>
/// <param name="Repository">One where it is, in the form of <see cref="ImageReference.Repository"/>.</param>
/// <param name="Digest">Of the compressed bytes.</param>
/// <param name="Size">Their number.</param>
internal sealed record LayerBlob(string Repository, string Digest, long Size)
{
    /// <summary>Reads what <see cref="ToString"/> wrote; null for a line that was cut off.</summary>
    public static LayerBlob? Parse(string line) =>
        line.Split(' ') is [{ Length: 71 } digest, var size, { Length: > 0 } repository] && long.TryParse(size, CultureInfo.InvariantCulture, out var bytes)
            ? new LayerBlob(repository, digest, bytes) : null;

    /// <inheritdoc />
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Digest} {Size} {Repository}");
}
