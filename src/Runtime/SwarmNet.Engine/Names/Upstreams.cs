using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using SwarmNet.Dns;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Names;

/// <summary>One forwarder with its cache for all who ask the same servers.</summary>
internal sealed class Upstreams(ILogger logger)
{
    private readonly Dictionary<string, (DnsForwarder Forwarder, DnsCache Cache)> _open = new(StringComparer.Ordinal);

    /// <summary>Null for one that asks nobody.</summary>
    public IDnsHandler? Of(SandboxView view)
    {
        var key = KeyOf(view);
        if (!_open.TryGetValue(key, out var pair) && key.Length > 0)
        {
            var options = new DnsForwarderOptions { Logger = logger };
            options = view.FromInside is null ? options : options with { CreateSocket = (server, type) => OpenInside(view, server, type) };
            var asked = view.FromInside ?? view;
            var forwarder = asked.Servers.Count > 0
                ? new(asked.Servers.Select(server => new IPEndPoint(IPAddress.Parse(server), 53)), options)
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
        { FromInside: { } inside } => $"{view.Path} {view.NamespaceId} {KeyOf(inside)}",
        { Servers.Count: > 0 } => string.Join(' ', view.Servers),
        _ => view.ResolvConf,
    };

    /// <summary>A server on the host's loopback can only be asked from the host, which is done while there is no tunnel.</summary>
    private static Socket OpenInside(SandboxView view, IPEndPoint server, SocketType type)
    {
        try
        {
            using var ns = NetworkNamespace.Open(view.Path);
            if (view.FromInside.Servers.Count > 0 || !IPAddress.IsLoopback(server.Address))
            {
                return ns.CreateSocket(server.AddressFamily, type);
            }

            if (Egress.Of(view.Path) == EgressKind.Direct)
            {
                return new(server.AddressFamily, type, ProtocolType.Unspecified);
            }
        }
        catch (LinuxException)
        {
            // The namespace has just ended.
        }

        throw new SocketException((int)SocketError.NetworkUnreachable);
    }
}
