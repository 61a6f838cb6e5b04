namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>Paths that fail alike and have ends in common: one cause, most likely.</summary>
/// <param name="Paths">At least one.</param>
/// <param name="Way">Such as <c>from a and b to c</c>.</param>
/// <param name="Node">The node that all have in common; empty when there is none.</param>
/// <param name="Peer">The other one, when there are just two.</param>
internal sealed record PathGroup(IReadOnlyList<NodePath> Paths, string Way, string Node, string? Peer)
{
    /// <summary>Few groups that cover the failures: each time the node with most of them, together with the nodes that fail with the same others. Pure.</summary>
    public static IEnumerable<PathGroup> Fold(IEnumerable<NodePath> paths, Func<NodePath, bool> isTried, Func<NodePath, bool> fails)
    {
        var tried = paths.Where(isTried).ToList();
        var left = tried.Where(fails).ToList();
        var (triedIn, triedOut) = (tried.ToLookup(path => path.To, path => path.From), tried.ToLookup(path => path.From, path => path.To));
        while (left.Count > 0)
        {
            var (inward, outward) = (left.ToLookup(path => path.To, path => path.From), left.ToLookup(path => path.From, path => path.To));
            var node = inward.Concat(outward).Select(ends => ends.Key).MaxBy(end => inward[end].Count() + outward[end].Count())!;
            if (left.Count == tried.Count && inward.Count > 2 && outward.Count == inward.Count)
            {
                yield return new PathGroup(left, $"between any two of {inward.Count} nodes", "", null);
                yield break;
            }

            var isInward = inward[node].Count() >= outward[node].Count();
            var (forth, back) = isInward ? (inward, outward) : (outward, inward);
            var others = forth[node].ToHashSet();
            var isMutual = back[node].Any() && others.Intersect((isInward ? triedOut : triedIn)[node]).ToHashSet().SetEquals(back[node]);
            var alike = forth.Where(ends => others.SetEquals(ends) && (!isMutual || back[node].ToHashSet().SetEquals(back[ends.Key]))).Select(ends => ends.Key).ToHashSet();
            var isCovered = left.ToLookup(path => ((isMutual || isInward) && alike.Contains(path.To)) || ((isMutual || !isInward) && alike.Contains(path.From)));
            var (here, there) = (Wording.Names(alike.Select(end => end.Name)), Wording.Names(others.Select(end => end.Name)));
            yield return new PathGroup(
                [.. isCovered[true]],
                isMutual ? $"from {here} to {there}, or back" : isInward ? $"from {there} to {here}" : $"from {here} to {there}",
                alike.Count == 1 ? here : "",
                others.Count == 1 ? there : null);
            left = [.. isCovered[false]];
        }
    }

    public Finding ToFinding(string severity, string check, string text, string cure) => new(severity, check, Node, text, cure, Peer);

    public string Names(Func<NodePath, string> name) => Wording.Names(Paths.Select(name));
}
