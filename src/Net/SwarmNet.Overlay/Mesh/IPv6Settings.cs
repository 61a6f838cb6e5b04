using SwarmNet.Linux;

namespace SwarmNet.Overlay.Mesh;

/// <summary>The kernel's settings for IPv6 on the ingress overlay (Documentation/networking/ip-sysctl.rst).</summary>
internal static class IPv6Settings
{
    /// <summary>
    /// Whether an interface can have IPv6: not where the kernel has none, where the namespace's owner has turned it off, or where the interface is missing or its MTU
    /// less than 1,280 bytes.
    /// </summary>
    public static bool IsOn(NetworkNamespace? ns, string link) => Get(ns, "all", "disable_ipv6") == "0" && Get(ns, link, "disable_ipv6") is not null;

    /// <summary>Gives an interface IPv6, and no address by itself.</summary>
    public static void TurnOn(NetworkNamespace? ns, string link)
    {
        if (Get(ns, link, "disable_ipv6") == "1")
        {
            Set(ns, link, "accept_ra", "0");
            Set(ns, link, "addr_gen_mode", "1");
            Set(ns, link, "disable_ipv6", "0");
        }
    }

    public static void TurnOff(NetworkNamespace? ns, string link) => Set(ns, link, "disable_ipv6", "1");

    /// <summary>Whether what an interface receives is forwarded.</summary>
    public static bool Forwards(NetworkNamespace? ns, string link) =>
        Get(ns, "all", "forwarding") == "1" || Get(ns, link, "force_forwarding") == "1";

    /// <summary>Has the host forward, and go on listening to its routers: a host that becomes a router by the usual setting drops the routes that they gave it.</summary>
    /// <param name="ns">The host's namespace.</param>
    /// <param name="links">All its interfaces.</param>
    public static void Forward(NetworkNamespace? ns, IEnumerable<string> links)
    {
        // Linux 6.17: forwarding and nothing else. Each by itself: "all" reaches the others only when it changes, and they are reset without it.
        if (Set(ns, "default", "force_forwarding", "1"))
        {
            foreach (string link in links)
            {
                Set(ns, link, "force_forwarding", "1");
            }

            return;
        }

        foreach (string link in links.Prepend("default").Where(link => Get(ns, link, "accept_ra") == "1" && Get(ns, link, "forwarding") == "0"))
        {
            Set(ns, link, "accept_ra", "2");
        }

        Set(ns, "all", "forwarding", "1");
    }

    private static string? Get(NetworkNamespace? ns, string link, string name) => HostSysctl.TryGet(ns, $"net/ipv6/conf/{link}/{name}");

    private static bool Set(NetworkNamespace? ns, string link, string name, string value) => HostSysctl.TrySet(ns, $"net/ipv6/conf/{link}/{name}", value);
}
