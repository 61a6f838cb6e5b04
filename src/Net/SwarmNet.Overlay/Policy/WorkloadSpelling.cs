namespace SwarmNet.Overlay.Policy;

/// <summary>Finds an endpoint that would be open because the name of its workload is misspelt. Pure.</summary>
/// <remarks>An unlisted name is legal, and has no rules. So only one that is nearly the name of a workload with rules is refused.</remarks>
internal static class WorkloadSpelling
{
    /// <exception cref="ArgumentException">The name is misspelt.</exception>
    public static void Check(GuardedEndpoint endpoint, CompiledRules? rules)
    {
        if (endpoint is not { MayBeUnlisted: false, Workload: { } name } || rules?.Workloads.ContainsKey(PolicyMaps.IdOf(name)) != false
            || rules.Workloads.Values.Concat(rules.Networks.Values).Any(other => other.Accept?.Any(rule => rule.From == name) == true))
        {
            return;
        }

        if (rules.Workloads.Values.FirstOrDefault(other => HasRules(other) && IsNear(Fold(name), Fold(other.Name))) is { } meant)
        {
            throw new ArgumentException(
                $"The endpoint {endpoint.Address} has the workload \"{name}\", which is not set, so no rule protects it. "
                + $"Did you mean \"{meant.Name}\"? If not, give \"{name}\" to SetWorkloads too, or set MayBeUnlisted.", nameof(endpoint));
        }
    }

    private static bool HasRules(Workload workload) =>
        workload is not { Accept: null, Egress: null, EgressLimit: null, IngressIsolation: PolicyMode.Allow };

    private static string Fold(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    /// <summary>One letter more or less, two swapped, or in a longer name another one. "web1" and "web2" are different names.</summary>
    private static bool IsNear(string a, string b)
    {
        int start = a.AsSpan().CommonPrefixLength(b), end = 0;
        while (end < Math.Min(a.Length, b.Length) - start && a[^(end + 1)] == b[^(end + 1)])
        {
            end++;
        }

        (string left, string right) = (a[start..^end], b[start..^end]);
        return !(left + right).Any(char.IsDigit) && (left.Length, right.Length) switch
        {
            (0, 0) or (0, 1) or (1, 0) => true,
            (1, 1) => a.Length >= 4,
            (2, 2) => left[0] == right[1] && left[1] == right[0],
            _ => false,
        };
    }
}
