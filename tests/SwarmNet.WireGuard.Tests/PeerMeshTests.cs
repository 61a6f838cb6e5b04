using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using SwarmNet.Netlink.WireGuard;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.WireGuard;

/// <summary>The mesh on this machine's kernel, with wireguard-go where that has no WireGuard.</summary>
[Category("Kernel")]
[Parallelizable(ParallelScope.Children)]
public sealed class PeerMeshTests
{
    [Test]
    public void A_public_key_is_that_of_RFC_7748() => Assert.That(
        PeerMesh.PublicKeyOf(
            new WireGuardSecret(Convert.FromHexString("77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a"))),
        Is.EqualTo(new WireGuardKey(Convert.FromHexString("8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a"))));

    [Test]
    public async Task Each_pair_finds_its_best_path_and_keeps_it_without_a_process()
    {
        await using var lab = new NatLab(1, 2, 3, 4, 5, 6);
        await AssertBestPathsAsync(lab);
        foreach (int host in lab.Hosts)
        {
            await lab.CloseAsync(host);
        }

        await AssertAllAnswerAsync(lab);
    }

    [Test]
    public async Task An_own_endpoint_with_another_port_gives_a_hint_until_a_peer_answers()
    {
        await using var lab = new NatLab(1, 2);
        lab.Describe = member => member.Number == 1 ? member with { Endpoints = [new(NatLab.Announced(1), 51820)] } : member;
        lab.Meshes[1].Apply(lab.PlanOf(1));
        Assert.That(lab.Meshes[1].Hint, Does.Contain(":51820, but the mesh listens on port 7945"));

        lab.Describe = member => member;
        lab.Meshes[2].Apply(lab.PlanOf(2));
        await lab.AllUpAsync();
        Assert.That(lab.Meshes[1].Hint, Is.Null);
    }

    [Test]
    [Category("Long")]
    public async Task Paths_return_after_a_relay_has_died_and_a_public_address_has_changed()
    {
        await using var lab = new NatLab(1, 2, 3, 5);
        lab.ApplyAll();
        await lab.AllUpAsync();
        await lab.UntilAsync(() => lab.Path(3, 5).Relay is { } relay && lab.Path(5, 3).Relay == relay, "both ends use one relay");
        int dead = lab.Path(3, 5).Relay!.Value;
        lab.Net.Exec($"h{dead}", "ip link set eth0 down");
        await lab.UntilAsync(() => lab.Path(3, 5) is { IsUp: true } path && path.Relay == 3 - dead, "the other relay is used");
        Assert.That(await lab.AskAsync(5, 3), Does.StartWith("h3"));
        await lab.UntilAsync(() => lab.Meshes[3].GetSilentPeers().SequenceEqual([(ushort)dead]), "only the dead relay is silent");

        lab.Net.Script("r5", "ip address flush dev eth0; ip address add 203.0.113.55/24 dev eth0; conntrack -F");
        await lab.UntilAsync(() => $"{lab.Path(3 - dead, 5).Endpoint?.Address}" == "203.0.113.55", "the new address is known");
        Assert.That(await lab.AskAsync(3, 5), Does.StartWith("h5"));
    }

    [TestCase(1)]
    [TestCase(20, Category = "Long")]
    [Category("Slow")]
    public async Task Rotations_under_load_lose_no_ping(int rotations)
    {
        await using var lab = new NatLab(1, 3, 5);
        await AssertRotationsLoseNothingAsync(lab, rotations, busyThreads: Environment.ProcessorCount);

        // The plan that a restarted process has stored may be older than the change.
        lab.NextKeys[3] = WireGuardSecret.Generate();
        lab.ApplyAll();
        await lab.UntilAsync(() => lab.Meshes[3].PrivateKey == lab.NextKeys[3], "the key has changed");
        await lab.CloseAsync(3);
        lab.Open(3);
        lab.ApplyAll();
        Assert.That(lab.Meshes[3].PrivateKey, Is.EqualTo(lab.NextKeys[3]));
        await AssertAllAnswerAsync(lab);
    }

    [Test]
    public async Task A_router_may_map_the_port_to_one_that_is_carried()
    {
        await using var lab = new NatLab(1, 3);
        lab.Net.Script("r3", $"nft insert rule ip home out oifname eth0 udp sport 7945 snat to 203.0.113.3:{NatLab.Port}");
        lab.ApplyAll();
        await lab.UntilAsync(() => lab.Path(1, 3) is { IsUp: true, Endpoint.Port: NatLab.Port }, "the path is up");
        await AssertAllAnswerAsync(lab);
    }

