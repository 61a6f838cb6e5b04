using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>What a pair of flags such as <c>--group-add</c> and <c>--group-rm</c> does to a part of a spec. Without either it stays as it is.</summary>
/// <param name="flags">The command's flags.</param>
internal sealed class AddAndRemove(FlagSet flags)
{
    /// <summary>Each item once, in order; null when nothing is left. <paramref name="isMeant"/> compares a value of the second flag with an item.</summary>
    public IList<string>? List(IList<string>? items, string add, string remove, Func<string, string, bool>? isMeant = null) =>
        !flags.ChangedAny(add, remove) ? items
            : (items ?? []).Concat(flags.List(add)).Distinct().Where(item => !flags.List(remove).Any(meant => isMeant?.Invoke(meant, item) ?? meant == item))
                .Order(StringComparer.Ordinal).ToListOrNull();

    public IDictionary<string, string>? Map(IDictionary<string, string>? map, string add, string remove)
    {
        if (!flags.ChangedAny(add, remove))
        {
            return map;
        }

        var result = new Dictionary<string, string>(map ?? new Dictionary<string, string>(), StringComparer.Ordinal);
        foreach (var (key, value) in KeyValue.ToDictionary(flags.List(add)))
        {
            result[key] = value;
        }

        foreach (var key in result.Where(pair => flags.List(remove).Any(meant => Removal.IsPair(meant, pair.Key, pair.Value))).Select(pair => pair.Key).ToList())
        {
            result.Remove(key);
        }

        return result;
    }
}
