namespace SwarmNet.Cluster.Tests.Streams;

public enum Transport { Unix, Tls, Ssh }

public enum Hop { None, ClientLink, Manager, NodeLink, Worker, Engine }

/// <summary>A daemon is reset by SIGKILL, and silenced by SIGSTOP. A link cannot be restarted.</summary>
public enum Blow { None, Reset, Restart, Silence }

public enum Moment { Start, Middle, Ended }

/// <summary>The way from a client to a process. The host node1 is the manager, and node2 a worker.</summary>
/// <param name="Name">For the test's name.</param>
/// <param name="Transport">From the client to the first daemon.</param>
/// <param name="Entry">The host of that daemon.</param>
/// <param name="Home">The host of the process.</param>
/// <param name="Engine">What runs containers there.</param>
public sealed record Route(string Name, Transport Transport, string Entry, string Home, string Engine)
{
    public static Route ThroughManager { get; } = new("unix-manager", Transport.Unix, "node1", "node2", "own");

    public static Route[] All { get; } =
    [
        new("unix-node", Transport.Unix, "node2", "node2", "own"),
        ThroughManager,
        new("tls-node", Transport.Tls, "node1", "node1", "own"),
        new("tls-manager", Transport.Tls, "node1", "node2", "own"),
        new("ssh-manager", Transport.Ssh, "node1", "node2", "own"),
        new("engine-node", Transport.Unix, "node2", "node2", "docker"),
        new("engine-manager", Transport.Unix, "node1", "node2", "docker"),
    ];

    public bool IsDirect => Entry == Home;

    public bool ReachesManager => Entry == "node1";

    public IEnumerable<Cut> Cuts =>
        from hop in Enum.GetValues<Hop>()
        where Has(hop)
        from blow in BlowsOf(hop)
        select new Cut(hop, blow);

    public override string ToString() => Name;

    private static Blow[] BlowsOf(Hop hop) => hop switch
    {
        Hop.None => [Blow.None],
        Hop.ClientLink or Hop.NodeLink => [Blow.Reset, Blow.Silence],
        _ => [Blow.Reset, Blow.Restart, Blow.Silence],
    };

    private bool Has(Hop hop) => hop switch
    {
        Hop.ClientLink => Transport != Transport.Unix,
        Hop.Manager => ReachesManager,
        Hop.NodeLink => !IsDirect,
        Hop.Worker => Home == "node2",
        Hop.Engine => Engine == "docker",
        _ => true,
    };
}

public sealed record Cut(Hop Hop, Blow Blow)
{
    /// <summary>Whether every command must succeed.</summary>
    public bool IsHarmless => Blow is Blow.None or Blow.Silence;

    public override string ToString() => $"{Hop}-{Blow}";
}
