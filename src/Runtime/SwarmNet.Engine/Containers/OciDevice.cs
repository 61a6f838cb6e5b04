using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>A device in a container (OCI runtime-spec <c>config-linux.md</c>, devices).</summary>
/// <param name="Path">Where it is in the container.</param>
/// <param name="Type"><c>c</c> or <c>b</c>.</param>
/// <param name="Major">First part of its number.</param>
/// <param name="Minor">Second part.</param>
/// <param name="Mode">Permissions of its file.</param>
/// <param name="Access">Of <c>r</c>, <c>w</c> and <c>m</c>.</param>
internal sealed partial record OciDevice(string Path, string Type, long Major, long Minor, int Mode, string Access)
{
    /// <summary>As on the host, so that a user who is given its group (<c>dialout</c>, <c>video</c>) can open it.</summary>
    public (uint User, uint Group) Owner { get; init; }

    /// <summary>What the host has at a path: a device, or all devices in a folder.</summary>
    /// <exception cref="ContainerException">Neither; Docker's text.</exception>
    public static IEnumerable<OciDevice> Find(HostDevice wanted)
    {
        if (Directory.Exists(wanted.PathOnHost))
        {
            var all = Directory.EnumerateFiles(wanted.PathOnHost, "*", SearchOption.AllDirectories)
                .Select(file => Of(file, wanted.PathInContainer + file[wanted.PathOnHost.Length..], wanted.CgroupPermissions)).OfType<OciDevice>().ToList();
            return all.Count > 0 ? all : throw new ContainerException(
                $"error gathering device information while adding custom device \"{wanted.PathOnHost}\": not a device node");
        }

        // The names that stay the same over reboots are links: /dev/serial/by-id, /dev/disk/by-uuid.
        var source = ScopedPath.Resolve("/", wanted.PathOnHost, followLast: true);
        return Of(source, wanted.PathInContainer, wanted.CgroupPermissions) is { } one ? [one] : throw new ContainerException(
            File.Exists(source)
                ? $"error gathering device information while adding custom device \"{wanted.PathOnHost}\": not a device node"
                : $"error gathering device information while adding custom device \"{wanted.PathOnHost}\": no such file or directory");
    }

    /// <summary>All devices of the host but terminals, for a container with every right.</summary>
    public static IEnumerable<OciDevice> All() => Directory
        .EnumerateFiles("/dev", "*", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint, IgnoreInaccessible = true })
        .Where(file => !file.StartsWith("/dev/pts/", StringComparison.Ordinal) && !file.StartsWith("/dev/shm/", StringComparison.Ordinal)
            && !file.StartsWith("/dev/mqueue/", StringComparison.Ordinal) && file is not ("/dev/console" or "/dev/ptmx"))
        .Select(file => Of(file, file, "rwm")).OfType<OciDevice>();

    /// <summary>Reads a rule such as <c>c 189:* rmw</c>; null for all numbers.</summary>
    /// <exception cref="ContainerException">It is none; Docker's text.</exception>
    public static (string Type, long? Major, long? Minor, string Access) ParseRule(string text)
    {
        return Rule().Match(text) is { Success: true, Groups: var parts } ? (parts[1].Value, Number(parts[2]), Number(parts[3]), parts[4].Value)
            : throw new ContainerException($"invalid device cgroup rule format: '{text}'");

        static long? Number(Group part) => part.Value == "*" ? null : long.Parse(part.Value, CultureInfo.InvariantCulture);
    }

    public JsonObject ToNode() => new()
    {
        ["path"] = Path,
        ["type"] = Type,
        ["major"] = Major,
        ["minor"] = Minor,
        ["fileMode"] = Mode,
        ["uid"] = Owner.User,
        ["gid"] = Owner.Group,
    };

    private static OciDevice? Of(string file, string path, string access) => FileNodes.TryGetStatus(file) is { } status && (S_ISCHR(status.stx_mode) || S_ISBLK(status.stx_mode))
        ? new OciDevice(path, S_ISCHR(status.stx_mode) ? "c" : "b", status.stx_rdev_major, status.stx_rdev_minor, status.stx_mode & 0x1FF, access) { Owner = (status.stx_uid, status.stx_gid) }
        : null;

    [GeneratedRegex(@"^([acb]) ([0-9]{1,9}|\*):([0-9]{1,9}|\*) ([rwm]{1,3})\z")]
    private static partial Regex Rule();
}
