// Serves a zone file, and forwards all other names through a cache. SIGHUP reloads the file.
//
//   dns-server 127.0.0.1:5353 example.test example.zone
//   dig @127.0.0.1 -p 5353 www.example.test
//
// Whoever reaches the port may use the forwarder, so listen on a private address. "dotnet publish" makes one native file.
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using SwarmNet.Dns;

if (args is not [var listen, var origin, var file, .. var upstreams] || !DnsName.TryParse(origin, out var apex)
    || !upstreams.Append(listen).All(text => IPEndPoint.TryParse(text, out var endPoint) && endPoint.Port != 0))
{
    Console.Error.WriteLine("usage: dns-server ADDRESS:PORT ORIGIN ZONE-FILE [UPSTREAM:PORT...]   (default upstreams: /etc/resolv.conf)");
    return 2;
}

var zone = new DnsZone(apex);
if (!Load())
{
    return 1;
}

using var reload = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
{
    signal.Cancel = true;
    Load();
});
await using var forwarder = upstreams is [] ? DnsForwarder.FromResolvConf() : new DnsForwarder(upstreams.Select(IPEndPoint.Parse));
try
{
    // The chain also follows a CNAME that leaves the zone.
    var handler = DnsHandler.Chain(zone, new DnsCache(forwarder));
    await using var server = DnsServer.Start(IPEndPoint.Parse(listen), handler, new() { IsRecursionAvailable = true });
    Console.WriteLine($"Listening at {server.EndPoint}.");
    await server.Completion;
    return 0;
}
catch (SocketException error)
{
    Console.Error.WriteLine(error.Message);
    return 1;
}

// Replaces all records at once. A file with a mistake changes nothing.
bool Load()
{
    try
    {
        zone.Load(file);
        Console.WriteLine($"Loaded {zone.Count()} records.");
        return true;
    }
    catch (Exception error) when (error is FormatException or IOException or UnauthorizedAccessException)
    {
        Console.Error.WriteLine(error.Message);
        return false;
    }
}
