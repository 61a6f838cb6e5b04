namespace SwarmNet.Engine.Firewall;

/// <summary>
/// Follows a packet through a base chain, and tells whether the rules that decide were written for it. A rule names what sets
/// <paramref name="packet"/> apart, such as its port, if it cannot match <paramref name="unnamed"/>. This only explains; the kernel judges.
/// </summary>
internal sealed class RuleTrace(FilterTable table, string baseChain, Packet packet, Packet unnamed)
{
    /// <summary>What becomes of a stranger's packet if no rule applies that depends on something unknown, such as a rate.</summary>
    public Fate OfStranger() => FateOf(packet.FromStranger());

    /// <summary>The same if no rule applies that depends on the source either.</summary>
    public Fate OfAnybody() => FateOf(packet);

    /// <summary>Whether the administrator has a rule that names the packet and may take one of these actions on it.</summary>
    public bool HasNamedRule(params FilterAction[] actions)
    {
        HashSet<(string, bool)> seen = [];
        return Search(baseChain, isNamed: false);

        bool Search(string chain, bool isNamed) => seen.Add((chain, isNamed)) && table.ForeignRules(chain).Exists(rule =>
            rule.Matches(packet) != false && (rule.Target is { } target
                ? Search(target, isNamed || Names(chain, rule))
                : actions.Contains(rule.Action) && (isNamed || Names(chain, rule))));
    }

    /// <summary>ufw lists some ports after the administrator's rules, only so that its default does not log them.</summary>
    private bool Names(string chain, FilterRule rule) =>
        chain is not ("ufw-after-input" or "ufw6-after-input") && rule.Matches(unnamed) == false;

    private Fate FateOf(Packet sent) =>
        Follow(baseChain, sent, isNamed: false) ?? new(IsAccepted: !table.DropsAtEnd(baseChain), IsNamed: false);

    /// <summary>Null when the chain returns.</summary>
    private Fate? Follow(string chain, Packet sent, bool isNamed)
    {
        foreach (var rule in table.Rules(chain).Where(rule => rule.Matches(sent) == true))
        {
            var isNamedHere = isNamed || Names(chain, rule);
            switch (rule.Action)
            {
                case FilterAction.Accept or FilterAction.Drop or FilterAction.Reject:
                    return new(rule.Action == FilterAction.Accept, isNamedHere);
                case FilterAction.Jump when Follow(rule.Target!, sent, isNamedHere) is { } fate:
                    return fate;
                case FilterAction.Goto:
                    return Follow(rule.Target!, sent, isNamedHere);
                case FilterAction.Return:
                    return null;
            }
        }

        return null;
    }
}

/// <param name="IsAccepted">Whether the packet passes.</param>
/// <param name="IsNamed">Whether a rule that names it decides, rather than a default.</param>
internal readonly record struct Fate(bool IsAccepted, bool IsNamed);
