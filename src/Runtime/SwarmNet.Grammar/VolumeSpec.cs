using System.Diagnostics.CodeAnalysis;

namespace SwarmNet.Grammar;

/// <summary>The short form of a bind mount or volume, <c>[SOURCE:]TARGET[:OPTION,...]</c>.</summary>
/// <param name="Source">A path or the name of a volume; null for an anonymous volume.</param>
/// <param name="Target">The path in the container.</param>
/// <param name="Options">In their order and unchecked; see <see cref="KindOf"/>.</param>
public sealed record VolumeSpec(string? Source, string Target, IReadOnlyList<string> Options)
{
    /// <summary>Reads a text.</summary>
    /// <exception cref="FormatException">It is malformed. The message is that of Docker's CLI.</exception>
    public static VolumeSpec Parse(string text) => TryParse(text, out var spec) ? spec : throw new FormatException(
        text.Length == 0 ? "invalid empty volume spec"
        : $"invalid spec: {text}: {(text.Split(':').Take(3).Contains("") ? "empty section between colons" : "too many colons")}");

    /// <summary>Reads a text; false if a section is empty or there are more than three.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out VolumeSpec? spec)
    {
        spec = LocalPath.SplitMount(text) switch
        {
            [not "" and var target] => new(null, target, []),
            [not "" and var source, not "" and var target] => new(source, target, []),
            [not "" and var source, not "" and var target, not "" and var options] => new(source, target, options.Split(',')),
            _ => null,
        };
        return spec is not null;
    }

    /// <summary>What an option sets.</summary>
    public static VolumeOption KindOf(string option) => option switch
    {
        "ro" => VolumeOption.ReadOnly,
        "rw" => VolumeOption.ReadWrite,
        "nocopy" => VolumeOption.NoCopy,
        "cached" or "delegated" or "consistent" => VolumeOption.Consistency,
        "z" or "Z" => VolumeOption.Relabel,
        "private" or "rprivate" or "shared" or "rshared" or "slave" or "rslave" => VolumeOption.Propagation,
        _ => VolumeOption.Unknown,
    };
}
