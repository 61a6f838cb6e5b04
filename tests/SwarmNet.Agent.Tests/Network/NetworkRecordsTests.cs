using System.Net;
using Google.Protobuf;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Network.Ports;
using SwarmNet.Engine.Names;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Networks;
using SwarmNet.Testing;
using GuardedPort = SwarmNet.Overlay.Mesh.GuardedPort;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>Following changes against the rules as they read for whole lists.</summary>
public sealed class NetworkRecordsTests
{
    private static readonly IPAddress _here = IPAddress.Parse("192.0.2.1");
    private static readonly OverlayParameters _parameters = ParametersOf();

    [Test]
    public void After_every_change_all_is_as_if_computed_from_nothing()
    {
        var random = new Random(TestSeed.Next());
        for (var run = 0; run < 20; run++)
        {
            var world = new RandomRecords(random);
            var follower = new Follower();
            NetworkRecords records = null!;
            for (var step = 0; step < 100; step++)
            {
                var heard = world.Step(isWhole: step == 0 || random.Next(25) == 0);
                records = heard.IsWhole ? new(_parameters, _here, world.Remembered) : records;
                follower.Follow(records, records.Update(heard, world.Local.Values), world);
                Check(world, records, follower, $"run {run}, step {step}");
            }
        }
    }

    [Test]
    public void A_daemon_that_is_killed_after_any_change_finds_the_records_that_counted()
    {
        using var folder = new Engine.Tests.TemporaryFolder();
        var (world, memory) = (new RandomRecords(new Random(TestSeed.Next())), new NetworkMemory(folder["memory"]));
        var journal = memory.Open("n");
        NetworkRecords records = null!;
        for (var step = 0; step < 300; step++)
        {
            var heard = world.Step(isWhole: step % 50 == 0);
            records = heard.IsWhole ? new(_parameters, _here, null) : records;
            var tasks = world.Local.ToDictionary(local => local.Key, local => $"{local.Value.Address}");
            journal.Save([1], records.Update(heard, world.Local.Values), tasks);

            var found = memory.Networks.Single();
            Assert.That(found.Tasks, Is.EquivalentTo(tasks), $"step {step}");
            Assert.That(found.Peers, Is.EquivalentTo(records.Peers.ToDictionary(peer => peer.Key, EndpointRecords.ToBytes)));
            Assert.That(found.Endpoints, Is.EquivalentTo(records.Endpoints.ToDictionary(e => e.Id, EndpointRecords.ToBytes)));
        }
    }

    [Test]
    public void The_ports_and_a_task_s_view_of_the_ingress_network_follow_changes()
    {
        var random = new Random(TestSeed.Next());
        RandomRecords[] worlds = [new(random), new(random)];
        NetworkRecords ingress = new(_parameters, _here, null), other = new(_parameters, _here, null);
        var view = new IngressView(_parameters, ingress, isHidden: false, [other]);
        Dictionary<GuardedPort, string> ports = [];
        HashSet<IPAddress> vips = [];
        for (var step = 0; step < 1000; step++)
        {
            var (world, records) = step % 3 == 0 ? (worlds[1], other) : (worlds[0], ingress);
            var change = records.Update(world.Step(isWhole: false), world.Local.Values);
            view.Follow(change).ForEach(vip => _ = view.Uses(vip) ? vips.Add(vip) : vips.Remove(vip));
            if (records == ingress)
            {
                var changed = ServiceClaims.ChangedBy(change, ingress);
                ports = changed is null ? [] : ports;
                (changed ?? ServiceClaims.Of(ingress.Endpoints)).ForEach(claim => ports[claim.Key] = Show(claim));
            }

            var used = ingress.Named.Where(e => !other.Named.Any(known => known.ServiceId == e.ServiceId)).ToList();
            var routed = used.SelectMany(e => new[] { e.Address, e.VirtualIp }).OfType<IPAddress>()
                .Concat(ingress.Peers.Where(peer => EndpointKey.IsStock(peer.Key)).Select(peer => peer.Address));
            Assert.That(vips.SetEquals(used.SelectMany(e => new[] { e.VirtualIp, e.VirtualIp6 }).OfType<IPAddress>()), $"step {step}");
            Assert.That(view.Routes, Is.EqualTo(IngressNeighbours.Cover(routed, _parameters)), $"step {step}");
            Assert.That(view.SctpRoutes, Is.EqualTo(IngressNeighbours.Cover(routed.Concat(ingress.EntryNodes), _parameters)));
            Assert.That(ports.Values, Is.EquivalentTo(ServiceClaims.Of(ingress.Endpoints).Select(Show)), $"step {step}");
        }

        static string Show(Engine.Ports.PortClaim claim) =>
            $"{claim.Key} {claim.Owner} {string.Join(',', claim.Port.Backends)} {claim.Port.Affinity} {claim.Port.Timeouts}";
    }

