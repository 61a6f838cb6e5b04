namespace SwarmNet.Features;

/// <summary>The bound of the lists in the requests of plans, deployments, projects and backups.</summary>
internal static class RequestLimits
{
    /// <summary>Most objects in one request.</summary>
    public const int MaxObjects = 2000;

    public static List<T> Limited<T>(List<T> items) => items.Count <= MaxObjects
        ? items
        : throw new ApiException(400, $"a list has at most {MaxObjects} entries");
}