    [Test]
    public async Task Endpoints_may_be_IPv6_and_a_relay_connects_the_families()
    {
        // 2 has only IPv6 in public, and 3 only IPv4.
        await using var lab = new NatLab(1, 2, 3);
        lab.Net.Script("h1", "ip address add 2001:db8::1/64 dev eth0 nodad");
        lab.Net.Script("h2", "ip address add 2001:db8::2/64 dev eth0 nodad; ip address flush dev eth0 to 203.0.113.2; "
            + "ip link set lo up; ip address add 203.0.113.2/32 dev lo");
        lab.Describe = static member => member.Number switch
        {
            1 => member with { Endpoints = [.. member.Endpoints, IPEndPoint.Parse("[2001:db8::1]:7945")] },
            2 => member with { Endpoints = [IPEndPoint.Parse("[2001:db8::2]:7945")] },
            _ => member,
        };
        lab.ApplyAll();
        await lab.AllUpAsync();
        await lab.UntilAsync(() => $"{lab.Path(2, 1).Endpoint} {lab.Path(3, 2).Relay}" == "[2001:db8::1]:7945 1", "each has its path");

        await lab.RotateAsync();
        await AssertAllAnswerAsync(lab);
        lab.Net.ServeTcp(lab.Net["h1"], NatLab.Port, "clear text", "2001:db8::1");
        Assert.That(await ConnectsAsync(lab, "h2", "2001:db8::1", NatLab.Port), Is.False);
    }

    [Test]
    public async Task Two_hosts_behind_firewalls_punch_a_hole_over_IPv6()
    {
        await using var lab = new NatLab(1, 2);
        Array.ForEach(lab.Hosts, host => lab.Net.Script($"h{host}", $"ip address add 2001:db8::{host}/64 dev eth0 nodad; "
            + "nft 'add table inet f; add chain inet f c { type filter hook input priority 0; }; "
            + "add rule inet f c iifname eth0 meta l4proto udp ct state new drop'"));
        lab.Describe = static member =>
            member with { Endpoints = [IPEndPoint.Parse($"[2001:db8::{member.Number}]:7945")], IsBehindNat = true, RelaySlot = 0 };
        lab.ApplyAll();
        await lab.UntilAsync(() => lab.Path(1, 2) is { IsUp: true } path && $"{path.Endpoint}" == "[2001:db8::2]:7945", "the path is up");
    }

    [Test]
    public async Task A_host_has_one_mesh()
    {
        await using var lab = new NatLab(1, 2);
        lab.ApplyAll();
        PeerMeshOptions second = lab.OptionsOf(1) with { LinkName = "second", Port = 7944, Ports = [] };
        Assert.That(() => PeerMesh.Open(lab.OptionsOf(1)), Throws.TypeOf<PeerMeshException>().With.Message.Contains("mesh open"));
        await lab.CloseAsync(1);
        Assert.That(() => PeerMesh.Open(second), Throws.TypeOf<PeerMeshException>().With.Message.Contains(lab.OptionsOf(1).LinkName));
        PeerMesh.Delete(second);
        Assert.That(await lab.AskAsync(2, 1), Does.StartWith("h1"));
        Assert.That(lab.Net.Exec("h1", "nft list tables"), Does.Contain(PeerMesh.TableName));
    }

    [Test]
    public async Task A_wireguard_go_that_hangs_is_restarted_and_named()
    {
        await using var lab = new NatLab(1, 2) { HangTimeout = TimeSpan.FromSeconds(4) };
        await lab.CloseAsync(1);
        lab.Open(1);
        lab.ApplyAll();
        await lab.AllUpAsync();
        if (Regex.Match(lab.Net.Exec("h1", "ss -ulpn sport = 7945"), @"pid=(\d+)") is not { Success: true, Groups: [_, var pid] })
        {
            // The kernel's WireGuard has no process that could hang.
            Assert.That(lab.Net.Exec("h1", "ip -details link"), Does.Contain("wireguard"));
            return;
        }

        List<string?> faults = [];
        lab.Meshes[1].Changed += () => faults.Add(lab.Meshes[1].Fault);
        lab.Net.Exec("h1", $"kill -STOP {pid.Value}");
        await lab.UntilAsync(() => lab.Meshes[1].GetPaths() is [_] && faults is [_, .., null], "it has been restarted");
        Assert.That(faults[0], Does.Contain("wireguard-go has not answered for 4 s"));
        Assert.That(await lab.AskAsync(1, 2), Does.StartWith("h2"));
    }

