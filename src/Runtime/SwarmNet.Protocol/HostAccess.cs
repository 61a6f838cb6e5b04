using SwarmNet.Grammar.Labels;

namespace SwarmNet.Protocol;

/// <summary>
/// Privileged mode and devices for a service's containers. Docker's API has no fields for them, so they are container labels of the service: every client keeps
/// those, and a change of them replaces the tasks.
/// </summary>
/// <param name="IsPrivileged">As <c>docker run --privileged</c>.</param>
/// <param name="Devices">As <c>docker run --device</c>; at most <see cref="MaxDevices"/>.</param>
public sealed record HostAccess(bool IsPrivileged, IReadOnlyList<HostDevice> Devices)
{
    /// <summary>Container label: <c>true</c> or <c>false</c>.</summary>
    public const string PrivilegedLabel = "swarmnet.privileged";

    /// <summary>Container label: values of <c>--device</c>, with commas between them.</summary>
    public const string DevicesLabel = "swarmnet.devices";

    /// <summary>Label of the swarm: <c>true</c> lets services have the other two.</summary>
    public const string PolicyLabel = "swarmnet.allow-privileged";

    /// <summary>Most devices of one service; a folder of devices counts as one.</summary>
    public const int MaxDevices = 64;

    /// <summary>Whether the labels ask for either; also true for values that <see cref="Of"/> refuses.</summary>
    public static bool IsAskedBy(TaskSpec? task) => task?.Container?.Labels is { } labels
        && ((labels.TryGetValue(PrivilegedLabel, out var value) && value != "false") || DeviceEntries(labels).Length > 0);

    /// <summary>Reads the labels of a service's specification. Never pass those of a container: they include its image's.</summary>
    /// <exception cref="FormatException">A value is wrong; the message says what would be right.</exception>
    public static HostAccess Of(ContainerSpec spec)
    {
        var entries = DeviceEntries(spec.Labels);
        if (entries.Length > MaxDevices)
        {
            throw new FormatException($"{entries.Length} devices are asked for, and at most {MaxDevices} can be: name their folder instead");
        }

        var access = new HostAccess(IsTrue(spec.Labels, PrivilegedLabel), [.. entries.Select(ParseDevice)]);
        if (access.Devices.CountBy(device => device.PathInContainer).FirstOrDefault(path => path.Value > 1).Key is { } twice)
        {
            throw new FormatException($"two devices would be {twice} in the container: give each a path of its own");
        }

        return access.IsPrivileged && access.Devices.FirstOrDefault(device => device.CgroupPermissions.Length < 3) is { } limited
            ? throw new FormatException($"a privileged container has all permissions on {limited.PathOnHost}: leave out either :{limited.CgroupPermissions} or --privileged")
            : access;
    }

    /// <summary>Reads a label that is a switch; false when it is absent.</summary>
    /// <exception cref="FormatException">It is neither <c>true</c> nor <c>false</c>.</exception>
    public static bool IsTrue(IDictionary<string, string> labels, string label) => new BooleanLabel(label).Read(labels);

    /// <summary>The entries of <see cref="DevicesLabel"/>, unchecked; none when it is absent.</summary>
    public static string[] DeviceEntries(IDictionary<string, string> labels) =>
        labels.TryGetValue(DevicesLabel, out var value) ? value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) : [];

    /// <summary>Reads one of them.</summary>
    /// <exception cref="FormatException">It is not <c>/dev/host[:/dev/container][:rwm]</c>.</exception>
    public static HostDevice ParseDevice(string text)
    {
        try
        {
            return HostDevice.IsCdiName(text) || (text.StartsWith('/') && !text.AsSpan().ContainsAny(',', '\0'))
                ? HostDevice.Parse(text) : throw new FormatException("not an absolute path without commas");
        }
        catch (FormatException e)
        {
            throw new FormatException($"invalid device \"{text}\" ({e.Message}): write /dev/host[:/dev/container][:rwm]", e);
        }
    }
}
