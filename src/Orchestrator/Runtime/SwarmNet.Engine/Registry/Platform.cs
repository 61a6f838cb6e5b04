using System.Text.Json;
using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Registry;

/// <summary>A kind of machine, in the words of the OCI image specification.</summary>
/// <param name="Os">For example <c>linux</c>.</param>
/// <param name="Architecture">Go's name: <c>amd64</c>, <c>arm64</c>.</param>
/// <param name="Variant">For example <c>v7</c>; null for any.</param>
public sealed record Platform(string Os, string Architecture, string? Variant = null)
{
    /// <summary>Reads <c>linux/arm/v7</c>; this machine's for null or nothing.</summary>
    /// <exception cref="ImageException">It is not of that form.</exception>
    public static Platform Parse(string? text) => (text ?? "").Split('/') switch
    {
        [""] => new Platform("linux", Platforms.GoArchitecture),
        [var os, var architecture] when os.Length > 0 && architecture.Length > 0 => new Platform(os, architecture),
        [var os, var architecture, var variant] when os.Length > 0 && architecture.Length > 0 && variant.Length > 0 => new Platform(os, architecture, variant),
        _ => throw new ImageException(ImageError.Invalid, $"\"{text}\" is an invalid component of a platform: give it as linux/amd64 or linux/arm/v7"),
    };

    /// <summary>Whether an image for the other platform is one for this.</summary>
    public bool Takes(Platform other) => Os == other.Os && Architecture == other.Architecture && (Variant is null || other.Variant is null || Variant == other.Variant);

    /// <inheritdoc />
    public override string ToString() => Variant is null ? $"{Os}/{Architecture}" : $"{Os}/{Architecture}/{Variant}";

    internal static Platform Of(byte[] configJson)
    {
        var config = JsonSerializer.Deserialize(configJson, ImageJson.Default.ImageConfigFile);
        return new Platform(config?.Os ?? "linux", config?.Architecture ?? "");
    }
}
