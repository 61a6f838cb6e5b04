namespace SwarmNet.Cli.Migration;

/// <summary>Decides which changes in a container's own layer are data, which a new container would lack. It does no IO.</summary>
internal static class WrittenFiles
{
    private const int MaxNamed = 3;

    // What the engine provides, and what programs must expect to lose. Many images link /var/run to /run, and /sbin to /usr/sbin.
    private static readonly string[] s_ignored =
    [
        "/.dockerenv", "/dev", "/etc/hostname", "/etc/hosts", "/etc/mtab", "/etc/resolv.conf", "/proc", "/sys", "/sbin/docker-init",
        "/usr/sbin/docker-init", "/usr/bin/docker-init", "/run", "/tmp", "/var/cache", "/var/lock", "/var/run", "/var/tmp",
    ];

    /// <summary>The first few files that were added, changed or deleted.</summary>
    /// <param name="container">The answer of <c>inspect</c>.</param>
    /// <param name="changes">The answer of <c>changes</c>, which also has the folders above each change.</param>
    /// <param name="isFolder">Whether a path is a folder in the container.</param>
    public static List<string> Of(ContainerDetails container, List<FileChange> changes, Func<string, bool> isFolder)
    {
        var paths = changes.ConvertAll(change => change.Path);
        var parents = paths.Select(Path.GetDirectoryName).Append(container.Config.WorkingDir).ToHashSet();
        var ignored = container.Mounts.Select(mount => mount.Destination)
            .Concat(container.HostConfig.Tmpfs.Keys)
            .Concat(s_ignored).Select(path => path.TrimEnd('/') + "/").ToList();
        return
        [
            .. paths.Order(StringComparer.Ordinal).Where(path => !parents.Contains(path)
                && !ignored.Exists(folder => $"{path}/".StartsWith(folder, StringComparison.Ordinal))
                && !path.Contains("/__pycache__/", StringComparison.Ordinal) && !isFolder(path)).Take(MaxNamed + 1),
        ];
    }

    public static string Describe(List<string> files) =>
        string.Join(", ", files.Take(MaxNamed)) + (files.Count > MaxNamed ? " and more" : "");
}
