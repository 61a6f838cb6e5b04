using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Daemon;

/// <summary>What cuts a node off for good and only the node itself can see: the managers merely miss it.</summary>
internal static class MembershipProblem
{
    /// <summary>The problem with its cure; null when there is none.</summary>
    public static string? Of(MembershipFile file, DateTimeOffset certificateEnd, DateTimeOffset now)
    {
        return now > certificateEnd ? $"This node's certificate expired at {certificateEnd:u}. Within the swarm's --cert-grace it is renewed as soon as a leader answers. If that is over and this host's clock is right, {Cure("")}"
            : !IsOwn(IPAddress.Parse(file.LocalAddr)) ? $"This host no longer has the address {file.LocalAddr}, by which the swarm knows it. Give it back, or {Cure(" --advertise-addr ADDRESS")}"
            : null;

        string Cure(string flags) => file.IsManager
            ? $"demote it at another manager, and let it leave and join again. Only if no manager leads any more: swarm init --force-new-cluster{flags}"
            : "let it leave the swarm and join again.";
    }

    // Listing the addresses would cost as much as the host has tasks.
    private static bool IsOwn(IPAddress address)
    {
        try
        {
            using var probe = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            probe.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode != SocketError.AddressNotAvailable;
        }
    }
}
