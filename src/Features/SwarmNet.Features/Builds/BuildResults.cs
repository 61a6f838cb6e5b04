using System.Collections.Concurrent;

namespace SwarmNet.Features.Builds;

/// <summary>What the latest builds have made, by the hash of their inputs. A build that would be wholly cached needs no buildah.</summary>
internal sealed class BuildResults
{
    private const int MaxResults = 256;

    private readonly ConcurrentDictionary<string, Result> _results = new(StringComparer.Ordinal);

    public Result? Find(string key) => _results.GetValueOrDefault(key);

    public void Add(string key, Result result)
    {
        if (_results.Count >= MaxResults)
        {
            Clear();
        }

        _results[key] = result;
    }

    /// <summary>To be called whenever the cache drops or renews steps.</summary>
    public void Clear() => _results.Clear();

    /// <param name="ImageId">The node may have removed the image since.</param>
    /// <param name="Progress">What a build shows whose steps are all cached.</param>
    internal sealed record Result(string ImageId, string Progress);
}
