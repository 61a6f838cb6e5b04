using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.WireGuard;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.WireGuard;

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

    [Test]
    [Category("Long")]
    public async Task Keys_rotate_without_loss()
    {
        // All hosts rotate at once, while each pair exchanges echoes.
        await using var lab = new NatLab(1, 3, 5);
        lab.ApplyAll();
        await lab.AllUpAsync();
        var flows = (from source in lab.Hosts
                     from target in lab.Hosts
                     where source < target
                     select (Socket: lab.Net.Own(Icmp(lab.Net[$"h{source}"])), Target: target))
            .ToList();
        flows.ForEach(static flow => flow.Socket.Connect(PeerMesh.AddressOf((ushort)flow.Target), 0));
        byte[] echo = [8, 0, 0xf7, 0xff, 0, 0, 0, 0];
        int[] replies = new int[flows.Count];
        int sent = 0;
        Array.ForEach(lab.Hosts, host => lab.NextKeys[host] = WireGuardSecret.Generate());
        lab.ApplyAll();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (int after = 0; after < 20 && sent < 2000 && await pace.WaitForNextTickAsync(); sent++)
        {
            flows.ForEach(flow => flow.Socket.Send(echo));
            after += lab.Hosts.All(host => lab.Meshes[host].PrivateKey == lab.NextKeys[host]) ? 1 : 0;
            Count();
        }

        await lab.UntilAsync(() => Count().All(count => count == sent), "every echo has its reply");
        Assert.That(lab.Hosts.Select(host => lab.Meshes[host].PrivateKey), Is.EqualTo(lab.Hosts.Select(host => lab.NextKeys[host])));

        // The plan that a restarted process has stored may be older than the change.
        await lab.CloseAsync(3);
        lab.Open(3);
        lab.ApplyAll();
        Assert.That(lab.Meshes[3].PrivateKey, Is.EqualTo(lab.NextKeys[3]));
        await AssertAllAnswerAsync(lab);

        static Socket Icmp(Linux.NetworkNamespace ns) => ns.CreateSocket(AddressFamily.InterNetwork, SocketType.Raw, ProtocolType.Icmp);

        int[] Count()
        {
            byte[] packet = new byte[200];
            foreach ((int i, (Socket socket, _)) in flows.Index())
            {
                while (socket.Available > 0)
                {
                    replies[i] += socket.Receive(packet) == 20 + echo.Length && packet[20] == 0 ? 1 : 0;
                }
            }

            return replies;
        }
    }

    [Test]
    public async Task Strict_mode_refuses_clear_text_other_ports_and_removed_peers()
    {
        await using var lab = new NatLab(1, 2);
        lab.Net.ServeTcp(lab.Net["h1"], 22, "ssh");
        lab.Meshes[1].Apply(lab.PlanOf(1, PeerMeshMode.Accept));
        Assert.That(await TestNet.AskTcp(lab.Net["h2"], "203.0.113.1", NatLab.Port), Does.StartWith("h1"));
        lab.ApplyAll();
        await lab.AllUpAsync();
        Assert.That(await TestNet.AskTcp(lab.Net["h2"], "203.0.113.1", 22), Does.StartWith("ssh"), "other ports keep their route");
        lab.Net.Exec("r3", "nft flush ruleset");
        Assert.That(
            await Task.WhenAll(ConnectsAsync(lab, "r3", "203.0.113.1", NatLab.Port), ConnectsAsync(lab, "h2", "247.0.0.1", 22)),
            Is.All.False);
        Assert.That(lab.Net.Exec("h1", $"nft list counter ip {PeerMesh.TableName} clear_text"), Does.Not.Contain("packets 0 "));

        lab.Hosts = [1];
        lab.ApplyAll();
        Assert.That(await ConnectsAsync(lab, "h2", "203.0.113.1", NatLab.Port), Is.False);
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
            Assert.That(() => lab.Meshes[1].Apply(plan), Throws.TypeOf<OverlayException>().With.Message.Contains("port 7945/udp"));
        }

        lab.Meshes[2].Apply(lab.PlanOf(2));
        await lab.UntilAsync(() => lab.Meshes[1].Fault is null && lab.Path(1, 2).IsUp == true, "it has recovered");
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
        using Socket socket = TestNet.OpenSocket(lab.Net[from], SocketType.Stream);
        Task connecting = socket.ConnectAsync(IPAddress.Parse(address), port);
        await connecting.WaitAsync(TimeSpan.FromSeconds(1)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return connecting.IsCompletedSuccessfully;
    }
}
