using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Networks;

[Category("Kernel")]
public sealed class SenderGuardTests
{
    private static readonly MacAddress Own = MacAddress.Parse("02:00:00:00:00:01");

    [TestCase("arp", "10.0.0.1", true)]
    [TestCase("arp", "0.0.0.0", true)]
    [TestCase("arp", "10.0.0.2", false)]
    [TestCase("solicitation", "fd00::1", true)]
    [TestCase("solicitation", "fe80::2", true)]
    [TestCase("solicitation", "::", true)]
    [TestCase("solicitation", "fd00::2", false)]
    [TestCase("advertisement", "fd00::1", true)]
    [TestCase("advertisement", "fe80::2", true)]
    [TestCase("advertisement", "fd00::2", false)]
    public async Task An_endpoint_claims_only_what_is_its_own(string kind, string claimed, bool passes)
    {
        using var net = new TestNet();
        NetworkNamespace ns = net.Add("network");
        using Rtnetlink links = Rtnetlink.Open(ns);
        links.Execute(new RtnetlinkBatch()
            .AddLink(new BridgeSpec { Name = "br0", Up = true })
            .AddLink(new VethSpec { Name = "port", Peer = new VethPeer { Name = "task" } }));
        links.Execute(new RtnetlinkBatch()
            .SetMaster("port", links.GetLink("br0").Index).SetGroup("port", NetworkPlanner.EndpointGroup).SetUp("port").SetUp("task"));
        using SenderGuard guard = SenderGuard.TryOpen(ns)!;
        guard.Set("port", Own, IPAddress.Parse("10.0.0.1"), IPAddress.Parse("fd00::1"));

        // Counts behind the guard, which drops what the interface says by itself: that has another sender.
        var table = new NfTable(NfFamily.Bridge, "witness");
        var batch = new NfTablesBatch().AddTable(table).AddObject(table, new NfObject.Counter("claims")).AddObject(table, new NfObject.Counter("last"))
            .AddBaseChain(table, "behind", NfChainType.Filter, NfHook.Prerouting, NfPriority.Filter);
        batch.AddRule(table, "behind").Is(NfField.Payload(NfPayloadBase.LinkLayer, 12, 2), 0x88b5).Counter("last").Accept();
        using NfTablesSocket socket = NfTablesSocket.Open(ns);
        socket.Execute(batch.AddRule(table, "behind").Counter("claims").End());
        await UntilAFramePasses("the port forwards");

        IPAddress address = IPAddress.Parse(claimed);
        byte[] claim = kind == "arp" ? RawFrame.Arp(Own, address)
            : kind == "solicitation" ? RawFrame.NeighbourSolicitation(Own, address)
            : RawFrame.NeighbourAdvertisement(Own, address);
        RawFrame.Send(ns, "task", claim);
        await UntilAFramePasses("a frame behind the claim has passed");
        await TestNet.Until(() => Count("claims") == (passes ? 1ul : 0), TimeSpan.FromSeconds(20), passes ? "the claim has passed" : "the claim is dropped");

        ulong Count(string name) => socket.GetObjects(table).Select(entry => (NfObject.Counter)entry.Object).Single(counter => counter.Name == name).Packets;

        Task UntilAFramePasses(string what)
        {
            ulong before = Count("last");
            return TestNet.Until(() =>
            {
                RawFrame.Send(ns, "task", RawFrame.Nonsense(Own));
                return Count("last") > before;
            }, TimeSpan.FromSeconds(20), what);
        }
    }
}
