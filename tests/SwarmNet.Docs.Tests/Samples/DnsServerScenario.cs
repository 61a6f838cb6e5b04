using System.Net;
using SwarmNet.Dns;

namespace SwarmNet.Docs.Tests;

/// <summary>Uses <c>docs/samples/dns-server</c>.</summary>
internal static class DnsServerScenario
{
    public static async Task RunAsync(string program, CancellationToken cancellationToken)
    {
        string address = RunningSample.LoopbackAddress(), file = Path.Combine(Path.GetDirectoryName(program)!, "example.zone");
        await using var upstream = DnsServer.Start(
            new IPEndPoint(IPAddress.Loopback, 0), new DnsZone("test") { "cdn A 192.0.2.7" }, stopping: cancellationToken);
        await File.WriteAllTextAsync(file, "www A 192.0.2.1\nshop CNAME cdn.test.", cancellationToken);
        using RunningSample server = new(program, $"{address}:5353", "example", file, $"{upstream.EndPoint}");
        await server.UntilAsync("Listening", cancellationToken);
        Assert.That(Dig("www.example", "shop.example"), Is.EqualTo("192.0.2.1\ncdn.test.\n192.0.2.7\n"));

        await ReloadAsync("www A 192.0.2.2", "Loaded");
        await ReloadAsync("www A 192.0.2.3\nwrong A 1", "line 2");
        Assert.That(Dig("www.example", "shop.example"), Is.EqualTo("192.0.2.2\n"));

        string Dig(params string[] names) => Command.Run("dig", TimeSpan.FromMinutes(1), "dig", [$"@{address}", "-p", "5353", "+short", .. names]);

        async Task ReloadAsync(string zone, string expected)
        {
            await File.WriteAllTextAsync(file, zone, cancellationToken);
            Assert.That(Tmds.Linux.LibC.kill(server.Id, Tmds.Linux.LibC.SIGHUP), Is.Zero);
            await server.UntilAsync(expected, cancellationToken);
        }
    }
}
