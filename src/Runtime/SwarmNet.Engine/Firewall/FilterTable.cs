namespace SwarmNet.Engine.Firewall;

/// <summary>The chains of one firewall table: what they do with a packet, and where accept rules belong in them. Pure.</summary>
/// <param name="chains">The rules of each chain. The kernel guarantees that jumps form no loop.</param>
/// <param name="dropPolicies">The base chains whose policy is drop.</param>
internal sealed class FilterTable(IReadOnlyDictionary<string, List<FilterRule>> chains, IReadOnlySet<string> dropPolicies)
{
    private readonly Dictionary<string, bool> _mayRefuse = [];

    [Flags]
    private enum Outcomes
    {
        None = 0,
        Accept = 1,
        Drop = 2,
        Return = 4,
    }

    /// <summary>The rules that SwarmNet added, in any chain.</summary>
    public IEnumerable<(string Chain, FilterRule Rule)> OurRules =>
        chains.SelectMany(chain => chain.Value.Where(rule => rule.IsOurs).Select(rule => (chain.Key, rule)));

    public bool HasChain(string chain) => chains.ContainsKey(chain);

    public List<FilterRule> Rules(string chain) => chains.GetValueOrDefault(chain) ?? [];

    public bool DropsAtEnd(string baseChain) => dropPolicies.Contains(baseChain);

    /// <summary>Whether a base chain can refuse any packet.</summary>
    public bool MayRefuse(string baseChain) => _mayRefuse.TryGetValue(baseChain, out var known) ? known : _mayRefuse[baseChain] =
        DropsAtEnd(baseChain)
        || RulesBelow(baseChain).Any(one => one.Rule.Action is FilterAction.Drop or FilterAction.Reject or FilterAction.Unknown);

    /// <summary>Whether a chain has rules that decide something, and no rule leads to it.</summary>
    public bool IsBypassed(string chain) => Rules(chain).Exists(rule => rule.Action != FilterAction.Return)
        && !chains.Values.Any(rules => rules.Exists(rule => rule.Target == chain));

    /// <summary>The rules of a chain, and of all chains that it leads to.</summary>
    public IEnumerable<(string Chain, FilterRule Rule)> RulesBelow(string chain)
    {
        HashSet<string> seen = [chain];
        Queue<string> pending = new(seen);
        while (pending.TryDequeue(out var next))
        {
            foreach (var rule in Rules(next))
            {
                yield return (next, rule);
                if (rule.Target is { } target && seen.Add(target))
                {
                    pending.Enqueue(target);
                }
            }
        }
    }

    /// <summary>A base chain, and the chains that <see cref="Place(string)"/> could enter from it.</summary>
    public IEnumerable<string> PlacesBelow(string chain) => !HasChain(chain) ? [] : Rules(chain)
        .Where(rule => rule is { Scope: FilterScope.Everything, Target: { } target } && !IsAdministrators(target))
        .SelectMany(rule => PlacesBelow(rule.Target!)).Prepend(chain).Distinct();

    /// <summary>The rules of a chain that SwarmNet did not add.</summary>
    public List<FilterRule> ForeignRules(string chain) => [.. Rules(chain).Where(rule => !rule.IsOurs)];

    /// <summary>Whether a base chain lets a packet pass; null when that depends on something unknown, such as its source address.</summary>
    public bool? Accepts(string baseChain, Packet packet)
    {
        var outcomes = Evaluate(baseChain, packet, []);
        if (outcomes.HasFlag(Outcomes.Return))
        {
            outcomes ^= Outcomes.Return;
            outcomes |= dropPolicies.Contains(baseChain) ? Outcomes.Drop : Outcomes.Accept;
        }

        return outcomes switch { Outcomes.Accept => true, Outcomes.Drop => false, _ => null };
    }

    /// <summary>
    /// Where accept rules belong: after the administrator's specific rules, and before the default. The default is the policy or a
    /// rule that denies everything, together with the rules before it that only log or choose the kind of rejection.
    /// </summary>
    public Placement Place(string baseChain) => Place(baseChain, dropPolicies.Contains(baseChain));

    /// <summary>The place before all rules of a base chain. It counts as denying if the chain can refuse anything.</summary>
    public Placement Front(string baseChain) => new(baseChain, 0, MayRefuse(baseChain));

    /// <summary>Whether each of these places has exactly these rules of ours, and no other place has any.</summary>
    public bool HasInPlace(IReadOnlyList<Placement> places, IReadOnlyList<string> texts) =>
        HasInPlace([.. places.Select(place => (place, texts))]);

    /// <summary>The same, where the places have different rules.</summary>
    public bool HasInPlace(IReadOnlyList<(Placement Place, IReadOnlyList<string> Texts)> wanted) =>
        OurRules.Count() == wanted.Sum(one => one.Texts.Count) && wanted.All(one => one.Texts.Count == 0 || HasAt(one.Place, one.Texts));

