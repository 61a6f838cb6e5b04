using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Engine.Networks;

/// <summary>Where a namespace's traffic to the internet goes.</summary>
internal enum EgressKind
{
    /// <summary>There is no route, or the namespace cannot be read.</summary>
    None,

    /// <summary>It leaves by an interface that the host has given it.</summary>
    Direct,

    /// <summary>It enters an interface that a container has made.</summary>
    Tunnel,
}

/// <summary>Reads and ends the egress of a network namespace. An empty path stands for the host's, which is left alone.</summary>
internal static class Egress
{
    // Nothing is sent there. It is a public address for which nobody has a route of its own.
    private static readonly IPAddress s_anywhere = new([11, 0, 0, 1]);

    public static EgressKind Of(string namespacePath)
    {
        if (namespacePath.Length == 0)
        {
            return EgressKind.Direct;
        }

        try
        {
            using var ns = NetworkNamespace.Open(namespacePath);
            using var links = Rtnetlink.Open(ns);
            if (links.FindRoute(s_anywhere) is not { Link: > 0 } route || links.FindLink(route.Link) is not { } link)
            {
                return EgressKind.None;
            }

            return IsOfHost(link) ? EgressKind.Direct : EgressKind.Tunnel;
        }
        catch (Exception error) when (error is LinuxException or NetlinkException)
        {
            // The kernel reports a blackhole or a prohibited route as an error too.
            return EgressKind.None;
        }
    }

    /// <summary>Takes the host's interfaces down, which is much quicker than their removal.</summary>
    public static void Cut(string namespacePath)
    {
        if (namespacePath.Length == 0)
        {
            return;
        }

        try
        {
            using var ns = NetworkNamespace.Open(namespacePath);
            using var links = Rtnetlink.Open(ns);
            foreach (var link in links.GetLinks().Where(IsOfHost).OrderBy(link => link.Name, StringComparer.Ordinal))
            {
                links.Execute(new RtnetlinkBatch().SetDown(link.Index));
            }
        }
        catch (Exception error) when (error is LinuxException or NetlinkException)
        {
            // The removal of the interfaces follows or is under way, and reports its own failure.
        }
    }

    private static bool IsOfHost(LinkEntry link) => link.Kind is "veth" or "macvlan" or "ipvlan";
}
