using System.Net;
using SwarmNet.Dns;
using SwarmNet.Dns.Linux;
using SwarmNet.Engine.Names;

namespace SwarmNet.Perf.Dns;

/// <summary>The process that is measured, with default options. Runs until it is killed.</summary>
internal static class OurServer
{
    public static async Task RunAsync(string kind, string address, Role role)
    {
        var endPoint = new IPEndPoint(IPAddress.Parse(address), 53);
        IDnsHandler handler = role == Role.Forwarder ? new DnsCache(new DnsForwarder([Upstream.EndPoint]))
            : kind == "swarm" ? SwarmNames()
            : DnsHandler.Chain(Names.Zones.Select(static zone => new DnsZone(zone) { File.ReadAllText(zone + ".zone") }));
        if (kind == "portable")
        {
            await DnsServer.Start(endPoint, handler).Completion;
            return;
        }

        await using var server = NamespaceDnsServer.Start();
        using DnsListener listener = server.Listen(null, endPoint, handler);
        await Task.Delay(Timeout.Infinite);
    }

    /// <summary>The names as services of one network. An empty zone stands for the outside.</summary>
    private static IDnsHandler SwarmNames()
    {
        var names = new HostNames();
        names.Change(new() { NetworkId = "1", Added = { Names.All.Select(static (name, n) => NameEntry.Of([name.Split('.')[0]], [IPAddress.Parse(Names.Address(n))])) } });
        return names.Show("asker", [new() { Id = "1", Name = Names.Zones[0] }], new DnsZone(Names.Zones[0]));
    }
}
