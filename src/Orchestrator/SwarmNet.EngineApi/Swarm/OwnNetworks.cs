using SwarmNet.Engine.Networks;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>This host's networks beside the swarm's.</summary>
internal static class OwnNetworks
{
    /// <summary>As <see cref="ILocalNetworks.Find"/>, but a name of the swarm's, such as <c>db</c>, is not taken for the beginning of an id.</summary>
    public static LocalNetwork? Find(ILocalNetworks? local, ClusterAccess? manager, string key) =>
        local?.Find(key) is { } found && (!IsByPrefix(found, key) || manager?.View.Networks.FindByName(key) is null) ? found : null;

    /// <summary>Whether one has this name, or this whole id.</summary>
    public static bool IsTaken(ILocalNetworks? local, string name) => local?.Find(name) is { } found && !IsByPrefix(found, name);

    private static bool IsByPrefix(LocalNetwork found, string key) => found.Name != key && found.Id != key && found.Id.StartsWith(key, StringComparison.Ordinal);
}
