using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Bpf;
using SwarmNet.Overlay.Balancing.Sockets;
using SwarmNet.Overlay.Kernel;
using static Tmds.Linux.LibC;

namespace SwarmNet.Overlay.Balancing;

/// <summary>The balancer by BPF: what all do, and what only this one does.</summary>
[TestFixture(false)]
[TestFixture(true)]
public sealed class SocketBalancerTests(bool ipv6) : ServiceBalancerTests(BalancerKind.Bpf, ipv6)
{
    private SocketBalancer Shared => (SocketBalancer)Balancer;

    [Test]
    public async Task Nothing_is_tracked_though_names_are_redirected_too()
    {
        Net.ServeUdp(Net["client"], 53, "own");
        Net.ServeUdp(Net["client"], 40001, "udp", "127.0.0.11");
        Net.ServeTcp(Net["client"], 40002, "tcp", "127.0.0.11");
        Net.ServeUdp(Net["client"], 40003, "new", "127.0.0.11");
        var server = new IPEndPoint(IPAddress.Parse("127.0.0.11"), 53);
        using DnsRedirect redirect = DnsRedirect.Open(Net["client"], Hooks);
        redirect.Set(server.Address, 40001, 40002);
        Balancer.SetServices([Service(Vip, 11)]);
        using Socket unconnected = TestNet.OpenSocket(Net["client"], SocketType.Dgram), connected = TestNet.OpenSocket(Net["client"], SocketType.Dgram);
        connected.Connect(server);
        unconnected.SendTo([1], server);
        Assert.That((await unconnected.ReceiveFromAsync(new byte[64], server).WaitAsync(TestNet.Patience)).RemoteEndPoint, Is.EqualTo(server));
        Assert.That(await TestNet.AskUdp(connected), Does.StartWith("udp"));
        Assert.That(await TestNet.AskTcp(Net["client"], "127.0.0.11", 53), Does.StartWith("tcp"));
        Assert.That(await TestNet.AskUdp(Net["client"], "127.0.0.1", 53), Does.StartWith("own"));
        Assert.That(await TestNet.AskTcp(Net["client"], Vip, 80), Does.StartWith("b1"));
        Assert.That(Net.Exec("client", "conntrack -C").Trim(), Is.EqualTo("0"));

        redirect.Set(server.Address, 40003, 40002);
        Assert.That((await TestNet.AskUdp(connected), await TestNet.AskUdp(unconnected, "127.0.0.11", 53)), Is.EqualTo(("new 127.0.0.1", "new 127.0.0.1")));
        Hooks!.Maps.Resolvers.Remove(Net["client"].Cookie);
        Assert.That(string.Join('|', redirect.Repair()), Is.EqualTo("map swarm_resolvers differed in 1 entry"));
        Assert.That(redirect.Repair(), Is.Empty);
        redirect.Delete();
        Assert.That(await TestNet.AskUdp(Net["client"], "127.0.0.11", 53), Does.StartWith("own"));
    }

    [Test]
    public async Task A_socket_that_was_connected_under_the_nf_tables_redirect_follows_the_resolver_to_its_new_port()
    {
        Net.ServeUdp(Net["client"], 40001, "old", "127.0.0.11");
        Net.ServeUdp(Net["client"], 40003, "new", "127.0.0.11");
        var server = new IPEndPoint(IPAddress.Parse("127.0.0.11"), 53);
        using (DnsRedirect earlier = DnsRedirect.Open(Net["client"]))
        {
            earlier.Set(server.Address, 40001, 0);
        }

        using Socket connected = TestNet.OpenSocket(Net["client"], SocketType.Dgram);
        connected.Connect(server);
        Assert.That(await TestNet.AskUdp(connected), Does.StartWith("old"));

        using DnsRedirect redirect = DnsRedirect.Open(Net["client"], Hooks);
        redirect.Set(server.Address, 40003, 0);
        Assert.That(await TestNet.AskUdp(connected), Does.StartWith("new"));
        Assert.That(await TestNet.AskUdp(Net["client"], "127.0.0.11", 53), Does.StartWith("new"));
    }

