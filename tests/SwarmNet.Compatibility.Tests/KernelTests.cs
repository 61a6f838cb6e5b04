using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Compatibility.Tests;

/// <summary>
/// The forwarders of SwarmNet.Linux, SwarmNet.Netlink and SwarmNet.Overlay. A call in source code binds to the current overload, so the
/// obsolete overloads are selected through delegates with their exact signatures.
/// </summary>
[Category("Kernel")]
public sealed class KernelTests
{
    private DirectoryInfo _folder = null!;
    private NetworkNamespace _ns = null!;

    [SetUp]
    public void CreateNamespace()
    {
        _folder = Directory.CreateTempSubdirectory("swarmnet-compatibility-");
        _ns = NetworkNamespace.Create(Path.Combine(_folder.FullName, "first"));
    }

    [TearDown]
    public void DeleteNamespaces()
    {
        _ns.Dispose();
        Array.ForEach(_folder.GetFiles(), file => NetworkNamespace.Delete(file.FullName));
        _folder.Delete(recursive: true);
    }

    [Test]
    public void Epoll_watches_a_descriptor_from_the_former_bindings()
    {
        using var epoll = new Epoll();
        using FileDescriptor readable = Libc.eventfd(1, Libc.EFD_CLOEXEC).OrThrow("eventfd");
        ulong[] keys = new ulong[1];

        epoll.Add(readable, Libc.EPOLLIN, 42);

        Assert.That((epoll.Wait(keys, 0), keys[0]), Is.EqualTo((1, 42ul)));
    }

    [Test]
    public void Mount_flags_reach_the_kernel()
    {
        Action<string, string, string, ulong, string?> mount = MountTable.Mount;
        Action<string, ulong> setPropagation = MountTable.SetPropagation;
        string target = _folder.CreateSubdirectory("mount").FullName;

        mount("tmpfs", target, "tmpfs", Libc.MS_NOEXEC, "size=64k");
        try
        {
            setPropagation(target, Libc.MS_SHARED);
            string line = File.ReadLines("/proc/self/mountinfo").Single(line => line.Contains(target, StringComparison.Ordinal));
            Assert.That(line, Does.Contain("noexec").And.Contain("shared:").And.Contain("size=64k"));
        }
        finally
        {
            MountTable.Unmount(target);
        }
    }

    [Test]
    public void Tables_are_written_and_read_over_the_callers_socket()
    {
        using NetlinkSocket socket = NetlinkSocket.Open(Libc.NETLINK_NETFILTER, _ns);
        var table = new NfTable(NfFamily.Ip, "demo");
        Assert.That(NfTablesQuery.TableExists(socket, table), Is.False);
        uint generation = NfTablesQuery.GetGeneration(socket);

        NfElements elements = new NfTablesBatch().AddTable(table)
            .AddBaseChain(table, "output", NfChainType.Nat, NfHook.Output, NfPriority.DestinationNat)
            .AddSet(table, new NfSet { Name = "hosts", Key = NfType.Ipv4Address })
            .AddElements(table, "hosts");
        elements.Key([192, 0, 2, 1]);
        elements.End().Execute(socket);

        Assert.Multiple(() =>
        {
            Assert.That(NfTablesQuery.TableExists(socket, table), Is.True);
            Assert.That(NfTablesQuery.GetGeneration(socket), Is.Not.EqualTo(generation));
            Assert.That(NfTablesQuery.ListTables(socket, NfFamily.Ip), Is.EqualTo(new[] { "demo" }));
            Assert.That(NfTablesQuery.ListChains(socket, table), Is.EqualTo(new[] { "output" }));
            Assert.That(NfTablesQuery.ListSets(socket, table), Is.EqualTo(new[] { "hosts" }));
            Assert.That(NfTablesQuery.ListElements(socket, table, "hosts"), Has.Count.EqualTo(1));
            Assert.That(NfTablesQuery.GetObjects(socket, table), Is.Empty);
            Assert.That(NfTableSnapshot.Read(socket, table).Chains, Has.Count.EqualTo(1));
        });
    }