    [Test]
    public void A_VIP_outlasts_its_last_endpoint_for_a_while(
        [Values("successor", "address", "time", "none")] string end, [Values] bool isWhole)
    {
        var (vip, now, lapsed) = (IPAddress.Parse("10.55.9.1"), DateTimeOffset.UnixEpoch, new LapsedServices());
        var task = new NetworkEndpoint("e", "web.1", "web", "s", vip, IPAddress.Parse("10.55.0.5"), [], [], [], false);
        var records = new NetworkRecords(_parameters, _here, null);
        Hear(task, isWhole: true);
        Hear(null, isWhole);
        Assert.That(lapsed.Vips, Is.EqualTo(new[] { vip }));

        now += LapsedServices.Lifetime - TimeSpan.FromSeconds(end == "time" ? 0 : 1);
        var next = end switch { "successor" => task, "address" => task with { VirtualIp = null, Address = vip }, _ => null };
        var change = Hear(next, isWhole || next is null);
        Assert.That(lapsed.Contains(vip), Is.EqualTo(end == "none"));
        Assert.That(change.IsWhole || change.VirtualAddresses.Contains(vip), "The balancers are told.");

        RecordsChange Hear(NetworkEndpoint? endpoint, bool isWhole)
        {
            records = isWhole ? new(_parameters, _here, null) : records;
            var heard = records.Update(new(isWhole) { Endpoints = { ["e"] = endpoint } }, []);
            lapsed.Follow(heard, records, now);
            return heard;
        }
    }

    [Test]
    public void One_endpoint_among_thousands_touches_its_own_service_and_peer()
    {
        var all = Enumerable.Range(0, 2000).Select(n => new NetworkEndpoint($"e{n}", $"s{n}.1", $"s{n}", $"s{n}", At(100, n), At(1, n), [], [], [], false)).ToList();
        var records = new NetworkRecords(_parameters, _here, null);
        records.Update(Heard(isWhole: true, all[1..]), []);
        var change = records.Update(Heard(isWhole: false, all[..1]), []);
        Assert.That(change.VirtualAddresses, Is.EqualTo(new[] { all[0].VirtualIp }));
        Assert.That(change.AddedPeers.Select(p => p.EndpointIp), Is.EqualTo(new[] { all[0].Address }));
        Assert.That((change.Come.Single(), change.Gone.Count, change.RemovedPeers.Count, change.HasOtherTunnelEnds), Is.EqualTo((all[0], 0, 0, false)));
        Assert.That(records.Update(new(IsWhole: false), []).IsEmpty);

        static IPAddress At(int block, int n) => new([10, 55, (byte)(block + (n >> 8)), (byte)n]);

        static HeardRecords Heard(bool isWhole, List<NetworkEndpoint> endpoints) => new(isWhole)
        {
            Endpoints = endpoints.ToDictionary(e => e.Id, NetworkEndpoint? (e) => e),
            Peers = endpoints.ToDictionary(e => e.Id, PeerEntry? (e) => new(e.Address, 16, OverlayNetwork.MacOf(e.Address), IPAddress.Parse("192.0.2.2")) { Key = e.Id }),
        };
    }

