using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Acceleration;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Mesh;
using static SwarmNet.Overlay.Policy.PolicyLab;

namespace SwarmNet.Overlay.Policy;

/// <summary>Task 11 is the server "db". Tasks 12 and 13 are "api", on the other and on the same host, and 14 and 15 are "other".</summary>
[Category("Kernel")]
[TestFixture(false)]
[TestFixture(true)]
public sealed class NetworkPolicyTests(bool fastPath)
{
    private static readonly IPAddress _outside = IPAddress.Parse("10.99.0.50");
    private static readonly Workload _db = new("db") { Accept = [new("api")] }, _api = new("api") { Accept = [] }, _other = new("other");

    [Test]
    public void A_task_sends_only_from_its_own_address()
    {
        using PolicyLab lab = Start(11, 12, 14, 15);
        lab.Apply([_db with { Accept = [new(null)] }, _api, _other]);
        foreach ((int task, Func<int, IPAddress> address, string link) in
            (List<(int, Func<int, IPAddress>, string)>)[(14, App, "eth3"), (15, App, "eth3"), (15, App6, "eth3"), (14, Ingress, "eth1")])
        {
            Socket server = lab.Udp(lab[11], address(11));
            Assert.That(FastPathLab.Arrives(lab.Udp(lab[task], address(task)), server, expected: true));
            lab.Net.Exec($"task{task}", $"ip address add {address(12)} dev {link} {(address == App6 ? "nodad" : "")}");
            Assert.That(FastPathLab.Arrives(lab.Udp(lab[task], address(12)), server, expected: false), Is.False, $"{address(12)}");
            Assert.That(lab.Policies[HostOf(task)].GetDenials(), Has.Member(new PolicyDenial("other", null, address(12), 0, 0, false, 1)));
        }
    }

    [Test]
    public async Task Replies_fragments_errors_and_pings_pass()
    {
        using PolicyLab lab = Start(11, 12, 14);
        lab.Apply([_db, _api with { Egress = [new(IPNetwork.Parse("10.99.0.50/32"))] }, _other]);
        foreach (Func<int, IPAddress> address in (Func<int, IPAddress>[])[App, App6])
        {
            await FastPathLab.ExchangeAsync(await lab.ConnectAsync(lab[12], lab[11], address(11)));
            (Socket client, Socket server) = (lab.Udp(lab[12], address(12)), lab.Udp(lab[11], address(11)));
            Assert.That(FastPathLab.Arrives(server, client, expected: false), Is.False, "before the question");
            Assert.That(FastPathLab.Arrives(client, server, expected: true, length: 9000));
            Assert.That(FastPathLab.Arrives(server, client, expected: true, length: 9000));
            Assert.That(FastPathLab.Arrives(lab.Udp(lab[14], address(14)), server, expected: false, length: 9000), Is.False);
            Assert.That(await PingAsync(lab, 12, address(11), TestNet.Patience));
            Assert.That(await PingAsync(lab, 11, address(12), TimeSpan.FromMilliseconds(100)), Is.False);
        }

        foreach (IPAddress server in (IPAddress[])[App(11), App6(11), _outside])
        {
            using Socket socket = lab[12].CreateSocket(server.AddressFamily, SocketType.Dgram);
            socket.Connect(server, 9);
            Assert.That(() => TestNet.AskUdp(socket), Throws.TypeOf<SocketException>(), $"port unreachable from {server}");
        }
    }

    [Test]
    public async Task A_revoked_connection_ends()
    {
        using PolicyLab lab = Start(11, 12, 13);
        lab.Apply([_db, _api]);
        (Socket Client, Socket Server)[] revoked =
        [
            await lab.ConnectAsync(lab[12], lab[11], App(11)), await lab.ConnectAsync(lab[13], lab[11], App6(11)),
            await lab.ConnectAsync(lab[12], lab[11], Ingress(11)), await lab.ConnectAsync(lab[13], lab.Net["outside"], _outside),
        ];
        var kept = await lab.ConnectAsync(lab[12], lab[13], App(13));
        (Socket client, Socket server) = (lab.Udp(lab[12], App(12)), lab.Udp(lab[11], App(11)));
        Assert.That(FastPathLab.Arrives(client, server, expected: true));

        // Only the server's host learns of it. The client is open, so that the server's packets would be allowed as a new flow.
        lab.Apply([_db with { Accept = [] }, _api with { Accept = null, Egress = [] }], onlyHost: 0);
        await TestNet.Until(() => !FastPathLab.Arrives(client, server, expected: false), TestNet.Patience, "the flow is dropped");
        Assert.That(FastPathLab.Arrives(server, client, expected: false), Is.False);
        lab.Policies[0].CloseDenied();
        foreach (Socket end in revoked.SelectMany(static connection => (Socket[])[connection.Client, connection.Server]))
        {
            Assert.That(() => end.ReceiveAsync(new byte[1]).WaitAsync(TestNet.Patience), Throws.TypeOf<SocketException>());
        }

        await FastPathLab.ExchangeAsync(kept);
    }

