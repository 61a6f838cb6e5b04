namespace SwarmNet.Engine.Firewall;

/// <summary>
/// The <c>filter</c> table of one family and backend of iptables. Our rules have no chain of their own: a jump that comes back between
/// the <c>iptables -F</c> and the <c>iptables -X</c> of a firewall script would make the script fail.
/// </summary>
internal sealed class IptablesFirewall : IFirewall
{
    private const string Forward = "FORWARD", Output = "OUTPUT";

    // Docker Engine drops here what goes to any of its bridges, whatever their names.
    private const string DockerBridges = "DOCKER-ISOLATION-STAGE-2";

    private readonly bool _isIPv6;

    /// <summary>Reads the table.</summary>
    /// <param name="program">See <see cref="IptablesProgram.Find"/>.</param>
    /// <param name="ipv6">Its family.</param>
    /// <param name="known">The rules that SwarmNet adds.</param>
    /// <exception cref="IOException">The program cannot list it.</exception>
    public IptablesFirewall(string program, bool ipv6, IReadOnlyList<ForwardRule> known)
    {
        (Name, _isIPv6) = (program, ipv6);
        (string Chain, string Text)[] ours =
        [
            .. known.SelectMany(rule => ToDocker(rule, hasChain: true)).Select(text => (Forward, text)),
            .. known.Where(rule => rule.IsForward).Select(rule => (Forward, Accept(rule))),
            .. known.Where(rule => rule.IsInput).Select(rule => (InputChains[0], Accept(rule))),
            .. known.Where(rule => rule.IsOutput).Select(rule => (Output, Accept(rule))),
        ];
        Table = IptablesParser.Parse(IptablesProgram.Run(program, ["-w", "5", "-S"]), ours.ToLookup(one => one.Chain, one => one.Text));
        if (!Table.HasChain(Forward))
        {
            throw new IOException($"{program} does not list the chain {Forward}");
        }
    }

    public string Name { get; }

    public FilterTable Table { get; }

    public IReadOnlyList<string> InputChains { get; } = ["INPUT"];

    public IReadOnlyList<string> ForwardChains { get; } = [Forward];

    public bool Filters(bool ipv6) => ipv6 == _isIPv6;

    public bool SetRules(IReadOnlyList<ForwardRule> rules)
    {
        // What Docker's own rules have not accepted before ours is a port that its containers have not published.
        string[] docker = _isIPv6 ? [] : [.. rules.SelectMany(rule => ToDocker(rule, Table.HasChain(DockerBridges)))];
        var ofFamily = rules.Where(rule => rule.HasIPv6 || !_isIPv6).ToList();
        var (input, output, front) = (Table.Place(InputChains[0]), Table.Place(Output), Table.Front(Output));

        // The front comes last, because what is inserted there moves the other place of its chain.
        (Placement Place, IReadOnlyList<string> Texts)[] all =
        [
            (Table.Place(Forward), [.. docker, .. ofFamily.Where(rule => rule.IsForward).Select(Accept)]),
            (input, [.. ofFamily.Where(rule => rule.IsInput && input.DeniesByDefault).Select(Accept)]),
            (output, [.. ofFamily.Where(rule => rule is { IsOutput: true, ComesFirst: false } && output.DeniesByDefault).Select(Accept)]),
            (front, [.. ofFamily.Where(rule => rule.ComesFirst && front.DeniesByDefault).Select(Accept)]),
        ];

        // Tools such as fail2ban fill that chain, and rely on Docker for the jump. As with Docker, it comes first and is never removed.
        string[] jump = rules.Count > 0 && Table.IsBypassed(UserChain.Name) ? [$"-I {Forward} 1 -j {UserChain.Name}"] : [];
        if (jump.Length == 0 && Table.HasInPlace(all))
        {
            return false;
        }

        string[] script =
        [
            "*filter",
            .. Table.OurRules.Select(old => $"-D {old.Chain} {old.Rule.Text}"),
            .. all.SelectMany(one => one.Texts.Select((text, i) => $"-I {one.Place.Chain} {one.Place.Index + i + 1} {text}")),
            .. jump,
            "COMMIT\n",
        ];
        IptablesProgram.Run(Name + "-restore", ["-w", "5", "--noflush"], string.Join('\n', script));
        return true;
    }

    // The comment tells the administrator's rule from ours, which we would move back.
    public string CommandFor(string chain, ForwardRule rule) => $"{Name} -I {chain} {Match(rule)} -m comment --comment swarm -j ACCEPT";

    public string CommandFor(string chain, HostPort port, bool accepts = true)
    {
        var (verb, target) = accepts ? ("allow", "ACCEPT") : ("deny", "DROP");
        return (HasUfw(chain), port.Protocol) switch
        {
            (true, "esp") => $"ufw {verb} proto esp from any to any",
            (true, "tcp" or "udp") => $"ufw {verb} {port.Numbers(':')}/{port.Protocol}",
            (_, "esp") => $"{Name} -I {chain} -p esp -j {target}",
            _ => $"{Name} -I {chain} -p {port.Protocol} --dport {port.Numbers(':')} -j {target}",
        };
    }

    // A disabled ufw leaves its chains behind, empty.
    private bool HasUfw(string chain) => Table.ForeignRules(chain).Exists(rule =>
        rule.Target is "ufw-before-input" or "ufw6-before-input" && Table.ForeignRules(rule.Target).Count > 0);

    private static string[] ToDocker(ForwardRule rule, bool hasChain) => rule is not { IsOfContainers: true, IsFrom: true } ? []
        : [.. hasChain ? [$"{Match(rule)} -j {DockerBridges}"] : (string[])[], $"{Match(rule)} -o docker0 -j RETURN"];

    private static string Accept(ForwardRule rule) => $"{Match(rule)} -j ACCEPT";

    private static string Match(ForwardRule rule) => rule.IsForKeptPorts ? $"-m connmark --mark {IptablesParser.KeptMark}" :
        $"{(rule.IsFrom ? "-i" : "-o")} {rule.Interface.Replace('*', '+')}"
        + (rule.IsTracked ? " -m conntrack --ctstate RELATED,ESTABLISHED,DNAT" : "");
}
