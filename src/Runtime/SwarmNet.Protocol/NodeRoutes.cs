using System.Net;

namespace SwarmNet.Protocol;

/// <summary><see cref="NodeDescription.Routes"/>, which a node may fill with anything.</summary>
public static class NodeRoutes
{
    /// <summary>Most prefixes of one node. One that has more tells wider ones.</summary>
    public const int MaxCount = 64;

    /// <summary>Of the first <see cref="MaxCount"/>, those that are prefixes, and no default route.</summary>
    public static IEnumerable<IPNetwork> Of(NodeDescription? description) => (description?.Routes ?? []).Take(MaxCount)
        .Select(static text => IPNetwork.TryParse(text, out var prefix) ? prefix : default).Where(static prefix => prefix.PrefixLength > 0);

    /// <summary>Leaves in a description only what <see cref="Of"/> reads of it.</summary>
    public static void Bound(NodeDescription? description)
    {
        List<string> kept = [.. Of(description).Select(static prefix => prefix.ToString())];
        description?.Routes.Clear();
        description?.Routes.Add(kept);
    }
}
