using SwarmNet.Engine.Images;
using SwarmNet.EngineApi.Http;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>The filters of <c>GET /images/json</c>.</summary>
internal static class ImageFilter
{
    /// <summary>The images that a request selects, each with only the names that it selects.</summary>
    public static IEnumerable<ImageRecord> Select(ApiRequest request, Func<IImageStore> store, DateTimeOffset now)
    {
        var filters = request.Filters().Allow("reference", "dangling", "label", "before", "since", "until");
        var before = Created("before").Concat(filters.Moments("until", now)).Min();
        var since = Created("since").Max();
        var dangling = filters.Flag("dangling");
        var oldFilter = request.Version < new ApiVersion(1, 41) ? request.Query("filter") : "";
        var patterns = oldFilter.Length > 0 ? [.. filters.Values("reference"), oldFilter] : filters.Values("reference");
        var isByName = patterns.Count > 0 || filters.Has("reference");
        var all = store().List();
        var parents = all.Select(image => image.Parent).ToHashSet();
        return all
            .Where(image => (before is null || image.Config.Created < before) && (since is null || image.Config.Created > since)
                && filters.HasLabels("label", Labels(image))
                && (dangling != true || (image.RepoTags.Count == 0 && !parents.Contains(image.Id))))
            .Select(image => image with
            {
                RepoTags = [.. image.RepoTags.Where(IsWanted)],
                RepoDigests = [.. image.RepoDigests.Where(IsWanted)],
            })
            .Where(image => HasName(image)
                || (dangling != false && !isByName && (request.QueryFlag("all") || !parents.Contains(image.Id))));

        IEnumerable<DateTimeOffset?> Created(string key) => filters.Values(key).Select(name => store().Inspect(name).Config.Created);

        bool IsWanted(string name)
        {
            var repository = name[..(name.LastIndexOf('@') is >= 0 and var at ? at : name.LastIndexOf(':'))];
            return !isByName
                || patterns.Any(glob => filters.Patterns.IsGlobMatch(glob, name) || filters.Patterns.IsGlobMatch(glob, repository));
        }
    }

    public static bool HasName(ImageRecord image) => image.RepoTags.Count + image.RepoDigests.Count > 0;

    public static IReadOnlyDictionary<string, string> Labels(ImageRecord image) =>
        image.Config.Config?.Labels ?? new Dictionary<string, string>();
}
