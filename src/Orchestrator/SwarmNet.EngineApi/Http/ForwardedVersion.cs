using Microsoft.AspNetCore.Http;
using SwarmNet.Manager;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Http;

/// <summary>
/// A client agrees on an API version with the manager that it talks to, and a leader of an earlier release may refuse that version. The
/// changes that a leader makes mean the same in all versions since 1.47, which every release answers.
/// </summary>
internal static class ForwardedVersion
{
    private static readonly ApiVersion s_common = new(1, 47);

    /// <summary>Calls <paramref name="forward"/> while the request's path has a version that the leader answers.</summary>
    public static async Task<bool> LowerAsync(HttpContext http, SwarmManager manager, Func<Task<bool>> forward)
    {
        var path = http.Request.Path;
        if (!manager.IsLeader)
        {
            http.Request.Path = new PathString(PathFor(path.Value ?? "", manager.Store.View.Managers));
        }

        try
        {
            return await forward();
        }
        finally
        {
            http.Request.Path = path;
        }
    }

    /// <summary>Every manager counts, because the leader may change while a request waits for one.</summary>
    public static string PathFor(string path, IEnumerable<Node> nodes) =>
        path.Split('/', 3) is ["", var first, var rest] && ApiVersion.TryParseSegment(first, out var asked)
        && asked > s_common && asked <= ApiVersion.Max
        && nodes.Any(node => node.ManagerStatus is not null && FeatureLevel.Of(node) < FeatureLevel.Volumes)
            ? $"/v{s_common}/{rest}"
            : path;
}
