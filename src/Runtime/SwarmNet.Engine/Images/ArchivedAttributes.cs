using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>Which extended attributes travel in archives and into volumes.</summary>
internal static class ArchivedAttributes
{
    /// <summary>With overlayfs's attributes a layer could forge redirects, and security labels are the host's to assign.</summary>
    public static bool IsKept(string name) =>
        name is "security.capability" or "system.posix_acl_access" or "system.posix_acl_default"
        || name.StartsWith("user.", StringComparison.Ordinal)
        || (name.StartsWith("trusted.", StringComparison.Ordinal) && !name.StartsWith("trusted.overlay.", StringComparison.Ordinal));

    /// <summary>The kept attributes of a file.</summary>
    public static List<KeyValuePair<string, byte[]>> Read(string path) =>
        [.. FileNodes.ListAttributes(path).Where(IsKept)
            .Select(name => KeyValuePair.Create(name, FileNodes.TryGetAttribute(path, name) ?? []))];

    /// <summary>Sets the kept attributes, except those that the file system or the type of file cannot have.</summary>
    public static void Apply(IEnumerable<KeyValuePair<string, byte[]>> attributes, Action<string, byte[]> set)
    {
        foreach (var (name, value) in attributes.Where(attribute => IsKept(attribute.Key)))
        {
            try
            {
                set(name, value);
            }
            catch (LinuxException e) when (e.Errno is Errno.EPERM or Errno.EOPNOTSUPP)
            {
                // For example user.* on a symbolic link, which macOS's tar records.
            }
        }
    }
}
