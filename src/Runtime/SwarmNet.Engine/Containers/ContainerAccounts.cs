using System.Text.Json.Nodes;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// Looks up a container's user in its own <c>/etc/passwd</c> and <c>/etc/group</c>, which may have changed since it was created. As in
/// Docker, files that are mounted over them do not count.
/// </summary>
internal static class ContainerAccounts
{
    // Each health check reads them.
    private const ulong MaxFileBytes = 1 << 20;

    private static readonly string[] s_files = ["/etc/passwd", "/etc/group"];

    /// <summary>The user by the container's files, or else by the image's.</summary>
    /// <exception cref="ContainerException">Neither has the user or one of the groups.</exception>
    public static ContainerUser UserOf(Container container, LayerView image, IReadOnlyList<string>? groups = null)
    {
        groups ??= container.File.Config.Spec.Groups;
        return ChangedUserOf(container, image, groups) ?? ContainerUser.Resolve(image, container.File.User, groups);
    }

    /// <summary>Returns null if the container has changed neither file, or if they are unreadable or lack a name.</summary>
    public static ContainerUser? ChangedUserOf(Container container, LayerView image, IReadOnlyList<string> groups)
    {
        try
        {
            // A running container can replace any folder by a link, which must not lead to the host's files.
            using var upper = new ScopedTree(FileDescriptor.Open(Path.Combine(container.Folder, "upper"), O_PATH | O_DIRECTORY));
            var changed = s_files.ToDictionary(path => path, path => ContainerUser.ReadText(upper, image.Resolve(path), MaxFileBytes));
            return changed.Values.All(text => text is null) ? null
                : ContainerUser.Resolve(path => changed[path] ?? image.ReadText(path), container.File.User, groups);
        }
        catch (Exception e) when (e is ContainerException or IOException)
        {
            return null;
        }
    }

    /// <summary>Whether a process of the container's bundle has this user's IDs and home.</summary>
    public static bool RunsAs(JsonNode process, ContainerFile file, ContainerUser user)
    {
        var written = process["user"];
        var environment = (process["env"] as JsonArray ?? []).Select(entry => (string)entry!);
        var groups = (written?["additionalGids"] as JsonArray ?? []).Select(group => (uint)group!);

        // CDI devices add their groups at the end.
        var own = file.Config.Host.Devices.Any(device => HostDevice.IsCdiName(device.PathOnHost)) ? groups.Take(user.Groups.Count) : groups;
        return (uint?)written?["uid"] == user.Uid && (uint?)written?["gid"] == user.Gid && own.SequenceEqual(user.Groups)
            && HomeOf(environment) == HomeOf(ContainerEnvironment.Of(file, user.Home));

        static string? HomeOf(IEnumerable<string> variables) => variables.LastOrDefault(one => ContainerEnvironment.Name(one) == "HOME");
    }
}
