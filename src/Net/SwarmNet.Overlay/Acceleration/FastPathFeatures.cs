using System.Net;
using System.Net.Sockets;
using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>What the fast path uses where the kernel has it. Distributions backport all of it, so versions tell nothing.</summary>
/// <param name="HasTcx">Programs can be attached to a link without a queueing discipline (Linux 6.6).</param>
/// <param name="DeliversToPeer">
/// <c>bpf_redirect_peer</c> counts a packet for the link that receives it (Linux 6.7), and clears what the host has attached to it, such as
/// br_netfilter's tracked connection (6.15). Otherwise packets reach an endpoint through its veth pair, which does both but has a queue.
/// </param>
internal sealed record FastPathFeatures(bool HasTcx, bool DeliversToPeer)
{
    private const int LoopbackIndex = 1;
    private const int Arrived = 0, Scrubbed = 1;
    private const int ProbeBytes = 1400; // more than all else that a new link sends

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

    /// <summary>Tries each feature in namespaces of its own.</summary>
    /// <exception cref="BpfException">The kernel runs no such programs at all.</exception>
    public static FastPathFeatures Probe()
    {
        using NetworkNamespace near = NetworkNamespace.CreateUnpinned(), far = NetworkNamespace.CreateUnpinned();
        using Rtnetlink nearLinks = Rtnetlink.Open(near), farLinks = Rtnetlink.Open(far);
        using var counters = BpfCounters.Create(2, "fast_probe");
        using BpfProgram bounce = FastPath.Load(new Bounce(), "fast_bounce");
        using BpfProgram observe = FastPath.Load(new Observe(counters), "fast_observe", BpfAttachType.TcxIngress);
        FastPathSelfTest.Connect([near, far]);
        int link = nearLinks.GetLink("eth0").Index;
        IngressFilter.Set(nearLinks, link, observe);
        IngressFilter.Set(farLinks, farLinks.GetLink("eth0").Index, bounce);

        using Socket socket = near.CreateSocket(AddressFamily.InterNetwork, SocketType.Dgram);
        socket.EnableBroadcast = true;
        socket.Bind(new IPEndPoint(FastPathSelfTest.Vteps[0], 0));
        var everybody = new IPEndPoint(IPAddress.Broadcast, 9);
        SpinWait.SpinUntil(() => socket.SendTo(new byte[ProbeBytes], everybody) > 0 && counters[Arrived] > 0, _timeout);
        bool isCounted = nearLinks.GetLink("eth0").Statistics.ReceivedBytes >= ProbeBytes;
        return new(CanAttach(observe, near), isCounted && counters[Scrubbed] > 0);
    }

    private static bool CanAttach(BpfProgram program, NetworkNamespace ns)
    {
        try
        {
            program.AttachToInterface(LoopbackIndex, ns).Dispose();
            return true;
        }
        catch (BpfException e) when (e.Errno is Errno.EINVAL or Errno.EOPNOTSUPP)
        {
            return false;
        }
    }

    /// <summary>Hands the probe back to its sender, as a packet for another host.</summary>
    private sealed class Bounce : PacketProgram
    {
        public Bounce()
        {
            Require(Skb.Len >= ProbeBytes);
            Do(Call(BpfHelper.SkbChangeType, Context, PacketOtherHost));
            Return(Call(BpfHelper.RedirectPeer, Skb.Ifindex, 0));
        }
    }

    /// <summary>skb_scrub_packet also resets a packet's type, which is the one effect that a program can see.</summary>
    private sealed class Observe : PacketProgram
    {
        public Observe(BpfCounters counters)
        {
            // A broadcast also comes back as a copy of type PACKET_LOOPBACK.
            Require(Skb.Len >= ProbeBytes && (Skb.PktType == PacketHost || Skb.PktType == PacketOtherHost));
            If(Skb.PktType == PacketHost, () => Count(counters, Scrubbed));
            Count(counters, Arrived);
            Return(Drop);
        }
    }
}
