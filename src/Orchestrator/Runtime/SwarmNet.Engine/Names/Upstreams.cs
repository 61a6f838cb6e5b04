using System.Net;
using Microsoft.Extensions.Logging;
using SwarmNet.Dns;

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
            var forwarder = view.Servers.Count > 0 ? new(view.Servers.Select(server => new IPEndPoint(IPAddress.Parse(server), 53)), options) : DnsForwarder.FromResolvConf(key, options);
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

    private static string KeyOf(SandboxView view) => view.Servers.Count > 0 ? string.Join(' ', view.Servers) : view.ResolvConf;
}
