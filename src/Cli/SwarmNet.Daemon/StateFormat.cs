using System.Text.Json;
using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using SwarmNet.Linux;

namespace SwarmNet.Daemon;

/// <summary>
/// The format version of a state folder: <c>format.json</c>. Formats 1 and 2 have no such file. Every later format keeps the file and both
/// of its fields, so that every release can tell that a folder is too new for it.
/// </summary>
/// <param name="Format">The version.</param>
/// <param name="Release">The release that raised the folder to this version.</param>
internal sealed record StateFormat(int Format, string Release)
{
    /// <summary>What this release writes. Raise it when an earlier release would misread or lose something that is stored.</summary>
    public const int Current = 3;

    private static string ThisRelease => ProductVersion.Current.Version;

    public static string PathIn(string folder) => Path.Combine(folder, "format.json");

    /// <summary>Changes nothing. Throws <see cref="InvalidDataException"/> for a folder that this release must not open.</summary>
    /// <returns>Whether the folder is marked as being of the current format.</returns>
    public static bool Check(string folder)
    {
        var path = PathIn(folder);
        if (!StoredPath.IsFile(path))
        {
            return false;
        }

        var found = Parse(File.ReadAllBytes(path)) ?? throw new InvalidDataException(
            $"{path} is damaged, so the format of the state folder is unknown. Nothing was changed. "
            + $"Delete the file if no release later than this one ({ThisRelease}, format {Current}) has used the folder.");
        var needed = found.Release is { Length: > 0 } release ? $"release {release}" : "the release that wrote it";
        return found.Format <= Current ? found.Format == Current : throw new InvalidDataException(
            $"the state folder {folder} has format {found.Format}, and this release ({ThisRelease}) reads formats up to {Current}. "
            + $"Nothing was changed. Install {needed} or a later one, "
            + "or start with an empty --data-root and join the swarm again.");
    }

    /// <summary>Marks the folder as being of the current format, before anything in that format is written.</summary>
    public static void Mark(string folder) => DurableFile.Replace(
        PathIn(folder), JsonSerializer.SerializeToUtf8Bytes(new(Current, ThisRelease), StateFormatJson.Default.StateFormat),
        DurableFile.Public);

    private static StateFormat? Parse(byte[] json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, StateFormatJson.Default.StateFormat) is { Format: > 0 } found ? found : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

[JsonSerializable(typeof(StateFormat))]
internal sealed partial class StateFormatJson : JsonSerializerContext;
