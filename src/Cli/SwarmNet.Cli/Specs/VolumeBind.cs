using SwarmNet.Grammar;

namespace SwarmNet.Cli.Specs;

/// <summary>The value of <c>--volume</c>: <c>[source:]target[:options]</c>.</summary>
internal static class VolumeBind
{
    /// <summary>What the engine mounts: the text, with a relative folder of this machine made absolute. Null for a volume without a name.</summary>
    public static string? Parse(string text) => VolumeSpec.Parse(text).Source switch
    {
        null => null,
        ['.', ..] source => Path.GetFullPath(source) + text[source.Length..],
        _ => text,
    };
}
