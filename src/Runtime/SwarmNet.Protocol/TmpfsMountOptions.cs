using System.Text.Json;
using System.Text.Json.Nodes;

namespace SwarmNet.Protocol;

/// <summary>
/// Further options of a tmpfs mount (<c>TmpfsOptions.options</c>). The wire has one string for them: a JSON list of lists, <c>[["exec"],["uid","5"]]</c>,
/// a flag in a list of one and a name with its value in a list of two. Managers and nodes read it by the same code.
/// </summary>
public static class TmpfsMountOptions
{
    private static readonly string[] Flags =
        ["exec", "noexec", "suid", "nosuid", "dev", "nodev", "ro", "rw", "sync", "async", "dirsync", "atime", "noatime", "diratime", "nodiratime", "relatime", "strictatime"];

    private static readonly string[] Names = ["size", "mode", "uid", "gid", "nr_inodes", "nr_blocks", "mpol"];

    /// <summary>The wire's string; empty for none.</summary>
    public static string Write(IReadOnlyCollection<IReadOnlyList<string>> options) => options.Count == 0 ? ""
        : new JsonArray([.. options.Select(option => (JsonNode)new JsonArray([.. option.Select(part => (JsonNode)JsonValue.Create(part)!)]))]).ToJsonString();

    /// <summary>The lists in the wire's string, unchecked; none when it is not of that form, as in Docker.</summary>
    public static IReadOnlyList<IReadOnlyList<string>> Read(string wire)
    {
        try
        {
            return wire.Length == 0 ? [] : [.. (JsonNode.Parse(wire) as JsonArray ?? []).Select(option => option!.AsArray().Select(part => part!.GetValue<string>()).ToList())];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or NullReferenceException)
        {
            return [];
        }
    }

    /// <summary>The options as mount(8) takes them: <c>exec</c>, <c>uid=5</c>.</summary>
    /// <exception cref="FormatException">One that tmpfs has not; the message says which there are.</exception>
    public static IReadOnlyList<string> Parse(string wire) => [.. Read(wire).Select(option => option switch
    {
        [var flag] when Flags.Contains(flag) => flag,
        [var name, var value] when Names.Contains(name) && value.Length > 0 && !value.Contains(',', StringComparison.Ordinal) => $"{name}={value}",
        _ => throw new FormatException(
            $"\"{string.Join('=', option)}\" is no option of a tmpfs mount: the flags {string.Join(", ", Flags)} and values for {string.Join(", ", Names)} are"),
    })];
}
