using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.WireGuard;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.WireGuard;

/// <summary>
/// Hosts on a small internet, with real NAT. 1 and 2 are public relays. 3 and 4 share a port-restricted NAT. 5 is behind a symmetric
/// one and has the private address of 3. 6 is behind a port-restricted NAT of its own. Each answers on <see cref="Port"/>.
/// </summary>
internal sealed class NatLab : IAsyncDisposable
{
    public const ushort Port = 7000;

    private static readonly string[] _addresses =
        ["", "203.0.113.1", "203.0.113.2", "192.168.1.3", "192.168.1.4", "192.168.1.3", "192.168.6.6"];

    private readonly string _prefix = $"wg{Guid.NewGuid():N}"[..12];
    private bool _isDelayed;

    public NatLab(params int[] hosts)
    {
        Hosts = hosts;
        Net.Switch(
            "internet", "eth0", ("h1", "203.0.113.1/24"), ("h2", "203.0.113.2/24"), ("r3", "203.0.113.3/24"), ("r5", "203.0.113.5/24"),
            ("r6", "203.0.113.6/24"));
        Home("r3", "192.168.1", "", 3, 4);
        Home("r5", "192.168.1", "fully-random", 5);
        Home("r6", "192.168.6", "", 6);
        foreach (int host in hosts)
        {
            Keys[host] = WireGuardSecret.Generate();
            Net[$"h{host}"].SetSysctl("net.ipv4.conf.all.rp_filter", "1");
            Net.ServeTcp(Net[$"h{host}"], Port, $"h{host}");
            Net.ServeUdp(Net[$"h{host}"], Port, $"h{host}");
            Open(host);
        }
    }

    public TestNet Net { get; } = new();

    public TimeSpan HangTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Changes what all hosts know of a member.</summary>
    public Func<PeerMeshMember, PeerMeshMember> Describe { get; set; } = static member => member;

    public int[] Hosts { get; set; }

    public Dictionary<int, PeerMesh> Meshes { get; } = [];

    public Dictionary<int, WireGuardSecret> Keys { get; } = [];

    public Dictionary<int, WireGuardSecret> NextKeys { get; } = [];

    public static IPAddress Announced(int host) => host <= 2 ? IPAddress.Parse(_addresses[host]) : PeerMesh.AddressOf((ushort)host);

    public PeerMeshOptions OptionsOf(int host) => new()
    {
        Namespace = Net[$"h{host}"],
        HangTimeout = HangTimeout,
        LinkName = $"{_prefix}{host}",
        Ports =
        [
            .. new[] { ProtocolType.Tcp, ProtocolType.Udp }
                .Select(protocol => new TunneledPort(protocol, Port, IPAddress.Parse(_addresses[host]), Announced(host))),
        ],
    };

    public void Open(int host) => Meshes[host] = PeerMesh.Open(OptionsOf(host));

    public async Task CloseAsync(int host)
    {
        await Meshes[host].DisposeAsync();
        Meshes.Remove(host);
    }

    public PeerMeshPlan PlanOf(int host, PeerMeshMode mode = PeerMeshMode.Strict) => new()
    {
        Number = (ushort)host,
        PrivateKey = Keys[host],
        NextPrivateKey = NextKeys.TryGetValue(host, out WireGuardSecret next) ? next : null,
        Mode = mode,
        Members =
        [
            .. Hosts.Select(number => new PeerMeshMember
            {
                Number = (ushort)number,
                Key = PeerMesh.PublicKeyOf(Keys[number]),
                NextKey = NextKeys.TryGetValue(number, out WireGuardSecret key) ? PeerMesh.PublicKeyOf(key) : null,
                Addresses = [Announced(number)],
                Endpoints = [IPEndPoint.Parse($"{_addresses[number]}:7945")],
                LanEndpoint = number > 2 ? IPEndPoint.Parse($"{_addresses[number]}:7945") : null,
                IsBehindNat = number > 2,
                RelaySlot = number <= 2 ? number : 0,
            }).Select(Describe),
        ],
    };