    [Test]
    public async Task A_client_whose_real_address_is_a_VIP_here_gets_its_answer()
    {
        Balancer.SetServices([Service(Vip, 11)]);
        await TestNet.AskUdp(Net["b2"], $"{Ip(1)}", 80); // neighbour discovery from a VIP would get no answer
        Net.Exec("b2", $"ip address add {Vip} dev eth0{(Vip.Contains(':', StringComparison.Ordinal) ? " nodad" : "")}");
        using Socket socket =
            TestNet.OpenSocket(Net["b2"], SocketType.Dgram, Ip(1).AddressFamily == AddressFamily.InterNetwork ? AF_INET : AF_INET6);
        socket.Bind(new IPEndPoint(IPAddress.Parse(Vip), 0));
        Assert.That(await TestNet.AskUdp(socket, $"{Ip(1)}", 80), Is.EqualTo($"client {Vip}"));
        Assert.That(await TestNet.AskUdp(Net["client"], Vip, 80), Does.StartWith("b1"));
    }

    [Test]
    public void Connections_to_a_backend_that_has_left_end_with_the_shared_walk(
        [Values("time", "return", "repair", "dispose")] string cause)
    {
        var clock = new StillClock();
        Shared.RemoveClient(Net["client"]);
        using SocketBalancer sharing = SocketBalancer.Open(Hooks!, "sharing", clock);
        sharing.SharesWalks = true;
        sharing.AddClient(Net["client"]);
        Socket first = ConnectTo(11, "b1"), second = ConnectTo(12, "b2", new Backend(Ip(11), 0));

        // The second departure waits a period after the walk for the first.
        sharing.SetServices([new VirtualService(IPAddress.Parse(Vip), [new Backend(Ip(12), 0), new Backend(Ip(13))])]);
        clock.Advance(20);
        sharing.SetServices([Service(Vip, 13)]);
        clock.Advance(199);
        Assert.That((IsAborted(first), IsAborted(second)), Is.EqualTo((true, false)));
        Action end = cause switch
        {
            "time" => () => clock.Advance(1),
            "return" => () => sharing.SetServices([Service(Vip, 12, 13)]),
            "repair" => () => sharing.Repair(),
            _ => sharing.Dispose,
        };
        end();
        Assert.That(IsAborted(second));

        Socket ConnectTo(int host, string name, params Backend[] drained)
        {
            Net.ServeTcp(Net[name], 81, "held", Any, hold: true);
            sharing.SetServices([new VirtualService(IPAddress.Parse(Vip), [new Backend(Ip(host)), .. drained])]);
            Socket socket = Net.Own(TestNet.OpenSocket(Net["client"], SocketType.Stream, Family));
            socket.Connect(IPAddress.Parse(Vip), 81);
            return socket;
        }

        static bool IsAborted(Socket socket) =>
            socket.Send([1], SocketFlags.None, out SocketError error) == 0 && error == SocketError.ConnectionAborted;
    }

    [Test]
    public async Task A_drained_backend_stays_marked_only_if_it_was_chosen()
    {
        Balancer.SetServices([Service(Vip, 11)]);
        await TestNet.AskTcp(Net["client"], Vip, 80);
        Balancer.SetServices([Service(Vip, 11, 12)]);
        Balancer.SetServices([new VirtualService(IPAddress.Parse(Vip), [new Backend(Ip(11), 0), new Backend(Ip(12), 0)])]);
        var marks = Hooks!.Maps.Services.ToList().Where(entry => entry.Key.Slot == ServiceKey.Member)
            .Select(entry => (entry.Key.Backend.ToIPAddress(), entry.Value.TcpUse > 0, entry.Value.UdpUse > 0));
        Assert.That(marks, Is.EquivalentTo(new[] { (Ip(11), true, false), (Ip(12), false, false) }));
    }