    [Test]
    public async Task The_programs_alone_stop_a_busy_connection_that_is_revoked([Values(12, 13)] int task, [Values] bool onIngress)
    {
        using PolicyLab lab = Start(11, task);
        lab.Apply([_db, _api]);
        (Socket client, Socket server) = await lab.ConnectAsync(lab[task], lab[11], onIngress ? Ingress(11) : App(11));
        await FastPathLab.ExchangeAsync((client, server));

        lab.Apply([_db with { Accept = [] }, _api], onlyHost: 0);
        await TestNet.Until(IsStopped, TestNet.Patience, "the connection's packets are dropped");
        server.Send([1]);
        Assert.That(client.Poll(TimeSpan.FromMilliseconds(300), SelectMode.SelectRead), Is.False);

        bool IsStopped()
        {
            client.Send([1]);
            return !server.Poll(TimeSpan.FromMilliseconds(300), SelectMode.SelectRead) || server.Receive(new byte[1]) == 0;
        }
    }

    [Test]
    public async Task Connections_survive_the_first_policy_and_its_removal()
    {
        using var lab = new PolicyLab(fastPath);
        Array.ForEach([11, 12, 14], task => lab.AddTask(task, NameOf(task), isGuarded: false));
        var allowed = await lab.ConnectAsync(lab[12], lab[11], App(11));
        var denied = await lab.ConnectAsync(lab[14], lab[11], App(11));
        lab.Apply([_db, _api, _other]);
        Array.ForEach([11, 12, 14], task => lab.Guard(task, NameOf(task)));
        await MeshLab.CarryAsync(allowed.Server, allowed.Client);
        Assert.That(() => denied.Client.ReceiveAsync(new byte[1]).WaitAsync(TestNet.Patience), Throws.TypeOf<SocketException>());

        Array.ForEach([11, 12, 14], lab.Release);
        await FastPathLab.ExchangeAsync(allowed);
        await lab.ExpectAsync(true, 14, App(11));
        Assert.That(lab.Policies.Select(static policy => policy.HasGuards), Is.All.False);
        Assert.That(lab.Apps.SelectMany(static app => app.Inspect()), Is.Empty);
    }

    [Test]
    public async Task A_host_that_is_out_of_date_gives_a_reused_address_no_rights()
    {
        using PolicyLab lab = Start(11, 12);
        lab.Apply([_db, _api, _other]);
        await lab.ExpectAsync(true, 12, App(11));
        lab.Guard(12, "other");
        lab.Apply([_db, _api, _other], onlyHost: 1);
        await lab.ExpectAsync(false, 12, App(11));

        // And the other way round: the client's host takes the server for an open one.
        lab.Apply([_db, _api, _other], onlyHost: 0);
        lab.Apply([new("db"), _api, _other], onlyHost: 1);
        await lab.ExpectAsync(false, 12, App(11));
        await lab.ExpectAsync(false, 12, Ingress(11), isUdp: true);
    }

    [Test]
    public async Task It_outlives_its_process_and_a_new_fast_path()
    {
        using PolicyLab lab = Start(11, 12, 14);
        Workload[] workloads = [_db, _api, _other];
        lab.Apply(workloads);
        lab.Release(14);
        var connection = await lab.ConnectAsync(lab[12], lab[11], App(11));
        lab.Policies[0].Dispose();
        lab.Apps[0].Dispose();
        await CheckAsync();

        lab.Apps[0] = lab.OpenApp(lab.Hosts[0]);
        lab.Apps[0].UseFastPath(lab.Hosts[0].FastPath);
        lab.Apps[0].AttachEndpoint(lab[11], "eth3", App(11), address6: App6(11));
        lab.Apps[0].DeclareNoForwarding(App(11));
        await CheckAsync();

        lab.Policies[0] = NetworkPolicy.Open(lab.FolderOf(lab.Hosts[0]));
        Assert.That(lab.Policies[0].GetGuard(lab.Apps[0], App(11)), Is.EqualTo(PolicyMode.Deny));
        lab.Guard(11, "db");
        Assert.That(lab.Apply(workloads), Is.All.Zero);
        await CheckAsync();

        async Task CheckAsync()
        {
            await FastPathLab.ExchangeAsync(connection);
            await lab.ExpectAsync(true, 12, App(11));
            await lab.ExpectAsync(false, 14, App(11));
        }
    }

