using System.Net;
using SwarmNet.Dns;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Networks;

/// <summary>The resolver configuration of a container: the host's, changed by what it asks for itself.</summary>
internal static class ContainerResolver
{
    /// <summary>Where containers ask for names.</summary>
    public static IPAddress Address { get; } = new([127, 0, 0, 11]);

    /// <summary>The host's file; a missing one is empty.</summary>
    public static ResolvConf ReadHost(string path)
    {
        try
        {
            return ResolvConf.Parse(File.ReadAllText(path));
        }
        catch (IOException)
        {
            return new ResolvConf([], [], []);
        }
    }

    /// <summary>Parts that it leaves empty keep the host's. A search list of <c>.</c> is none.</summary>
    public static ResolvConf With(this ResolvConf host, ContainerSpec.Types.DNSConfig? own)
    {
        if (own is null)
        {
            return host;
        }

        var servers = own.Nameservers.Select(s => IPAddress.TryParse(s, out var a) ? a : null).OfType<IPAddress>().ToList();
        return new ResolvConf(
            servers.Count > 0 ? servers : host.Nameservers,
            own.Search.Count > 0 ? [.. own.Search.Where(s => s != ".")] : host.Search,
            own.Options.Count > 0 ? [.. own.Options] : host.Options);
    }

    /// <summary>A container's settings, with the daemon's for the parts that it leaves empty.</summary>
    public static ContainerSpec.Types.DNSConfig? Or(this ContainerSpec.Types.DNSConfig? own, ContainerSpec.Types.DNSConfig? defaults) =>
        own is null || defaults is null ? own ?? defaults : new()
        {
            Nameservers = { (own.Nameservers.Count > 0 ? own : defaults).Nameservers },
            Search = { (own.Search.Count > 0 ? own : defaults).Search },
            Options = { (own.Options.Count > 0 ? own : defaults).Options },
        };

    /// <summary>The file for a container that asks the servers itself.</summary>
    public static string ToText(this ResolvConf conf) => string.Concat(
    [
        .. conf.Nameservers.Select(s => $"nameserver {s}\n"),
        conf.Search.Count > 0 ? $"search {string.Join(' ', conf.Search)}\n" : "",
        conf.Options.Count > 0 ? $"options {string.Join(' ', conf.Options)}\n" : "",
    ]);
}
