using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using SwarmNet.Dns;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Names;

/// <summary>One forwarder with its cache for all who ask the same servers from the host, and one for each that may ask from inside.</summary>
internal sealed class Upstreams(HostNames names, ILogger logger)
{
    private readonly Dictionary<string, (DnsForwarder Forwarder, DnsCache Cache)> _open = new(StringComparer.Ordinal);

    /// <summary>Null for one that asks nobody.</summary>
    public IDnsHandler? Of(SandboxView view)
    {
        var key = KeyOf(view);
        if (!_open.TryGetValue(key, out var pair) && key.Length > 0)
        {
            // Only containers ask, whatever their addresses are.
            var options = new DnsForwarderOptions { Logger = logger, Clients = [new(IPAddress.IPv6Any, 0)] };
            options = MayAskFromInside(view) ? options with { CreateSocket = (server, type) => Open(view, server, type) } : options;
            var asked = view.FromInside ?? view;
            var forwarder = ServersOf(asked).Count > 0
                ? new(ServersOf(asked).Select(server => new IPEndPoint(IPAddress.Parse(server), 53)), options)
                : DnsForwarder.FromResolvConf(asked.ResolvConf, options);
            _open[key] = pair = (forwarder, new DnsCache(forwarder));
        }

        return pair.Cache;
    }

    /// <summary>Frees those that none of these needs.</summary>
    public void Keep(IEnumerable<SandboxView> views)
    {
        foreach (var key in _open.Keys.Except(views.Select(KeyOf)).ToList())
        {
            _open.Remove(key, out var pair);
            pair.Forwarder.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }

    private static string KeyOf(SandboxView view) => view switch
    {
        { FromInside: { } inside } => $"{view.Path} {view.NamespaceId} all {KeyOf(inside)}",
        _ when MayAskNeighbour(view) => $"{view.Path} {view.NamespaceId} {view.Servers} {view.InternalServers}",
        { Servers.Count: > 0 } => string.Join(' ', view.Servers),
        _ => view.ResolvConf,
    };

    private static IList<string> ServersOf(SandboxView view) => view.InternalServers.Count > 0 ? view.InternalServers : view.Servers;

    private static bool MayAskFromInside(SandboxView view) => view.FromInside is not null || MayAskNeighbour(view);

    /// <summary>Whether one of its servers is in the subnet of one of its networks.</summary>
    private static bool MayAskNeighbour(SandboxView view) => ServersOf(view).Select(IPAddress.Parse).Any(server =>
        view.Local.Concat(view.Swarm).SelectMany(network => network.Subnets).Any(subnet => IPNetwork.Parse(subnet).Contains(server)));

    private static Socket OpenOnHost(IPEndPoint server, SocketType type) => new(server.AddressFamily, type, ProtocolType.Unspecified);

    /// <summary>It is called anew at least once a second, so the choice follows a server that comes or goes.</summary>
    private Socket Open(SandboxView view, IPEndPoint server, SocketType type)
    {
        try
        {
            if (IsAskedFromInside(view, server.Address))
            {
                using var ns = NetworkNamespace.Open(view.Path);
                return ns.CreateSocket(server.AddressFamily, type);
            }

            if (MayAskFromHost(view))
            {
                return OpenOnHost(server, type);
            }
        }
        catch (LinuxException)
        {
            // The namespace has just ended.
        }

        throw new SocketException((int)SocketError.NetworkUnreachable);
    }

    /// <summary>The host has no route to a neighbour. A server on the host's loopback can only be asked from the host.</summary>
    private bool IsAskedFromInside(SandboxView view, IPAddress server) => view.FromInside is { } inside
        ? inside.Servers.Count > 0 || !IPAddress.IsLoopback(server)
        : names.IsNeighbour(view.Path, server);

    /// <summary>The host must not become a way out of an internal network, or past a tunnel.</summary>
    private static bool MayAskFromHost(SandboxView view) =>
        view.InternalServers.Count == 0 && (view.FromInside is null || Egress.Of(view.Path) == EgressKind.Direct);
}
