namespace SwarmNet.Features.Volumes;

/// <summary>The names of the volumes that hold no data, and only keep services together.</summary>
internal static class AnchorNames
{
    /// <summary>The empty volume that keeps the users of a volume in memory on one node.</summary>
    public static string OfMemoryVolume(string stack, string volume) => $"{stack}_tmpfs-anchor.{volume}";

    /// <summary>The empty volume that keeps a proxy and the containers that it finds by Docker's socket on one node.</summary>
    public static string OfProxy(string stack) => $"{stack}_proxy-anchor";

    /// <summary>The empty volume that keeps a service, given by its full name, and those that use its network on one node.</summary>
    public static string OfNetwork(string owner) => owner + ".network-anchor";

    public static bool IsOfNetwork(string volume) => volume.EndsWith(OfNetwork(""), StringComparison.Ordinal);

    public static bool Matches(string volume) => IsOfNetwork(volume) || volume.EndsWith(OfProxy(""), StringComparison.Ordinal)
        || volume.Contains(OfMemoryVolume("", ""), StringComparison.Ordinal);
}