    [Test]
    public void A_connection_whose_place_is_taken_is_shown_and_ended_all_the_same_and_a_place_is_free_after_a_close()
    {
        var vip = new IPEndPoint(IPAddress.Parse(Vip), 81);
        Net.ServeTcp(Net["b1"], 81, "held", Any, hold: true);
        Balancer.SetServices([Service(Vip, 11)]);
        BpfMap<int, StreamChoice> places = Hooks!.Maps.Streams;
        using (Connect())
        {
            Assert.That(places.ToList().Count(static place => place.Value.Owner != 0), Is.EqualTo(1));
        }

        // A child that another test starts just now has copies of all descriptors for a moment.
        Assert.That(() => places.ToList().Count(static place => place.Value.Owner != 0), Is.Zero.After(10_000, 10));
        places.SetMany([.. Enumerable.Range(0, StreamChoice.Places)], [.. Enumerable.Repeat(new StreamChoice(ulong.MaxValue, default), StreamChoice.Places)]);
        using Socket late = Connect();
        using var same = new Socket(new SafeSocketHandle(late.Handle, ownsHandle: false));
        Assert.That(same.RemoteEndPoint, Is.EqualTo(vip));
        Balancer.SetServices([]);
        Assert.That(() => late.Send([1]), Throws.TypeOf<SocketException>().With.Property("SocketErrorCode").EqualTo(SocketError.ConnectionAborted));

        Socket Connect()
        {
            Socket socket = TestNet.OpenSocket(Net["client"], SocketType.Stream, Family);
            socket.Connect(vip);
            return socket;
        }
    }

    [Test]
    public void A_service_answers_ping_while_it_has_backends()
    {
        Balancer.SetServices([Service(Vip, 11), Service(Other, 12)]);
        Assert.That(Net.Exec("client", $"busybox ping -c 1 -s 3000 -W 10 {Vip}"), Does.Contain($"3008 bytes from {Vip}"));
        Balancer.SetServices([Service(Vip), Service(Other, 12)]);
        Assert.That(Net.Exec("client", "nft list ruleset"), Does.Contain(Other).And.Not.Contain(Vip).And.Not.Contain("swarmnet_balancer"));
    }

    [Test]
    public async Task Namespaces_share_one_table_and_strangers_do_not_see_it()
    {
        Balancer.SetServices([Service(Vip, 11)]);
        int entries = Hooks!.Maps.Services.ToList().Count;
        Shared.AddClient(Net["b2"]);
        using IServiceBalancer other = ServiceBalancer.Open(Net["b1"], hooks: Hooks);
        Assert.That(Hooks.Maps.Services.ToList(), Has.Count.EqualTo(entries));
        other.SetServices([Service(Vip, 12)]);
        Assert.That(await TestNet.AskTcp(Net["b2"], Vip, 80), Is.EqualTo($"b1 {Ip(12)}"));
        Assert.That(await TestNet.AskTcp(Net["b1"], Vip, 80), Is.EqualTo($"b2 {Ip(11)}"), "the same address is another service there");

        Shared.SetService(Service(Other, 13));
        Assert.That(await TestNet.AskTcp(Net["b2"], Other, 80), Does.StartWith("b3"));
        Shared.RemoveService(IPAddress.Parse(Other));
        Assert.That((RemoteOf("client", Vip), RemoteOf("client", Other), RemoteOf("b3", Vip)), Is.EqualTo(($"{Ip(11)}", Other, Vip)));
        Shared.RemoveClient(Net["b2"]);
        Assert.That(RemoteOf("b2", Vip), Is.EqualTo(Vip));
        Assert.That(Net.Exec("b2", "nft list ruleset"), Is.Empty);
        Assert.That(() => ServiceBalancer.Open(Net["b1"], hooks: Hooks), Throws.InvalidOperationException.With.Message.Contains("is open already"));
    }

