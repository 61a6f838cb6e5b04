using SwarmNet.Linux;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay;

/// <summary>A namespace that was given interfaces on overlay networks, the LAN and the gateway.</summary>
public static class EndpointNamespace
{
    /// <summary>
    /// Removes the namespace's interfaces and its pin. Without this the kernel removes the interfaces some time after the namespace's last user is gone,
    /// and until then the networks count them as attached, and their addresses stay taken. A namespace that is gone is no error.
    /// </summary>
    /// <param name="path">Its pin.</param>
    /// <exception cref="LinuxException">The pin cannot be removed, or something else is at that path.</exception>
    /// <exception cref="ArgumentException">It is the namespace of this process.</exception>
    public static void Delete(string path)
    {
        if (TryOpen(path) is { } ns)
        {
            using (ns)
            using (Rtnetlink links = Rtnetlink.Open(ns))
            {
                if (ns.Id == NetworkNamespace.HomeId)
                {
                    throw new ArgumentException($"{path} is the namespace of this process, not an endpoint's.", nameof(path));
                }

                foreach (LinkEntry link in links.GetLinks())
                {
                    if (link.Kind is "veth" or "macvlan" or "ipvlan")
                    {
                        QuickDeletion.Run(ns, links, link);
                    }
                }
            }
        }

        NetworkNamespace.Delete(path);
    }

    /// <summary>The namespace; null when nothing is there, or only the file of a pin.</summary>
    internal static NetworkNamespace? TryOpen(string path)
    {
        NetworkNamespace? ns = null;
        try
        {
            ns = NetworkNamespace.Open(path);
            ns.Run(static () => 0);
            return ns;
        }
        catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.EINVAL or Errno.ENXIO)
        {
            ns?.Dispose();
            return null;
        }
    }
}
