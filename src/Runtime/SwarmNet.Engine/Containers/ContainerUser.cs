using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>A container's user by number or by name, as the image's /etc/passwd and /etc/group say.</summary>
/// <param name="Uid">User.</param>
/// <param name="Gid">Primary group.</param>
/// <param name="Groups">Supplementary groups, the primary one among them.</param>
/// <param name="Home">Home folder, for HOME.</param>
internal sealed record ContainerUser(uint Uid, uint Gid, IReadOnlyList<uint> Groups, string Home)
{
    /// <summary>Resolves <c>user[:group]</c> and further groups.</summary>
    /// <exception cref="ContainerException">A name that the image does not know; Docker's texts.</exception>
    public static ContainerUser Resolve(LayerView image, string user, IEnumerable<string> groups) => Resolve(image.ReadText, user, groups);

    /// <summary>Resolves them in a running container, which may have added users since it was made.</summary>
    public static ContainerUser Resolve(ScopedTree root, string user, IEnumerable<string> groups) =>
        Resolve(path => ReadText(root, path, maxBytes: 16 << 20), user, groups);

    /// <summary>Returns null unless there is a regular file of at most <paramref name="maxBytes"/> that is not empty.</summary>
    public static string? ReadText(ScopedTree root, string path, ulong maxBytes)
    {
        // Not a pipe or a file of /proc, whose reading might never end.
        using var file = root.Find(path);
        if (file is null || !S_ISREG(file.Status.stx_mode) || (ulong)file.Status.stx_size is not (> 0 and var size) || size > maxBytes)
        {
            return null;
        }

        // The container may extend the file meanwhile.
        using var stream = File.OpenRead(file.Path);
        var bytes = new byte[size];
        return Encoding.UTF8.GetString(bytes, 0, stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false));
    }

    public JsonObject ToJson() => new()
    {
        ["uid"] = Uid,
        ["gid"] = Gid,
        ["additionalGids"] = new JsonArray([.. Groups.Select(g => (JsonNode)JsonValue.Create(g))]),
    };

    public static ContainerUser Resolve(Func<string, string?> read, string user, IEnumerable<string> groups)
    {
        var passwd = Lines(read("/etc/passwd"), 7);
        var group = Lines(read("/etc/group"), 4);
        var parts = user.TrimEnd(':').Split(':', 2);
        var userName = parts[0].Length == 0 ? "0" : parts[0];

        // A number is never a name, or an image could make "--user 1000" root with an account of that name.
        var isNumber = uint.TryParse(userName, out var number);
        var entry = passwd.Find(p => isNumber ? uint.TryParse(p[2], out var id) && id == number : p[0] == userName);
        var uid = entry is not null && uint.TryParse(entry[2], out var known) ? known
            : isNumber ? number
            : throw new ContainerException($"unable to find user {userName}: no matching entries in passwd file");
        var gid = parts.Length == 2 ? Group(group, parts[1]) : entry is not null && uint.TryParse(entry[3], out var primary) ? primary : 0;

        // Without an explicit group, membership in the image's groups counts.
        var member = parts.Length == 2 || entry is null ? []
            : group.Where(g => g[3].Split(',').Contains(entry[0])).Select(g => uint.TryParse(g[2], out var id) ? id : gid);
        var all = member.Concat(groups.Select(g => Group(group, g))).Prepend(gid).Distinct();
        return new ContainerUser(uid, gid, [.. all], entry?[5] is { Length: > 0 } home ? home : "/");
    }

    private static uint Group(List<string[]> group, string name) =>
        uint.TryParse(name, out var number) ? number
        : group.FirstOrDefault(g => g[0] == name) is { } entry && uint.TryParse(entry[2], out var id) ? id
        : throw new ContainerException($"unable to find group {name}: no matching entries in group file");

    private static List<string[]> Lines(string? text, int fields) =>
        [.. (text ?? "").TrimStart('\uFEFF').Split('\n').Select(l => l.TrimEnd('\r').Split(':')).Where(f => f.Length >= fields)];
}