    private static void Check(RandomRecords world, NetworkRecords records, Follower follower, string when)
    {
        var local = world.Local.Values;
        var own = local.Select(e => e.Address).ToHashSet();
        List<NetworkEndpoint> known = [.. local.Select(e => e.Announced).OfType<NetworkEndpoint>(), .. world.Endpoints.Values.Where(e => _parameters.CanHave(e) && !own.Contains(e.Address))];
        List<NetworkEndpoint> endpoints = [.. known, .. (world.Remembered?.Endpoints ?? []).Where(e => !known.Exists(k => k.Address.Equals(e.Address)))];
        var peers = world.Peers.Values.Concat((world.Remembered?.Peers ?? []).Where(p => !world.Peers.Values.Any(k => k.Address.Equals(p.Address))))
            .Where(p => _parameters.CanHave(p, _here) && !own.Contains(p.Address) && !own.Select(OverlayNetwork.MacOf).Contains(p.Mac)).ToList();
        HashSet<NetworkEndpoint> named = [.. endpoints, .. local.Where(e => e is { IsEnabled: false, Service: not null }).Select(e => e.Service! with { IsDisabled = true })];

        Same("endpoints", records.Endpoints, endpoints);
        Same("peers", records.Peers, peers);
        Same("stock peers", [records.HasStockPeers], [peers.Exists(p => EndpointKey.IsStock(p.Key))]);
        Same("entry nodes", records.EntryNodes, peers.Select(p => p.Address).Except(endpoints.Select(e => e.Address)).Union(local.Where(e => e.Service is null).Select(e => e.Address)));
        Same("tunnel ends", follower.TunnelEnds, peers.Select(p => p.TunnelEnd).Distinct());
        Same("overlay", follower.Peers, peers.SelectMany(p => new[] { p.Address, p.Address6?.Address }.OfType<IPAddress>()
            .Select(address => new OverlayPeer(address, p.Mac, p.TunnelEnd) { Generation = p.Version })).Distinct());

        var serving = endpoints.Where(e => e.ServiceId != "").OrderBy(e => e.IsDisabled).ThenBy(e => e.Address, AddressComparer.Instance).ThenBy(e => e.Id, StringComparer.Ordinal).ToList();
        Same("balancer", follower.Services.Values.Select(Show), ServicesOf(e => e.VirtualIp, e => e.Address).Concat(ServicesOf(e => e.VirtualIp6, e => e.Address6)).Select(Show));

        var fresh = NetworkNames.Of(endpoints);
        Same("names", NamesOf(records.Names), NamesOf(fresh));
        Same("ports", PortsOf(records.Names), PortsOf(fresh));

        follower.ByLists.Update(named, world.ServiceNames, world.Now);
        Same("lapsed names", follower.Told.Lapsed.Names, follower.ByLists.Lapsed.Names);
        Same("resolver", follower.Table, new EndpointNames("n", []).Update(named, [.. world.ServiceNames ?? [], .. follower.ByLists.Lapsed.Names], world.Now).Added);

        void Same<T>(string what, IEnumerable<T> actual, IEnumerable<T> expected)
        {
            List<T> have = [.. actual], want = [.. expected];
            if (have.Count != want.Count || !have.ToHashSet().SetEquals(want))
            {
                Assert.Fail($"{what}, {when}: {have.Count} for {want.Count}; too much: {string.Join("; ", have.Except(want))}; missing: {string.Join("; ", want.Except(have))}");
            }
        }

        IEnumerable<VirtualService> ServicesOf(Func<NetworkEndpoint, IPAddress?> vipOf, Func<NetworkEndpoint, IPAddress?> addressOf) =>
            serving.Where(e => vipOf(e) is not null && addressOf(e) is not null).GroupBy(vipOf).Select(tasks =>
                new VirtualService(tasks.Key!, [.. tasks.DistinctBy(addressOf).Select(e => new Backend(addressOf(e)!, e.IsDisabled ? 0 : e.Policy.Weight))])
                {
                    Affinity = tasks.Select(e => e.Policy.Affinity).FirstOrDefault(a => a is not null),
                    Timeouts = tasks.Select(e => e.Policy.Timeouts).FirstOrDefault(t => t is not null),
                });

        static string Show(VirtualService s) => $"{s.Vip} {string.Join(',', s.Backends)} {s.Affinity} {s.Timeouts}";

        static IEnumerable<string> NamesOf(NetworkNames names) => names.Names.Select(name => $"{name.Key} {string.Join(',', name.Value)}");

        static IEnumerable<string> PortsOf(NetworkNames names) => ServiceClaims.Of(names.Endpoints)
            .Select(p => $"{p.Key} {string.Join(',', p.Port.Backends)} {p.Port.Affinity} {p.Port.Timeouts}");
    }

    private static OverlayParameters ParametersOf()
    {
        var network = EncryptedTasks.Task("t", "n", isEncrypted: false).Networks[0].Network;
        (network.Ipam.Configs[0].Subnet, network.Ipam.Configs[0].Gateway) = ("10.55.0.0/16", "10.55.0.1");
        return OverlayParameters.Of(network, 1500) with { Subnet6 = IPNetwork.Parse("fd00::/64") };
    }

    /// <summary>Stands for balancer, overlay, tunnels and resolver: knows nothing but what it was told.</summary>
    private sealed class Follower
    {
        public Dictionary<IPAddress, VirtualService> Services { get; private set; } = [];

        public HashSet<OverlayPeer> Peers { get; private set; } = [];

        public List<IPAddress> TunnelEnds { get; private set; } = [];

        public HashSet<ByteString> Table { get; } = [];

        public EndpointNames Told { get; } = new("n", []);

        /// <summary>Is given whole lists only.</summary>
        public EndpointNames ByLists { get; } = new("n", []);

        public void Follow(NetworkRecords records, RecordsChange change, RandomRecords world)
        {
            TableChange names = change.IsWhole ? Told.Update([.. records.Named], world.ServiceNames, world.Now) : Told.Change(change.Come, change.Gone, world.ServiceNames, world.Now);
            Table.ExceptWith(names.Removed);
            Table.UnionWith(names.Added);
            if (change.IsWhole)
            {
                (Services, Peers, TunnelEnds) = (records.Names.VirtualServices.ToDictionary(), [.. records.OverlayPeers], [.. records.TunnelEnds]);
            }
            else if (!change.IsEmpty)
            {
                TunnelEnds = change.HasOtherTunnelEnds ? [.. records.TunnelEnds] : TunnelEnds;
                Peers.ExceptWith(change.RemovedPeers);
                Peers.UnionWith(change.AddedPeers);
                foreach (var vip in change.VirtualAddresses)
                {
                    Services.Remove(vip);
                    _ = records.Names.VirtualServices.TryGetValue(vip, out var service) && Services.TryAdd(vip, service);
                }
            }
        }
    }
}