    [Test]
    public async Task Sockets_of_both_families_and_of_multipath_tcp_reach_a_service_of_ipv4()
    {
        const int Mptcp = 262;
        Net["client"].SetSysctl("net.mptcp.enabled", "1"); // not every kernel's default
        var vip = IPAddress.Parse("10.0.1.200");
        Net.ServeTcp(Net["b1"], 82, "b1");
        Net.ServeUdp(Net["b1"], 82, "b1");
        Balancer.SetServices([new VirtualService(vip, [new Backend(IPAddress.Parse("10.0.1.11"))]), Service(Vip, 12)]);
        Assert.That(await TestNet.AskTcp(Net["client"], "10.0.1.200", 82, protocol: Mptcp), Does.StartWith("b1"));
        using Socket stream = TestNet.OpenSocket(Net["client"], SocketType.Stream, AF_INET6), datagrams = TestNet.OpenSocket(Net["client"], SocketType.Dgram, AF_INET6);
        var mapped = new IPEndPoint(vip.MapToIPv6(), 82);
        await stream.ConnectAsync(mapped);
        Assert.That(await stream.ReceiveAsync(new byte[64]), Is.Positive);
        datagrams.SendTo([1], mapped);
        Assert.That((await datagrams.ReceiveFromAsync(new byte[64], mapped).WaitAsync(TestNet.Patience)).RemoteEndPoint, Is.EqualTo(mapped));
    }

    [Test]
    public async Task A_socket_that_asks_a_service_and_its_backend_in_turn_hears_each_by_its_name()
    {
        Balancer.SetServices([Service(Vip, 11), Service(Other, 11)]);
        using Socket socket = TestNet.OpenSocket(Net["client"], SocketType.Dgram, Family);
        foreach (string address in new[] { Vip, $"{Ip(11)}", Vip, Other, Vip })
        {
            var to = new IPEndPoint(IPAddress.Parse(address), 80);
            socket.SendTo([1], to);
            Assert.That((await socket.ReceiveFromAsync(new byte[64], to).WaitAsync(TestNet.Patience)).RemoteEndPoint, Is.EqualTo(to));
        }

        Assert.That(Hooks!.GetDatagramFlows().Distinct(), Is.EqualTo(new[] { (Net["client"].Cookie, new IPEndPoint(Ip(11), 80)) }));
    }

    [Test]
    public async Task Sockets_that_libc_connects_to_sort_addresses_take_no_turns_and_datagrams_are_spread()
    {
        Balancer.SetServices([Service(Vip, 11, 12)]);
        HashSet<string> streams = [], datagrams = [];
        for (int i = 0; i < 40; i++)
        {
            datagrams.Add(RemoteOf("client", Vip));
            streams.Add(await TestNet.AskTcp(Net["client"], Vip, 80));
        }

        Assert.That((streams.Count, datagrams.Count), Is.EqualTo((2, 2)));
    }

    [Test]
    public async Task Sockets_that_are_not_bound_are_one_client_for_affinity()
    {
        Balancer.SetServices([Service(Vip, 11, 12, 13) with { Affinity = new ClientAffinity() }]);
        Dictionary<string, int> counts = await TestNet.CountTcp(Net["client"], Vip, 80, 10);
        Assert.That(counts, Has.Count.EqualTo(1));
        Assert.That(await TestNet.AskUdp(Net["client"], Vip, 80), Does.StartWith(counts.Keys.Single()));
    }