    [Test]
    public void A_redirected_query_leaves_a_flow_that_can_be_listed_and_deleted()
    {
        Func<NetworkNamespace, DnsRedirect> open = DnsRedirect.Open;
        using DnsRedirect redirect = open(_ns);
        Action<IPAddress, ushort, ushort> set = redirect.Set;
        var resolver = IPAddress.Parse("127.0.0.11");
        using Socket server = _ns.CreateSocket(AddressFamily.InterNetwork, SocketType.Dgram);
        using Socket client = _ns.CreateSocket(AddressFamily.InterNetwork, SocketType.Dgram);
        using NetlinkSocket socket = NetlinkSocket.Open(Libc.NETLINK_NETFILTER, _ns);
        server.Bind(new IPEndPoint(resolver, 5300));
        server.ReceiveTimeout = 30_000;

        set(resolver, 5300, 5301);
        client.SendTo([1], new IPEndPoint(resolver, 53));

        Assert.That(server.Receive(new byte[8]), Is.EqualTo(1));
        Assert.That(NfTablesQuery.GetRules(socket, new NfTable(NfFamily.Ip, DnsRedirect.TableName)), Is.Not.Empty);
        Assert.That((ConntrackTable.Count(socket), ConntrackTable.List(socket).Count), Is.EqualTo((1u, 1)));
        Assert.That(ConntrackTable.List(socket, new ConntrackFilter { OriginalDestinationPort = 54 }), Is.Empty);
        Assert.That(ConntrackTable.Delete(socket, new ConntrackFilter { OriginalDestinationPort = 53 }), Is.EqualTo(1));
        Assert.That(ConntrackTable.List(socket), Is.Empty);
    }

    [Test]
    public void A_balancer_translates_its_virtual_address()
    {
        Func<NetworkNamespace, BalancerKind?, IServiceBalancer> open = ServiceBalancer.Open;
        using IServiceBalancer balancer = open(_ns, BalancerKind.NfTables);
        var (vip, backend) = (IPAddress.Parse("127.0.0.100"), IPAddress.Parse("127.0.0.2"));
        using Socket server = _ns.CreateSocket(AddressFamily.InterNetwork, SocketType.Dgram);
        using Socket client = _ns.CreateSocket(AddressFamily.InterNetwork, SocketType.Dgram);
        server.Bind(new IPEndPoint(backend, 80));
        server.ReceiveTimeout = 30_000;

        balancer.SetServices([new VirtualService(vip, [new Backend(backend)])]);
        client.SendTo([1, 2], new IPEndPoint(vip, 80));

        Assert.That(server.Receive(new byte[8]), Is.EqualTo(2));
    }

    [Test]
    public void A_gateway_attaches_a_namespace_and_repairs_it()
    {
        using NetworkNamespace task = NetworkNamespace.Create(Path.Combine(_folder.FullName, "second"));
        using HostGateway gateway = HostGateway.Open(new() { Namespace = _ns, Subnet = IPv4Prefix.Parse("172.30.0.0/24") });
        Func<NetworkNamespace, string, IPAddress> attach = gateway.Attach;
        Func<NetworkNamespace, string, IPAddress, bool, IReadOnlyList<Repair>> repair = gateway.RepairAttached;
        using Rtnetlink links = Rtnetlink.Open(task);

        IPAddress address = attach(task, "eth1");
        Assert.That(repair(task, "eth1", address, true), Is.Empty);
        links.Execute(new RtnetlinkBatch().DeleteLink(links.GetLink("eth1").Index));

        Assert.That(repair(task, "eth1", address, false), Is.Not.Empty);
        Assert.That(links.GetAddresses().Select(entry => entry.Address), Does.Contain(address));
    }
}
