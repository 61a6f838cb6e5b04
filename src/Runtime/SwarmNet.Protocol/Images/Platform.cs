using System.Globalization;
using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Registry;

/// <summary>A kind of machine, in the words of the OCI image specification. Names and their order of preference are containerd's.</summary>
/// <param name="Os">For example <c>linux</c>.</param>
/// <param name="Architecture">Go's name: <c>amd64</c>, <c>arm64</c>.</param>
/// <param name="Variant">For example <c>v7</c>; null for the architecture's default.</param>
public sealed record Platform(string Os, string Architecture, string? Variant = null)
{
    private static readonly string[] s_systems = ["linux", "windows", "darwin", "macos", "freebsd"];

    private static readonly string[] s_architectures =
        ["386", "amd64", "arm", "arm64", "loong64", "mips", "mipsle", "mips64", "mips64le", "ppc64", "ppc64le", "riscv64", "s390x", "wasm"];

    private static readonly Lazy<Platform> s_host = new(() => Parse(null) with { Variant = Platforms.Variant() });

    /// <summary>This machine, with the highest variant that its processor runs.</summary>
    public static Platform Host => s_host.Value;

    /// <summary>
    /// Reads <c>linux/arm/v7</c>, <c>linux/aarch64</c>, <c>arm64</c> or <c>linux</c>; this machine's for null or nothing.
    /// </summary>
    /// <exception cref="ImageException">It is not of that form.</exception>
    public static Platform Parse(string? text)
    {
        var parts = string.IsNullOrEmpty(text) ? ["linux"] : text.ToLowerInvariant().Split('/');
        if (parts.Length > 3 || !parts.All(IsName))
        {
            var which = IsName(parts[0]) ? "component" : "OS component";
            throw new ImageException(
                ImageError.Invalid, $"\"{text}\" is an invalid {which} of a platform: give it as linux/amd64 or linux/arm/v7");
        }

        return parts switch
        {
            [var os] when s_systems.Contains(os) => new Platform(os, Platforms.GoArchitecture),
            [var architecture] =>
                new Platform("linux", architecture).Canonical() is var one && s_architectures.Contains(one.Architecture) ? one
                : throw new ImageException(ImageError.Invalid, $"\"{text}\": unknown operating system or architecture"),
            _ => new Platform(parts[0], parts[1], parts.ElementAtOrDefault(2)).Canonical(),
        };

        static bool IsName(string part) => part.Length > 0 && part.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-');
    }

    /// <summary>The platform that an image states.</summary>
    public static Platform Of(ImageConfigFile image) => new(
        string.IsNullOrEmpty(image.Os) ? "linux" : image.Os, image.Architecture ?? "",
        string.IsNullOrEmpty(image.Variant) ? null : image.Variant);

    /// <summary>Whether an image for the other platform runs on this one. Many images state no variant, and fit any.</summary>
    public bool Takes(Platform other) =>
        Rank(other) >= 0 || (other.Variant is null && Os == other.Os && Canonical().Architecture == other.Canonical().Architecture);

    /// <inheritdoc />
    public override string ToString() => Variant is null ? $"{Os}/{Architecture}" : $"{Os}/{Architecture}/{Variant}";

    /// <summary>Docker's sentence for an image that this platform does not take; null when it does.</summary>
    public string? Mismatch(string name, ImageConfigFile image) => Takes(Of(image)) ? null
        : $"image with reference {name} was found but its platform ({Of(image)}) does not match the specified platform ({this})";

    /// <summary>Lower is better; negative when an image for the other platform does not run here.</summary>
    internal int Rank(Platform other) =>
        (string.IsNullOrEmpty(other.Os) ? "linux" : other.Os) != Os ? -1 : Compatible().ToList().IndexOf(other.Level());

    private IEnumerable<(string Architecture, string Variant)> Compatible()
    {
        var (architecture, variant) = Level();
        yield return (architecture, variant);
        var level = variant is ['v', var digit] && char.IsAsciiDigit(digit) ? digit - '0' : 0;
        var (family, highest, lowest) = architecture switch
        {
            "amd64" => (architecture, level - 1, 1),
            "arm" => (architecture, level - 1, 5),
            "arm64" => ("arm", level, 5),
            _ => (architecture, 0, 1),
        };
        for (var lower = highest; lower >= lowest; lower--)
        {
            yield return (family, "v" + lower.ToString(CultureInfo.InvariantCulture));
        }

        if (architecture == "amd64")
        {
            yield return ("386", "");
        }
    }

    private (string Architecture, string Variant) Level()
    {
        var (_, architecture, variant) = Canonical();
        return (architecture, variant ?? architecture switch { "amd64" => "v1", "arm64" => "v8", "arm" => "v7", _ => "" });
    }

    private Platform Canonical() => Architecture switch
    {
        "i386" => new Platform(Os, "386"),
        "armhf" => new Platform(Os, "arm", "v7"),
        "armel" => new Platform(Os, "arm", "v6"),
        _ => new Platform(
            Os,
            Architecture switch { "x86_64" or "x86-64" => "amd64", "aarch64" => "arm64", _ => Architecture },
            Variant switch { "" => null, [>= '5' and <= '8'] => "v" + Variant, _ => Variant }),
    };
}
