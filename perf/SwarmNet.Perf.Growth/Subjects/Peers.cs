using System.Net;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Perf.Growth.Subjects;

/// <summary>Remote endpoints of one network on 250 hosts, three kernel entries each. The change is one more.</summary>
internal static class Peers
{
    private const int EntriesPerPeer = 3;

    public static Subject Subject { get; } = new("peers", "Peers of an overlay network", "a repair pass", [new Workload("VXLAN", Run)]);

    private static Task Run(Trial trial)
    {
        OverlayNetwork network = OverlayNetwork.Open(new OverlayNetworkOptions
        {
            Id = "growth",
            Vni = 4097,
            Subnet = IPv4Prefix.Parse("10.0.0.0/8"),
            Gateway = Trial.Address(1),
            LocalVtep = IPAddress.Parse("192.0.2.1"),
            NamespacePath = "/run/growth",
        });
        try
        {
            OverlayPeer[] more = [.. Enumerable.Range(2, trial.Count + 1).Select(static number => new OverlayPeer(Trial.Address(number), new IPAddress([192, 0, 2, (byte)(2 + (number % 250))])))];
            OverlayPeer[] peers = more[..^1], one = [more[^1]];
            trial.Load(() => Trial.Check(network.SetPeers(peers) == EntriesPerPeer * trial.Count));
            trial.Change(() => Trial.Check(network.ChangePeers([], one) == EntriesPerPeer), Undo, Trial.ChangeAlone);
            trial.Change(() => Trial.Check(network.SetPeers(more) == EntriesPerPeer), Undo, Trial.WholeList);
            trial.Review(() => Trial.Check(network.Repair().Count == 0));

            void Undo() => network.ChangePeers(one, []);
        }
        finally
        {
            network.Delete();
        }

        return Task.CompletedTask;
    }
}
