using System.Globalization;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Protocol;

/// <summary>
/// An image without a registry, pinned by its content. A specification names it <c>NAME:TAG@ID</c>, and its container label
/// <c>swarmnet.local-image</c> tells that ID from a registry's digest.
/// </summary>
/// <param name="Id">The digest of the image's configuration, which covers its layers.</param>
/// <param name="SizeBytes">The size of its files. It bounds what a node accepts from another one.</param>
public sealed record LocalImage(string Id, long SizeBytes)
{
    /// <summary>Reads the label's value, <c>ID,BYTES</c>; null if it is absent or malformed.</summary>
    public static LocalImage? Parse(string? text) =>
        text?.Split(',') is [{ Length: 71 } id, var size] && id.StartsWith("sha256:", StringComparison.Ordinal)
        && id[7..].All(char.IsAsciiHexDigitLower) && long.TryParse(size, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes)
            ? new(id, bytes)
            : null;

    /// <summary>The pin of a container; null if it has none, or if a client has changed the image and left the label.</summary>
    public static LocalImage? Of(string? image, IDictionary<string, string>? labels) =>
        Parse(KnownLabels.LocalImage.TextIn(labels)) is { } pin && ImageParts.Split(image ?? "").Digest == pin.Id ? pin : null;

    /// <inheritdoc cref="Of(string?, IDictionary{string, string}?)"/>
    public static LocalImage? Of(ContainerSpec? container) => Of(container?.Image, container?.Labels);

    /// <summary>The label's value.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Id},{SizeBytes}");
}
