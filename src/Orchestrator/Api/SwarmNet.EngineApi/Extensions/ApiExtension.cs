using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Extensions;

/// <summary>The routes of something that Docker's swarm does not have: one folder below this one, which enters itself as its part in the manager does.</summary>
internal abstract partial class ApiExtension
{
    public static IReadOnlyList<ApiExtension> All { get; } = Collect();

    /// <summary>Its lines of the <see cref="RouteTable"/>.</summary>
    public abstract IEnumerable<(RouteRights Rights, string Route)> Rights { get; }

    public abstract IEnumerable<ApiRoute> Routes(EngineApiOptions options, Func<ClusterAccess> cluster);

    /// <summary>Adds to the attributes of the event of a service's update.</summary>
    public virtual void Compare(Dictionary<string, string> attributes, Service before, Service after)
    {
    }

    private static List<ApiExtension> Collect()
    {
        List<ApiExtension> all = [];
        AddSchedules(all);
        AddRebalancing(all);
        AddInvitations(all);
        return all;
    }

    static partial void AddSchedules(List<ApiExtension> all);

    static partial void AddRebalancing(List<ApiExtension> all);

    static partial void AddInvitations(List<ApiExtension> all);
}