    /// <summary>Accept rules may follow ours, so that we do not compete with another program that wants to be last.</summary>
    private bool HasAt(Placement place, IReadOnlyList<string> texts)
    {
        var rules = Rules(place.Chain);
        var ours = rules.SkipWhile(rule => !rule.IsOurs || rule.Text != texts[0]).ToList();
        var first = rules.SkipLast(ours.Count).Count(rule => !rule.IsOurs);
        return first <= place.Index
            && ours.TakeWhile(rule => rule.IsOurs).Take(texts.Count).Select(rule => rule.Text).SequenceEqual(texts)
            && ForeignRules(place.Chain)[first..place.Index].All(rule => rule.Action is FilterAction.Accept or FilterAction.Continue);
    }

    private Outcomes Evaluate(string chain, Packet packet, Dictionary<string, Outcomes> known)
    {
        if (known.TryGetValue(chain, out var outcomes))
        {
            return outcomes;
        }

        foreach (var rule in Rules(chain).Where(rule => rule.Action is not (FilterAction.Continue or FilterAction.Log)))
        {
            var matches = rule.Matches(packet);
            if (matches == false)
            {
                continue;
            }

            var result = rule.Action switch
            {
                FilterAction.Accept => Outcomes.Accept,
                FilterAction.Drop or FilterAction.Reject => Outcomes.Drop,
                FilterAction.Return => Outcomes.Return,
                FilterAction.Jump or FilterAction.Goto => Evaluate(rule.Target!, packet, known),
                _ => Outcomes.Accept | Outcomes.Drop,
            };
            var comesBack = rule.Action == FilterAction.Jump && result.HasFlag(Outcomes.Return);
            outcomes |= comesBack ? result ^ Outcomes.Return : result;
            if (matches == true && !comesBack)
            {
                return known[chain] = outcomes;
            }
        }

        return known[chain] = outcomes | Outcomes.Return;
    }

    private Placement Place(string chain, bool endDenies)
    {
        var rules = ForeignRules(chain);
        for (var i = 0; i < rules.Count; i++)
        {
            switch (rules[i])
            {
                case { Scope: not FilterScope.Everything }:
                    break;
                case { Action: FilterAction.Accept }:
                    return new Placement(chain, i, false);
                case { Action: FilterAction.Return }:
                    return Before(i, endDenies);
                case { Action: FilterAction.Drop or FilterAction.Reject }:
                    return Before(i, true);
                case { Target: { } target } when IsAdministrators(target):
                    break;
                case { Target: { } target } when Rules(target).All(IsPartOfDefault) && Place(target, false).DeniesByDefault:
                    return Before(i, true);
                case { Target: { } target } when MayEnter(target) && Place(target, false) is { DeniesByDefault: true } inside:
                    return inside;
            }
        }

        return Before(rules.Count, endDenies);

        Placement Before(int end, bool denies)
        {
            var start = end;
            for (var i = end - 1; denies && i >= 0 && IsPartOfDefault(rules[i]); i--)
            {
                // An empty chain stays before our rules: it is there to be filled.
                start = rules[i].Target is { } target && Rules(target).Count == 0 ? start : i;
            }

            return new Placement(chain, start, denies);
        }
    }

    private bool IsPartOfDefault(FilterRule rule) => rule switch
    {
        { Action: FilterAction.Log } or { Action: FilterAction.Reject, Scope: not FilterScope.Specific } => true,
        { Action: FilterAction.Drop or FilterAction.Continue, Scope: FilterScope.Everything } => true,
        { Target: { } target, Scope: FilterScope.Everything } => !IsAdministrators(target) && Rules(target).All(IsPartOfDefault),
        _ => false,
    };

    /// <summary>These chains exist to restrict forwarded traffic. A rule there that denies everything applies to containers.</summary>
    private static bool IsAdministrators(string chain) => chain is UserChain.Name or "ufw-user-forward" or "ufw6-user-forward";

    /// <summary>A chain that is also used for input must not get our rules. One that returns is a filter before other rules.</summary>
    private bool MayEnter(string chain) => Rules(chain).All(rule => rule.IsOurs || rule.Action != FilterAction.Return)
        && chains.Values.Sum(rules => rules.Count(rule => rule.Target == chain)) == 1;
}

/// <summary>A place for accept rules.</summary>
/// <param name="Chain">The base chain, or a chain that it hands everything to.</param>
/// <param name="Index">How many of the chain's foreign rules come before them.</param>
/// <param name="DeniesByDefault">Whether what gets past that place is denied.</param>
internal readonly record struct Placement(string Chain, int Index, bool DeniesByDefault);