    /// <summary>Relays first, so that they know the others' keys when those call.</summary>
    public void ApplyAll(PeerMeshMode mode = PeerMeshMode.Strict) =>
        Hosts.Where(Meshes.ContainsKey).ToList().ForEach(host => Meshes[host].Apply(PlanOf(host, mode)));

    /// <summary>Delays what enters each home's router from either side by 40 ms. Call it before there is traffic.</summary>
    public void AddDelay()
    {
        string program = System.IO.Path.Combine(System.IO.Path.GetTempPath(), _prefix);
        Net.Exec("r3", $"gcc -o {program} {AppContext.BaseDirectory}/delay.c");
        foreach (string router in (string[])["r3", "r5", "r6"])
        {
            Net.Script(router, $"{program} delay0 40 0; ip link set delay0 up txqueuelen 5000; "
                + "sysctl -qw net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.delay0.rp_filter=0; "
                + "ip route add default dev delay0 table 200; ip rule add fwmark 200 table 200 priority 1; "
                + "ip rule add table local priority 2; ip rule delete priority 0; "
                + "nft 'add table ip delay; add chain ip delay first { type filter hook prerouting priority raw; }; "
                + "add rule ip delay first iifname != delay0 notrack meta mark set 200'");
        }

        File.Delete(program);
        _isDelayed = true;
    }

    /// <summary>Changes every host's key, and publishes the new ones.</summary>
    public async Task RotateAsync()
    {
        Array.ForEach(Hosts, host => NextKeys[host] = WireGuardSecret.Generate());
        ApplyAll();
        while (NextKeys.Count > 0)
        {
            await UntilAsync(() => NextKeys.Any(next => Meshes[next.Key].PrivateKey == next.Value), "the next key changes");
            int changed = NextKeys.First(next => Meshes[next.Key].PrivateKey == next.Value).Key;
            Keys[changed] = NextKeys[changed];
            NextKeys.Remove(changed);
            ApplyAll();
        }
    }

    public PeerPath Path(int from, int to) => Meshes[from].GetPaths().Single(path => path.Number == to);

    public async Task UntilAsync(Func<bool> condition, string what)
    {
        try
        {
            await TestNet.Until(condition, TimeSpan.FromSeconds(90), what);
        }
        catch
        {
            TestContext.Out.WriteLine(string.Join('\n', Meshes.SelectMany(
                static mesh => mesh.Value.GetPaths().Select(path => $"{mesh.Key}: {path} {mesh.Value.Fault}"))));
            throw;
        }
    }

    public Task AllUpAsync() =>
        UntilAsync(() => Meshes.Values.All(static mesh => mesh.GetPaths().All(static path => path.IsUp == true)), "all paths are up");

    public Task<string> AskAsync(int from, int to) => TestNet.AskTcp(Net[$"h{from}"], $"{Announced(to)}", Port);

    public async ValueTask DisposeAsync()
    {
        foreach (int host in Keys.Keys)
        {
            await (Meshes.GetValueOrDefault(host)?.DisposeAsync() ?? default);
            PeerMesh.Delete(OptionsOf(host));
        }

        // The program that delays ends with its link.
        Array.ForEach(_isDelayed ? ["r3", "r5", "r6"] : Array.Empty<string>(), router => Net.Exec(router, "ip link delete delay0"));
        Net.Dispose();
    }

    /// <summary>As a home router does, it drops what nobody has asked for before conntrack remembers it.</summary>
    private void Home(string router, string subnet, string flags, params int[] hosts)
    {
        Net.Switch(
            $"lan{router}", "eth1", [(router, $"{subnet}.1/24"), .. hosts.Select(static host => ($"h{host}", $"{_addresses[host]}/24"))]);
        Net[router].SetSysctl("net.ipv4.ip_forward", "1");
        Net.Script(router, "nft 'add table ip home; add chain ip home out { type nat hook postrouting priority 100; }; "
            + $"add rule ip home out oifname eth0 masquerade {flags}; "
            + "add chain ip home in { type filter hook input priority 0; policy drop; }'");
        foreach (int host in hosts)
        {
            Net.Exec($"h{host}", $"ip route add default via {subnet}.1");
        }
    }
}