    [Test]
    public async Task Metrics_count_paths_and_relayed_bytes()
    {
        ConcurrentDictionary<string, double> seen = [];
        using var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, self) =>
            {
                if (instrument.Meter.Name == "SwarmNet.WireGuard")
                {
                    self.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Note(instrument, value, tags));
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Note(instrument, value, tags));
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Note(instrument, value, tags));
        listener.Start();
        await using var lab = new NatLab(1, 3, 5) { Describe = static member => member with { Name = $"host{member.Number}" } };
        lab.ApplyAll();
        string[] wanted = ["paths relayed", "path.changes relayed", "handshake.age host5", "io relayed", "io direct", "relayed "];
        await lab.UntilAsync(
            () =>
            {
                listener.RecordObservableInstruments();
                return wanted.All(name => seen.ContainsKey($"swarmnet.wireguard.{name}"));
            },
            "each metric has counted");

        void Note(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags) =>
            _ = value > 0 && seen.TryAdd($"{instrument.Name} {(tags.IsEmpty ? "" : tags[0].Value)}", value);
    }

    [Test]
    public async Task Strict_mode_refuses_clear_text_other_ports_and_removed_peers()
    {
        await using var lab = new NatLab(1, 2);
        lab.Net.ServeTcp(lab.Net["h1"], 22, "ssh");
        lab.Net.Exec("h1", "ip route add default dev eth0");
        lab.Meshes[1].Apply(lab.PlanOf(1, PeerMeshMode.Accept));
        Assert.That(await TestNet.AskTcp(lab.Net["h2"], "203.0.113.1", NatLab.Port), Does.StartWith("h1"));
        lab.ApplyAll();
        await lab.AllUpAsync();
        Assert.That(await TestNet.AskTcp(lab.Net["h2"], "203.0.113.1", 22), Does.StartWith("ssh"), "other ports keep their route");
        lab.Net.Exec("r3", "nft flush ruleset");
        Assert.That(
            await Task.WhenAll(ConnectsAsync(lab, "r3", "203.0.113.1", NatLab.Port), ConnectsAsync(lab, "h2", "247.0.0.1", 22)),
            Is.All.False);
        await lab.UntilAsync(HasCounted, "the clear text is counted");
        lab.ApplyAll();
        Assert.That(HasCounted(), "a table that is right is not written again");

        lab.Hosts = [1];
        lab.ApplyAll();
        Assert.That(await ConnectsAsync(lab, "h2", "203.0.113.1", NatLab.Port), Is.False);

        bool HasCounted() => !lab.Net.Exec("h1", $"nft list counter ip {PeerMesh.TableName} clear_text")
            .Contains("packets 0 ", StringComparison.Ordinal);
    }

    [Test]
    public async Task It_fails_closed_and_repairs_what_others_remove_or_put_ahead()
    {
        await using var lab = new NatLab(1, 2);
        lab.ApplyAll();
        await lab.CloseAsync(2);
        string link = lab.OptionsOf(2).LinkName;
        const string Route = "ip route get 203.0.113.1 ipproto udp dport 7000";
        lab.Net.Script("h2", $"ip link delete {link}; nft flush ruleset; ! {Route}");

        // As wg-quick does it.
        lab.Net.Script("h2", "ip route add default dev eth0 table 51820; ip rule add not fwmark 51820 table 51820");
        Assert.That(lab.Net.Exec("h2", Route), Does.Contain("eth0"));
        await lab.UntilAsync(() => !File.Exists($"/var/run/wireguard/{link}.sock"), "wireguard-go has ended");
        lab.Open(2);
        lab.ApplyAll();
        Assert.That(lab.Net.Exec("h2", Route), Does.Contain(link));
        lab.Net.Script("h2", $"ip link delete {link}; nft flush ruleset");
        await lab.UntilAsync(
            () => lab.Net.Exec("h2", "ip route show table all").Contains($"default dev {link}", StringComparison.Ordinal), "repaired");
        Assert.That(await lab.AskAsync(2, 1), Does.StartWith("h1"));

        await lab.CloseAsync(2);
        PeerMesh.Delete(lab.OptionsOf(2));
        Assert.That(lab.Net.Script("h2", "ip link; ip rule; ip route show table all; nft list ruleset"),
            Does.Not.Match($"{link}|2234[34]|swarmnet"));
    }

    /// <summary>When it starts, systemd-networkd removes the routes without a link of all other owners.</summary>
    [Test]
    public async Task The_route_that_stops_clear_text_belongs_to_the_kernel()
    {
        await using var lab = new NatLab(1, 2);
        lab.ApplyAll();
        bool IsOfKernel() => lab.Net.Exec("h2", "ip route show table 22343 proto kernel").Contains("blackhole", StringComparison.Ordinal);
        Assert.That(IsOfKernel(), Is.True);

        await lab.CloseAsync(2);
        lab.Net.Exec("h2", "ip route replace blackhole default table 22343 metric 1 proto boot");
        lab.Open(2);
        lab.ApplyAll();
        Assert.That(IsOfKernel(), Is.True);
    }

    [Test]
    public async Task A_taken_port_and_contradictory_members_are_named()
    {
        await using var lab = new NatLab(1, 2);
        PeerMeshPlan plan = lab.PlanOf(1);
        Assert.That(
            () => lab.Meshes[1].Apply(
                plan with { Members = [plan.Members[0], plan.Members[1] with { Addresses = plan.Members[0].Addresses }] }),
            Throws.ArgumentException.With.Message.Contains("Two members have the address 203.0.113.1"));
        using (Socket other = TestNet.OpenSocket(lab.Net["h1"], SocketType.Dgram))
        {
            other.Bind(new IPEndPoint(IPAddress.Any, PeerMeshOptions.DefaultPort));
            Assert.That(() => lab.Meshes[1].Apply(plan), Throws.TypeOf<PeerMeshException>().With.Message.Contains("port 7945/udp"));
        }

        lab.Meshes[2].Apply(lab.PlanOf(2));
        await lab.UntilAsync(() => lab.Meshes[1].Fault is null && lab.Path(1, 2).IsUp == true, "it has recovered");
    }

    /// <summary>All hosts rotate at once, while each pings the others ten times a second. The homes need the relay.</summary>
    internal static async Task AssertRotationsLoseNothingAsync(NatLab lab, int rotations, int busyThreads)
    {
        lab.AddDelay();
        lab.ApplyAll();
        await lab.AllUpAsync();
        await lab.UntilAsync(() => lab.Path(3, 5) is { Relay: 1, RoundTrip.TotalMilliseconds: >= 150 }, "the path is relayed and delayed");
        using var pings = new Pings(lab, busyThreads);
        for (int rotation = 0; rotation < rotations; rotation++)
        {
            await lab.RotateAsync();
        }

        pings.Stop();
        try
        {
            await TestNet.Until(() => pings.Answered == pings.Sent, TestNet.Patience, "every ping has its reply");
        }
        finally
        {
            TestContext.Out.WriteLine($"{pings.Answered} of {pings.Sent} answered, the slowest in {pings.Longest.TotalMilliseconds:F0} ms");
            TestContext.Out.WriteLine($"Unanswered: {pings.DescribeUnanswered()}");
        }
    }

    internal static async Task AssertBestPathsAsync(NatLab lab)
    {
        lab.ApplyAll();
        await lab.AllUpAsync();
        await lab.UntilAsync(
            () => $"{lab.Path(3, 4).Endpoint} {lab.Path(3, 6).Endpoint?.Address}" == "192.168.1.4:7945 203.0.113.6"
                && lab.Path(5, 1).Relay is null && lab.Path(5, 3) is { Relay: 1 or 2, Mtu: 1360, LastHandshake: not null },
            "the LAN and the punched hole are used");
        await AssertAllAnswerAsync(lab);
    }

    internal static async Task AssertAllAnswerAsync(NatLab lab)
    {
        foreach ((int from, int to) in lab.Hosts.SelectMany(from => lab.Hosts.Where(to => to != from).Select(to => (from, to))))
        {
            Assert.That(await lab.AskAsync(from, to), Does.StartWith($"h{to}").And.Contain($"{NatLab.Announced(from)}"));
        }
    }

    private static async Task<bool> ConnectsAsync(NatLab lab, string from, string address, int port)
    {
        using Socket socket = lab.Net[from].CreateSocket(IPAddress.Parse(address).AddressFamily, SocketType.Stream);
        Task connecting = socket.ConnectAsync(IPAddress.Parse(address), port);
        await connecting.WaitAsync(TimeSpan.FromSeconds(1)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return connecting.IsCompletedSuccessfully;
    }
}
