using SwarmNet.Protocol;

namespace SwarmNet.Engine.Firewall;

/// <summary>
/// A rule in or below <c>DOCKER-USER</c> that asks for a destination port. Docker's routing mesh still has the published port there, and
/// ours has the target port, so a rule that was written for Docker may no longer apply.
/// </summary>
internal sealed record UserPortRule(string Program, string Chain, FilterRule Rule)
{
    public string Command => $"{Program} -A {Chain} {Rule.Text}";

    public static IEnumerable<UserPortRule> Of(string program, FilterTable table) =>
        table.RulesBelow(UserChain.Name).Where(one => one.Rule.NamesPort is not null)
            .Select(one => new UserPortRule(program, one.Chain, one.Rule));

    public static List<UserPortRule> Of(FirewallSnapshot snapshot) =>
        [.. snapshot.Firewalls.SelectMany(firewall => Of(firewall.Name, firewall.Table))];

    /// <summary>One warning for each rule that names a published port but not its target. Pure.</summary>
    public static IEnumerable<NodeProblem> FindMissing(IEnumerable<UserPortRule> rules, IReadOnlyList<MeshPort> ports) =>
        rules.SelectMany(rule => ports.Where(rule.Misses).Take(1).Select(rule.ProblemWith));

    private bool Misses(MeshPort port) => Rule.NamesPort!(port.Protocol, port.Published) && !Rule.NamesPort(port.Protocol, port.Target);

    private NodeProblem ProblemWith(MeshPort port) => new()
    {
        Kind = NodeProblem.Types.Area.Firewall,
        Subject = $"the rule \"{Command}\"",
        Text = $"it misses the published port {port.Published}, because SwarmNet changes that to {port.Target} before this chain",
        Remedy = $"match that port with \"-m conntrack --ctdir ORIGINAL --ctorigdstport {port.Published}\" instead",
        IsWarning = true,
    };
}

/// <summary>A port of the routing mesh, with its IP protocol number.</summary>
internal readonly record struct MeshPort(byte Protocol, ushort Published, ushort Target);
