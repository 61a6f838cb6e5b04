using System.Net;

namespace SwarmNet.Cli.Lab;

/// <summary>
/// A network in which a router connects the lab's hosts, as data for <see cref="LabRouter"/>. The default layout, <see cref="Flat"/>, has a
/// switch instead (<see cref="LabLinks"/>).
/// </summary>
/// <param name="Name">The value of <c>--layout</c>.</param>
/// <param name="CardsOf">The cards of a host by its number: eth0, which has the default route, then eth1.</param>
internal sealed record LabLayout(string Name, Func<int, LabCard[]> CardsOf)
{
    public const string Flat = "flat";

    private static readonly IPAddress _internet = IPAddress.Parse("198.51.100.1");
    private static readonly int[] _mtus = [1400, 1500, 9001, 1280];

    public static IReadOnlyList<LabLayout> All { get; } =
    [
        // The client's address and the second host's subnet are in 10.0.0.0/24, which a swarm uses for its ingress network.
        new("cloud", n => [new($"10.0.{((n - 1) % 3) switch { 0 => 1, 1 => 0, _ => 2 }}.{10 + n}")])
        {
            Outside = IPAddress.Parse("10.0.0.5"),
            Resolver = IPAddress.Parse("10.0.0.2"),
            HasStrictHosts = true,
        },
        new("nat", n => [new($"192.168.{n}.10") { PublicAddress = IPAddress.Parse($"203.0.113.{10 + n}") }]),
        new("two-cards", n => [new($"203.0.113.{10 + n}") { Table = 100 }, new($"10.78.{n}.10") { Table = 101 }])
        {
            HasStrictHosts = true,
            Isolated = IPNetwork.Parse("10.78.0.0/16"),
        },
        new("mtu", WithMixedMtus),
        new("mtu-no-icmp", WithMixedMtus) { DropsIcmp = true },
        new("homes", n => n switch { <= 2 => AtProvider(n), <= 4 => AtHome(n, isSymmetric: false), _ => AtHome(n, isSymmetric: true) })
        {
            HasStrictHosts = true,
        },
        new("providers", n => n <= 3 ? AtProvider(n) : AtHome(n, isSymmetric: n > 4)) { HasStrictHosts = true },
    ];

    /// <summary>The address of the client outside.</summary>
    public IPAddress Outside { get; init; } = _internet;

    /// <summary>The hosts' DNS resolver: an address of the router at which nothing listens.</summary>
    public IPAddress Resolver { get; init; } = _internet;

    /// <summary>Whether the hosts have strict reverse path filtering (<c>rp_filter=1</c>). The router always has.</summary>
    public bool HasStrictHosts { get; init; }

    /// <summary>A network that the router does not connect with the hosts' other cards.</summary>
    public IPNetwork? Isolated { get; init; }

    /// <summary>Whether the router sends and forwards no ICMP, which makes it a black hole for path MTU discovery.</summary>
    public bool DropsIcmp { get; init; }

    /// <summary>Null for the flat layout, which is also that of a record without one.</summary>
    public static LabLayout? Named(string? name) => name is null or Flat
        ? null
        : All.FirstOrDefault(layout => layout.Name == name)
            ?? throw new LabException($"there is no layout \"{name}\": use one of {Flat}, {string.Join(", ", All.Select(l => l.Name))}");

    /// <summary>The address at which other hosts reach a host.</summary>
    public IPAddress AdvertiseAddressOf(int number) => CardsOf(number)[0].PublicAddress ?? CardsOf(number)[0].Address;

    /// <summary>The address for <c>--data-path-addr</c>; null if the host needs none.</summary>
    public IPAddress? DataPathAddressOf(int number) => CardsOf(number) is [_, var second] ? second.Address : null;

    private static LabCard[] AtProvider(int n) => [new($"{n switch { 1 => "203.0.113", 2 => "198.18.0", _ => "198.18.1" }}.{10 + n}")];

    private static LabCard[] AtHome(int n, bool isSymmetric)
    {
        var home = isSymmetric ? 2 : 1;
        return [new($"192.168.{home}.{10 + n}") { Home = new(IPAddress.Parse($"198.19.0.{home}"), isSymmetric) }];
    }

    private static LabCard[] WithMixedMtus(int n) => [new($"10.77.{n}.10") { Mtu = _mtus[(n - 1) % _mtus.Length] }];
}