    [Test]
    public async Task What_is_remembered_runs_out()
    {
        VirtualService service = Service(Vip, 11) with { Affinity = new ClientAffinity { Timeout = TimeSpan.FromMinutes(1) }, Timeouts = new FlowTimeouts { Udp = TimeSpan.FromSeconds(30) } };
        Balancer.SetServices([service]);
        using Socket socket = TestNet.OpenSocket(Net["client"], SocketType.Dgram, Family);
        Assert.That(await TestNet.AskUdp(socket, Vip, 80), Does.StartWith("b1"));
        Balancer.SetServices([service with { Backends = [new Backend(Ip(11)), new Backend(Ip(12), int.MaxValue)] }]);
        Age(Hooks!.Maps.Flows, 31);
        Assert.That(await TestNet.AskUdp(socket, Vip, 80), Does.StartWith("b1"), "the flow is forgotten, the client is not");
        Age(Hooks.Maps.Remembered, 61);
        Assert.That(await TestNet.AskTcp(Net["client"], Vip, 80), Does.StartWith("b2"));
        Assert.That(await TestNet.AskUdp(socket, Vip, 80), Does.StartWith("b1"), "now the other way round");
        Age(Hooks.Maps.Flows, 31);
        Assert.That(await TestNet.AskUdp(socket, Vip, 80), Does.StartWith("b2"));

        static void Age(BpfMap<FlowKey, FlowValue> map, int seconds) =>
            map.ToList().ForEach(flow => map[flow.Key] = flow.Value with { UsedNanoseconds = flow.Value.UsedNanoseconds - (seconds * 1_000_000_000L) });
    }

