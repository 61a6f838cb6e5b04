namespace SwarmNet.Protocol;

/// <summary>
/// Options of the volume driver <c>local</c> (<c>type</c>, <c>device</c>, <c>o</c>, <c>size</c>): a folder of the node as the volume, a file system that is mounted, or a bound. Managers and
/// nodes read them by the same code.
/// </summary>
/// <param name="Type">File system; <c>none</c> for a folder of the node, empty for one of the volume's own.</param>
/// <param name="Device">The folder or device, as the file system names it.</param>
/// <param name="Server">Name or address of the server; empty where there is none.</param>
/// <param name="MountOptions">The mount's other options, separated by commas; a CIFS password may be among them.</param>
public sealed record LocalVolumeOptions(string Type, string Device, string Server = "", string MountOptions = "")
{
    private const string Address = "addr=";

    /// <summary>The volume is a folder of the node, and nothing is mounted.</summary>
    public bool IsFolder => Type == "none";

    /// <summary>It is a file system that is mounted while containers use it.</summary>
    public bool IsMounted => Type is not ("" or "none");

    /// <summary>It is in memory, and empty again when its last container has ended.</summary>
    public bool IsInMemory => Type == "tmpfs";

    /// <summary>The most that a folder of the volume's own may hold; 0 for no bound.</summary>
    public long SizeBytes { get; init; }

    /// <summary>What the options ask for; null without any, for a volume of the node's own.</summary>
    /// <exception cref="FormatException">They ask for something else.</exception>
    public static LocalVolumeOptions? Parse(IReadOnlyDictionary<string, string> options)
    {
        if (options.Count == 0)
        {
            return null;
        }

        if (options.FirstOrDefault(option => option.Key is not ("type" or "device" or "o" or "size") || option.Value.Any(char.IsControl)) is { Key: { } wrong })
        {
            throw new FormatException(
                $"the volume driver local has the options type, device, o and size, each a line: {wrong} is none "
                + $"(invalid option: \"{wrong}\")");
        }

        if (options.TryGetValue("size", out var size))
        {
            return options.Count == 1 ? new LocalVolumeOptions("", "") { SizeBytes = SizeOf(size) }
                : throw new FormatException("size bounds a volume's own folder, and goes with no type, device or o: a tmpfs takes o=size=SIZE");
        }

        var (type, device, given) = (options.GetValueOrDefault("type", ""), options.GetValueOrDefault("device", ""), options.GetValueOrDefault("o", ""));
        return type switch
        {
            "" or "none" when given is "bind" or "rbind" && device.Length > 0 => new LocalVolumeOptions("none", device),
            "nfs" or "nfs4" or "cifs" when device.Length > 0 => Remote(type, device, given.Split(',', StringSplitOptions.RemoveEmptyEntries)),
            "tmpfs" when device.Length > 0 => new LocalVolumeOptions(type, device, MountOptions: given),
            not ("" or "none") when device.StartsWith('/') => given is "bind" or "rbind" ? new LocalVolumeOptions("none", device) : new LocalVolumeOptions(type, device, MountOptions: given),
            _ => throw new FormatException(
                "the volume driver local takes a folder of the node (type=none, o=bind, device=FOLDER) or a server's (type=nfs or cifs, o=addr=SERVER,..., device=FOLDER), " +
                "a block device (type=ext4, device=/dev/NAME) or memory (type=tmpfs, device=tmpfs)" +
                (device.Length == 0 || type.Length == 0 ? $" (missing required option: \"{(device.Length == 0 ? "device" : "type")}\")"
                    : "")),
        };
    }

    /// <summary>What is said of a volume counts towards its size, and must fit.</summary>
    private static long SizeOf(string text) => LogDriverOptions.Bytes(text) is >= 64 << 10 and var bytes ? bytes : throw new FormatException($"a volume's size is at least 64k, not {text}");

    private static LocalVolumeOptions Remote(string type, string device, string[] options)
    {
        // As in server:/folder and //server/folder; an IPv6 address has colons of its own.
        var server = options.LastOrDefault(option => option.StartsWith(Address, StringComparison.Ordinal))?[Address.Length..]
            ?? (type == "cifs" ? device.TrimStart('/').Split('/')[0] : device[..Math.Max(device.IndexOf(":/", StringComparison.Ordinal), 0)].Trim('[', ']'));
        return server.Length > 0
            ? new LocalVolumeOptions(type, device, server, string.Join(',', options.Where(option => !option.StartsWith(Address, StringComparison.Ordinal))))
            : throw new FormatException($"a volume of the type {type} needs its server: o=addr=SERVER");
    }
}