    [Test]
    public async Task An_interface_that_is_made_anew_is_guarded_and_filters_are_repaired()
    {
        using PolicyLab lab = Start(11, 13, 15);
        lab.Apply([_db, _api, _other with { Egress = [] }]);
        lab.Release(11);
        IPAddress gateway = lab.Hosts[0].Gateway.Attach(lab[15], "eth2");
        lab.Net.Script("task15", "ip link delete eth3; ip link delete eth2");
        lab.Apps[0].RepairEndpoint(lab[15], "eth3", App(15), address6: App6(15));
        lab.Hosts[0].Gateway.RepairAttached(lab[15], "eth2", gateway);
        await lab.ExpectAsync(false, 15, App(11));
        await lab.ExpectAsync(false, 15, _outside);
        await lab.ExpectAsync(true, 13, App(15), 81);

        Assert.That(lab.Policies[0].Repair(), Is.Empty);
        TestNet.ExecPath(lab.Apps[0].Namespace.Path!, "tc filter delete dev ep0a00020f ingress pref 1");
        Assert.That(lab.Policies[0].Repair().Select(static repair => repair.Subject), Is.EqualTo(["policy filter on ep0a00020f"]));
        await lab.ExpectAsync(false, 15, App(11));
    }

    [Test]
    public async Task Published_ports_stay_open_and_the_host_is_a_destination()
    {
        using PolicyLab lab = Start(11, 14);
        lab.Apply([_db with { Egress = [], Published = [Tcp(80)] }, _other]);
        foreach (TestHost host in lab.Hosts)
        {
            host.Mesh.SetPorts([new(ProtocolType.Tcp, 8080, [new PortBackend(Ingress(11), 80)]) { IsOnIngress = true }]);
            Assert.That(await TestNet.AskTcp(lab.Net["outside"], host.Ip, 8080), Is.EqualTo("hello 10.99.0.50"));
        }

        await lab.ExpectAsync(false, 14, Ingress(11));
        lab.Net.ServeTcp(lab.Hosts[0].Namespace, 80, "host");
        await lab.ExpectAsync(false, 11, lab.Hosts[0].Gateway.Gateway);
        await lab.ExpectAsync(true, 14, IPAddress.Parse(lab.Hosts[0].Ip));
        await FastPathLab.ExchangeAsync(await lab.ConnectAsync(lab.Hosts[0].Namespace, lab[11], lab.Hosts[0].Gateway.Attach(lab[11], "eth2")));
    }

    [Test]
    public async Task Audit_counts_each_connection_once_and_denies_none()
    {
        using PolicyLab lab = Start(11, 14, 15);
        lab.Apply([_db with { IsAudit = true, Egress = [] }, _api, _other]);
        await lab.ExpectAsync(true, 14, App(11));
        await lab.ExpectAsync(true, 15, App6(11));
        await lab.ExpectAsync(true, 11, _outside, 81, isUdp: true);
        Assert.That(lab.Policies.SelectMany(static policy => policy.GetDenials()), Is.EquivalentTo(
            [new PolicyDenial("other", "db", null, 6, 80, true, 2), new PolicyDenial("db", null, _outside, 17, 81, true, 1)]));

        lab.Apply([_db, _api, _other]);
        await lab.ExpectAsync(false, 14, App(11), isUdp: true);
        Assert.That(lab.Policies[1].GetDenials(), Is.EqualTo([new PolicyDenial("other", "db", null, 17, 80, false, 1)]));
    }

    [Test]
    public void A_new_task_changes_as_many_entries_with_ten_rules_as_with_ten_thousand()
    {
        using PolicyLab lab = Start(11);
        foreach ((int rules, int task) in (List<(int, int)>)[(10, 12), (10_000, 13)])
        {
            Workload[] workloads = [_api, _db with { Accept = [.. Enumerable.Range(0, rules).Select(static n => new AcceptRule($"c{n}"))] }];
            lab.Apply(workloads);
            lab.AddTask(task, "api");
            Assert.That(lab.Apply(workloads), Is.All.EqualTo(3), "one for each of its addresses");
        }
    }

    private static string NameOf(int task) => task switch { 11 => "db", 12 or 13 => "api", _ => "other" };

    private static async Task<bool> PingAsync(PolicyLab lab, int from, IPAddress to, TimeSpan timeout)
    {
        bool isIPv6 = to.AddressFamily == AddressFamily.InterNetworkV6;
        HostSysctl.Set(lab[from], "net.ipv4.ping_group_range", "0 0");
        using Socket socket = TestNet.OpenSocket(lab[from], SocketType.Dgram, isIPv6 ? 10 : 2, isIPv6 ? 58 : 1);
        await socket.SendToAsync(new byte[] { isIPv6 ? (byte)128 : (byte)8, 0, 0, 0, 0, 0, 0, 1 }, new IPEndPoint(to, 0));
        return socket.Poll(timeout, SelectMode.SelectRead);
    }

    private PolicyLab Start(params int[] tasks)
    {
        var lab = new PolicyLab(fastPath);
        try
        {
            Array.ForEach(tasks, task => lab.AddTask(task, NameOf(task)));
            return lab;
        }
        catch
        {
            lab.Dispose();
            throw;
        }
    }
}
