using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands;

/// <summary>Writes a service's <c>--privileged</c> and <c>--device</c> flags into its container labels (<see cref="HostAccess"/>).</summary>
internal static class HostAccessLabels
{
    /// <summary>The labels with the flags in them; null when none are left.</summary>
    /// <param name="current">The container labels so far.</param>
    /// <param name="flags">The command's flags.</param>
    /// <param name="added">Devices; each replaces the one that the service has at its path in the container.</param>
    /// <param name="removed">Devices as they were given, or by one of their paths.</param>
    public static IDictionary<string, string>? Apply(IDictionary<string, string>? current, FlagSet flags, IReadOnlyList<string> added, IReadOnlyList<string> removed)
    {
        var labels = current ?? new Dictionary<string, string>();
        if (flags.Changed("privileged"))
        {
            Set(HostAccess.PrivilegedLabel, flags.IsSet("privileged") ? "true" : "");
        }

        if (added.Count + removed.Count > 0)
        {
            var devices = HostAccess.DeviceEntries(labels).Where(IsKept).Concat(added).Order(StringComparer.Ordinal);
            Set(HostAccess.DevicesLabel, string.Join(',', devices));
        }

        return labels.OrNull();

        bool IsKept(string entry)
        {
            var (source, target, _) = Parse(entry);
            return !removed.Any(meant => meant == entry || meant == source || meant == target) && added.All(other => Parse(other).PathInContainer != target);
        }

        void Set(string label, string value)
        {
            labels.Remove(label);
            if (value.Length > 0)
            {
                labels[label] = value;
            }
        }
    }

    // The label may have been written by hand.
    private static HostDevice Parse(string entry)
    {
        try
        {
            return HostAccess.ParseDevice(entry);
        }
        catch (FormatException e)
        {
            throw new CliException(e.Message);
        }
    }
}