    [Test]
    public async Task The_connected_udp_socket_of_another_process_is_moved_and_one_that_cannot_be_found_is_ended()
    {
        Balancer.SetServices([Service(Vip, 11)]);
        string script = $"exec 3<>/dev/udp/{Vip}/80; while read -r; do printf x >&3; head -c 3 <&3; echo; done";
        using Process inside = Start(script), gone = Start($"exec 3<>/dev/udp/{Vip}/80; exec unshare -n bash -c 'echo left; read -r; printf x 2>&1 >&3'");
        try
        {
            Assert.That((await Ask(inside), await gone.StandardOutput.ReadLineAsync()), Is.EqualTo(("xb1", "left")));
            Balancer.SetServices([Service(Vip, 12)]);
            Assert.That(await Ask(inside), Is.EqualTo("xb2"));
            Assert.That(await Ask(gone), Does.Contain("write error"));
        }
        finally
        {
            inside.Kill(entireProcessTree: true);
            gone.Kill();
        }

        Process Start(string commands) =>
            Process.Start(new ProcessStartInfo("nsenter", [$"--net={Net["client"].Path}", "bash", "-c", commands]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;

        static async Task<string?> Ask(Process process)
        {
            await process.StandardInput.WriteLineAsync();
            return await process.StandardOutput.ReadLineAsync().WaitAsync(TestNet.Patience);
        }
    }

    [TestCase(4, "moved")]
    [TestCase(3, "ended")]
    public async Task A_socket_is_looked_for_among_a_bounded_number_of_descriptors(int bound, string fate)
    {
        Balancer.SetServices([Service(Vip, 11)]);
        string script = $"exec 3<>/dev/udp/{Vip}/80; echo ready; read -r; printf x >&3 && echo moved || echo ended";
        using Process client = Process.Start(new ProcessStartInfo("nsenter", [$"--net={Net["client"].Path}", "bash", "-c", script])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        try
        {
            Assert.That(await client.StandardOutput.ReadLineAsync(), Is.EqualTo("ready"));
            using var sockets = new ConnectedSockets(Net["client"], Hooks!.Maps, bound);
            sockets.Reconnect(static _ => true, static _ => true);
            await client.StandardInput.WriteLineAsync();
            Assert.That(await client.StandardOutput.ReadLineAsync(), Is.EqualTo(fate));
        }
        finally
        {
            client.Kill();
        }
    }

    [Test]
    public async Task A_socket_that_no_program_balances_brings_nf_tables_also_when_nobody_listened_then()
    {
        const int Experimental = 253; // RFC 3692
        Balancer.SetServices([Service(Vip, 11)]);
        Shared.AddClient(Net["b3"]);
        using Socket client = Raw("client"), b1 = Raw("b1"), b2 = Raw("b2");
        await TestNet.Until(() => HasNfTables("client"), TestNet.Patience, "the table is made");
        Assert.That(await Arrives(b1), Is.True);
        Balancer.SetServices([Service(Vip, 12)]);
        Assert.That((await Arrives(b2), HasNfTables("b3")), Is.EqualTo((true, false)));
        Assert.That(Balancer.Repair(), Is.Empty);

        Stop();
        using (Socket early = Raw("b3"))
        {
            Assert.That(() => early.SendTo([1], new IPEndPoint(IPAddress.Parse(Vip), 0)), Throws.TypeOf<SocketException>(), "dropped, not left to ask the wire for that address");
        }

        ((SocketBalancer)StartAgain()).AddClient(Net["b3"]);
        Assert.That(Net.Exec("b3", "nft list ruleset"), Does.Contain($"{Ip(12)}"));

        Socket Raw(string ns) => new(new SafeSocketHandle(Net[ns].OpenSocket(Family, SOCK_RAW, Experimental).Release(), ownsHandle: true));

        bool HasNfTables(string ns) => Net.Exec(ns, "nft list ruleset") is var rules && rules.Contains("swarmnet_balancer") && rules.Contains($"{Ip(11)}");

        async Task<bool> Arrives(Socket at)
        {
            client.SendTo([1], new IPEndPoint(IPAddress.Parse(Vip), 0));
            return await at.ReceiveAsync(new byte[64]).WaitAsync(TestNet.Patience) > 0;
        }
    }

    [Test]
    public async Task What_somebody_else_changed_is_repaired_and_named()
    {
        Balancer.SetServices([Service(Vip, 11), Service(Other, 12)]);
        await TestNet.AskTcp(Net["client"], Vip, 80);
        Assert.That(Balancer.Repair().Concat(Hooks!.Repair()), Is.Empty, "turns that were taken are no drift");
        (ServiceKey slot, ServiceValue value) = Hooks.Maps.Services.ToList().Single(entry => entry.Key.Slot == 0 && entry.Value.Data == Address.Of(Ip(11)));
        Hooks.Maps.Services[slot] = value with { Data = Address.Of(Ip(13)) };
        Hooks.Maps.Services[slot with { Vip = default }] = value;
        Hooks.Maps.Clients.Remove(Net["client"].Cookie);
        BpfAttachType hook = Family == AF_INET6 ? BpfAttachType.CgroupInet6Connect : BpfAttachType.CgroupInet4Connect;
        using (BpfLink link = BpfLink.Find(Path.Combine(HooksFolder, $"{hook}"))!)
        {
            link.Detach();
        }

        File.Delete(Path.Combine(HooksFolder, "swarm_flows"));
        string report = "map swarm_services of the balancer differed in 2 entries|map swarm_clients of the balancer lacked the namespace|"
            + $"program for {hook} was not attached|pin {HooksFolder}/swarm_flows was missing";
        Assert.That(Repair(inspectOnly: true), Is.EqualTo(report));
        Assert.That(Repair(inspectOnly: false), Is.EqualTo(report), "looking changed nothing");
        Net.Exec("client", "nft flush ruleset");
        Assert.That(Repair(inspectOnly: false), Is.EqualTo("table swarmnet_echo was missing"));
        Assert.That(Repair(inspectOnly: false), Is.Empty);
        Stop();
        Assert.That(await TestNet.AskTcp(Net["client"], Vip, 80), Does.StartWith("b1"));
        StartAgain();

        string Repair(bool inspectOnly) => string.Join('|', Balancer.Repair(inspectOnly).Concat(Hooks.Repair(inspectOnly)));
    }

    [Test]
    public async Task A_change_that_a_process_left_half_done_is_finished_and_what_nobody_sees_any_more_goes()
    {
        Balancer.SetServices([Service(Vip, 11, 12)]);
        using (IServiceBalancer lost = ServiceBalancer.Open(Net["b3"], hooks: Hooks))
        {
            lost.SetServices([Service(Other, 11)]);
        }

        Hooks!.Maps.Services.Remove(Hooks.Maps.Services.ToList().Single(static entry => entry.Key.Slot == 1).Key);
        Stop();
        StartAgain();
        Assert.That(Hooks.Forget(cookie => cookie != Net["client"].Cookie), Is.EqualTo(1));
        Assert.That((Hooks.Maps.Services.ToList().Count, Hooks.Maps.Clients.ToList().Count), Is.EqualTo((5, 1)));
        Assert.That((await TestNet.CountTcp(Net["client"], Vip, 80, 4)).Values, Is.EqualTo(new[] { 2, 2 }));
    }

    [Test]
    public async Task Services_that_do_not_fit_go_by_nf_tables_with_their_connections_and_over_a_restart_and_come_back()
    {
        using var small = SocketHooks.Open(capacity: 8);
        using var hog = SocketBalancer.Open(small, "hog");
        using var balancer = SocketBalancer.Open(small, "victim");
        List<int> told = [];
        balancer.Overflowed += told.Add;
        balancer.AddClient(Net["b3"]);
        Net.ServeTcp(Net["b1"], 81, "held", Any, hold: true);
        hog.SetServices([Service(Other, 11, 12)]);
        balancer.SetServices([Service(Vip, 11)]);
        using Socket before = Connect(), datagrams = TestNet.OpenSocket(Net["b3"], SocketType.Dgram, Family);
        datagrams.Connect(IPAddress.Parse(Vip), 80);

        balancer.SetServices([Service(Vip, 11, 12)]);
        Assert.That((told, small.Maps.Services.ToList().Count), Is.EqualTo((new[] { 1 }, 5)));
        Assert.That((await TestNet.CountTcp(Net["b3"], Vip, 80, 4)).Values, Is.EqualTo(new[] { 2, 2 }));
        Assert.That((before.Send([1]), await TestNet.AskUdp(datagrams)), Is.EqualTo((1, $"b1 {Ip(13)}")).Or.EqualTo((1, $"b2 {Ip(13)}")));

        // The small one fits, though it comes with one that does not.
        balancer.SetServices([Service(Vip, 11, 12) with { Affinity = new ClientAffinity() }, Service(Other, 12)]);
        balancer.AddClient(Net["b2"]);
        Assert.That((RemoteOf("b2", Vip), RemoteOf("b2", Other)), Is.EqualTo((Vip, $"{Ip(12)}")));
        Assert.That(Net.Exec("b2", "nft list ruleset"), Does.Contain($"{Ip(11)}"));
        Assert.That(balancer.Repair(inspectOnly: true), Is.Empty);

        balancer.Dispose();
        using var next = SocketBalancer.Open(small, "victim");
        next.AddClient(Net["b3"]);
        Assert.That(await TestNet.AskTcp(Net["b3"], Vip, 80), Does.StartWith("b"));
        hog.Delete();
        next.SetServices([Service(Vip, 11), Service(Other, 12)]);
        Assert.That((RemoteOf("b3", Vip), before.Send([1])), Is.EqualTo(($"{Ip(11)}", 1)));

        Socket Connect()
        {
            Socket socket = TestNet.OpenSocket(Net["b3"], SocketType.Stream, Family);
            socket.Connect(IPAddress.Parse(Vip), 81);
            return socket;
        }
    }

    protected override string State() => $"{Net.Exec("client", "nft list ruleset")}{Hooks!.Maps.Services.ToList().Count} {Hooks.Maps.Clients.ToList().Count}";

    /// <summary>Where the packets of a UDP socket that is connected to this address would go.</summary>
    private string RemoteOf(string ns, string address)
    {
        using Socket socket = TestNet.OpenSocket(Net[ns], SocketType.Dgram, Family);
        socket.Connect(IPAddress.Parse(address), 9);
        using var diag = Netlink.SockDiag.SockDiagSocket.Open(Net[ns]);
        return $"{diag.GetSockets(ProtocolType.Udp, where: entry => entry.Remote.Port == 9 && entry.Local.Equals(socket.LocalEndPoint)).Single().Remote.Address}";
    }
}
