using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Floating.Tests;

/// <summary>Two hosts and a client on a bridge, each in a namespace of its own.</summary>
[TestFixture("192.0.2.", 24)]
[TestFixture("fd00::", 64)]
[Category("Kernel")]
[Parallelizable(ParallelScope.All)]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class FloatingHostTests(string prefix, int prefixLength)
{
    private const int Link = 10;

    private readonly List<NetworkNamespace> _namespaces = [];
    private readonly List<FloatingHost> _hosts = [];

    private IPAddress Floating => Own(9);

    [SetUp]
    public void Connect()
    {
        _namespaces.AddRange(Enumerable.Range(0, 3).Select(_ => NetworkNamespace.CreateUnpinned()));
        Change(2, new RtnetlinkBatch().AddLink(new BridgeSpec { Name = "lan", Index = Link }).SetUp(Link));
        foreach (var host in (int[])[0, 1])
        {
            var peer = new VethPeer { Name = $"port{host}", Namespace = _namespaces[2] };
            Change(host, new RtnetlinkBatch().AddLink(new VethSpec { Name = "eth0", Index = Link, Peer = peer }).SetUp(Link));
            Change(2, new RtnetlinkBatch().SetMaster(peer.Name, Link).SetUp(peer.Name));
        }

        Enumerable.Range(0, 3).ToList().ForEach(host => Give(host, Own(host)));
    }

    [TearDown]
    public void Disconnect()
    {
        _hosts.ForEach(host => host.Dispose());
        _namespaces.ForEach(ns => ns.Dispose());
    }

    [Test]
    public async Task The_client_follows_the_address_when_a_link_fails_and_when_a_host_leaves()
    {
        FloatingHost[] hosts = [Open(0), Open(1)];
        await UntilAsync(() => hosts.Any(IsHolder));
        var (first, second) = IsHolder(hosts[0]) ? (0, 1) : (1, 0);
        await AssertAnswersAsync(first);

        Change(2, new RtnetlinkBatch().SetDown($"port{first}"));
        await UntilAsync(() => IsHolder(hosts[second]));
        Assert.That(
            hosts[first].Status[0], Is.EqualTo(new FloatingStatus(Floating, false, FloatingObstacle.LinkDown, "the link eth0 is down")));
        await AssertAnswersAsync(second);

        Change(2, new RtnetlinkBatch().SetUp($"port{first}"));
        await hosts[second].LeaveAsync();
        await UntilAsync(() => IsHolder(hosts[first]));
        await AssertAnswersAsync(first);
        Assert.That((HasIt(second), hosts[first].Status[0].Problem), Is.EqualTo((false, "")));
    }

    [Test]
    public async Task A_suspended_host_goes_on_with_the_address_and_the_kernel_ends_it_otherwise()
    {
        var host = Open(0);
        await UntilAsync(() => IsHolder(host));
        host.Suspend(TimeSpan.FromSeconds(60));
        Assert.That(IsHolder(host = Open(0)), Is.True);

        host.Suspend(TimeSpan.FromSeconds(3));
        await UntilAsync(() => !HasIt(0));
    }

    [TestCase(2, "answers for it")]
    [TestCase(0, "an address of its own")]
    public async Task An_address_that_somebody_has_is_left_alone(int owner, string problem)
    {
        Give(owner, Floating);
        var host = Open(0);
        await UntilAsync(() => host.Status[0].Obstacle == FloatingObstacle.InUse);
        Assert.That(host.Status[0].Problem, Does.Contain(problem));
        host.Dispose();
        Assert.That((HasIt(0), HasIt(2)), Is.EqualTo((owner == 0, owner == 2)));
    }

    [Test]
    public void An_address_of_another_network_is_reported()
    {
        var host = Open(0);
        host.Apply(new FloatingAddress(IPAddress.Parse("198.51.100.1"), []));
        Assert.That(host.Status.Single().Obstacle, Is.EqualTo(FloatingObstacle.NoNetwork));
    }

    [Test]
    public async Task A_host_whose_claim_fails_gives_way()
    {
        var failing = Open(0, (_, _) => Task.FromException(new IOException("the provider refuses")));
        await UntilAsync(() => failing.Status[0].Problem == "its claim has failed: the provider refuses");
        var other = Open(1, (_, _) => Task.CompletedTask);
        await UntilAsync(() => IsHolder(other) && !HasIt(0));
        Assert.That(failing.Status[0], Has.Property("IsHeld").False.And.Property("Obstacle").EqualTo(FloatingObstacle.Failure));
    }

    [Test]
    public async Task A_duplicate_name_and_a_wrong_key_are_named()
    {
        FloatingHost[] hosts = [Open(0, name: "twin"), Open(1, name: "twin")];
        await UntilAsync(() => hosts.Count(IsHolder) == 1 && hosts[0].Status[0].Problem == $"the peer {Own(1)} is also named twin");

        var key = "another secret of the hosts"u8.ToArray();
        hosts[0].ChangeKey(key, TimeSpan.Zero);
        await UntilAsync(() => hosts[0].Status[0].Problem == $"the peer {Own(1)} signs its heartbeats with another key");
        await UntilAsync(() => hosts[1].Status[0].Obstacle == FloatingObstacle.WrongKey);

        hosts[1].ChangeKey(key, TimeSpan.Zero);
        await UntilAsync(() => hosts.All(host => host.Status[0].Obstacle == FloatingObstacle.DuplicateName) && HasIt(0) != HasIt(1));
    }

    [Test]
    public async Task The_address_is_no_source_after_the_host_has_got_its_own_again([Values] bool hadSubnet)
    {
        var own = new AddressEntry { Link = Link, Address = Own(0), PrefixLength = prefixLength, AddressFlags = AddressFlags.NoDad };
        var single = own with { PrefixLength = 8 * Own(0).GetAddressBytes().Length };
        if (!hadSubnet)
        {
            Replace(own);
        }

        var host = Open(0);
        await UntilAsync(() => IsHolder(host));
        Replace(hadSubnet ? own : single);

        // A host that had a subnet is corrected at the next renewal.
        await UntilAsync(() => !hadSubnet || Source().Equals(Own(0)));
        Assert.That(Source(), Is.EqualTo(Own(0)));
        await AssertAnswersAsync(0);

        void Replace(AddressEntry old) => Change(0, new RtnetlinkBatch().DeleteAddress(old).AddAddress(single)
            .ReplaceRoute(new RouteEntry { Destination = IPNetwork.Parse($"{prefix}0/{prefixLength}"), Link = Link }));

        IPAddress Source()
        {
            using var socket = _namespaces[0].CreateSocket(Floating.AddressFamily, SocketType.Dgram);
            socket.Connect(Own(2), 9);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
    }

    private static bool IsHolder(FloatingHost host) => host.Status[0].IsHeld;

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!condition())
        {
            await Task.Delay(20, patience.Token);
        }
    }

    private IPAddress Own(int host) => IPAddress.Parse($"{prefix}{host + 1}");

    private FloatingHost Open(int number, Func<IPAddress, CancellationToken, Task>? claim = null, string? name = null)
    {
        _hosts.Add(FloatingHost.Open(
            new() { Name = name ?? $"{number}", Key = new byte[16], Namespace = _namespaces[number], ClaimAsync = claim }));
        _hosts[^1].Apply(new FloatingAddress(Floating, [Own(1 - number)]));
        return _hosts[^1];
    }

    private void Change(int host, RtnetlinkBatch batch)
    {
        using var routes = Rtnetlink.Open(_namespaces[host]);
        routes.Execute(batch);
    }

    private void Give(int host, IPAddress address) => Change(host, new RtnetlinkBatch()
        .AddAddress(new AddressEntry { Link = Link, Address = address, PrefixLength = prefixLength, AddressFlags = AddressFlags.NoDad }));

    private bool HasIt(int host)
    {
        using var routes = Rtnetlink.Open(_namespaces[host]);
        return routes.GetAddresses().Any(entry => entry.Address.Equals(Floating));
    }

    /// <summary>The client would keep the old holder's Ethernet address for longer than this waits, unless it has been told.</summary>
    private async Task AssertAnswersAsync(int host)
    {
        using var server = _namespaces[host].CreateSocket(Floating.AddressFamily, SocketType.Stream);
        server.Bind(new IPEndPoint(Floating, 0));
        server.Listen();
        using var client = _namespaces[2].CreateSocket(Floating.AddressFamily, SocketType.Stream);
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        await client.ConnectAsync(server.LocalEndPoint!, patience.Token);
    }
}
