using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using DnsClient;
using static SwarmNet.Dns.Tests.Core.Asking;

namespace SwarmNet.Dns.Tests.Core;

[CancelAfter(60_000)]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public class ServerTests
{
    private static readonly DnsServerOptions s_patient = new() { TcpIdleTimeout = TimeSpan.FromHours(1) };

    /// <summary>The name <c>slow</c> is answered when this is complete.</summary>
    private readonly TaskCompletionSource _slow = new();

    private static CancellationToken Patience => TestContext.CurrentContext.CancellationToken;

    [Test]
    public async Task Both_families_and_transports_are_served([Values("127.0.0.1", "::1")] string address, [Values] bool tcp)
    {
        await using var server = DnsServer.Start(new(IPAddress.Parse(address), 0), DnsHandler.From(exchange => exchange.Add(DnsRecord.Txt("me", $"{exchange.Transport} {exchange.Client}"))));
        var answer = await new LookupClient(new LookupClientOptions(server.EndPoint) { UseTcpOnly = tcp }).QueryAsync("me", QueryType.TXT);
        Assert.That(answer.Answers.TxtRecords().Single().Text.Single(), Does.StartWith(tcp ? "Tcp" : "Udp").And.Contain(address));
    }

    [Test]
    [Category("Peers")]
    public async Task Dig_reads_every_record_as_we_do()
    {
        var records = Example().Where(record => !record.Name.ToString().Contains("child", StringComparison.Ordinal)).ToList();
        await using var server = Start(s_patient);
        var questions = records.DistinctBy(record => (record.Name, record.Type)).SelectMany(record => new[] { record.Name.ToString(), $"TYPE{(int)record.Type}" });
        using var dig = Process.Start(new ProcessStartInfo("dig", ["@127.0.0.1", "-p", $"{server.EndPoint.Port}", "+noall", "+answer", .. questions]) { RedirectStandardOutput = true })!;
        Assert.That(ZoneFile.Parse(await dig.StandardOutput.ReadToEndAsync(Patience), DnsName.Root).Select(record => $"{record}"), Is.EquivalentTo(records.Select(record => $"{record}")));
    }

    [TestCase(2, new[] { 2, 3, 1 })]
    [TestCase(1, new[] { 1, 2, 3 })]
    public async Task Pipelined_questions_are_answered_out_of_order_up_to_a_limit(int most, int[] order)
    {
        await using var server = Start(s_patient with { MaxPipelinedQuestions = most });
        using var client = await ConnectAsync(server);
        foreach (var piece in Framed("slow", 1).Concat(Framed("example", 2)).Concat(Framed("example", 3)).Chunk(7))
        {
            await client.WriteAsync(piece);
        }

        client.Socket.Shutdown(SocketShutdown.Send);
        foreach (var id in order.Append(-1))
        {
            _ = id == 1 && _slow.TrySetResult();
            Assert.That(await NextIdAsync(client), Is.EqualTo(id));
        }
    }

    [Test]
    [Platform(Exclude = "MacOsX", Reason = "It needs a second loopback address.")]
    public async Task A_silent_client_loses_its_own_connections()
    {
        await using var server = Start(s_patient with { MaxTcpConnections = 3 });
        using NetworkStream early = await ConnectAsync(server), first = await ConnectAsync(server, "127.0.0.2"), second = await ConnectAsync(server, "127.0.0.2");
        using NetworkStream third = await ConnectAsync(server, "127.0.0.2"), late = await ConnectAsync(server, "127.0.0.3");
        Assert.That(new[] { await NextIdAsync(first), await NextIdAsync(second) }, Is.All.EqualTo(-1));
        foreach (var client in new[] { early, third, late })
        {
            await client.WriteAsync(Framed("example", 7));
            Assert.That(await NextIdAsync(client), Is.EqualTo(7));
        }
    }

    [Test]
    public async Task An_idle_connection_ends()
    {
        await using var server = Start(new() { TcpIdleTimeout = TimeSpan.FromMilliseconds(50) });
        using var client = await ConnectAsync(server);
        Assert.That(await NextIdAsync(client), Is.EqualTo(-1));
    }

    [TestCase(DnsServerOptions.MaxQueryLength, 0)]
    [TestCase(DnsServerOptions.MaxQueryLength + 1, -1)]
    public async Task A_query_has_a_longest_length(int length, int id)
    {
        await using var server = Start(s_patient);
        using var client = await ConnectAsync(server);
        await client.WriteAsync((byte[])[.. Hex($"{length:x4}"), .. new byte[length]]);
        Assert.That(await NextIdAsync(client), Is.EqualTo(id));
    }

    [Test]
    public async Task Waiting_questions_are_bounded_and_hold_up_no_others()
    {
        await using var server = Start(new() { MaxPendingQuestions = 1 });
        using var client = new UdpClient("127.0.0.1", server.EndPoint.Port);
        async Task<int> NextAsync(params byte[][] queries)
        {
            Array.ForEach(queries, query => client.Send(query));
            return (await client.ReceiveAsync(Patience)).Buffer[1];
        }

        Assert.That(await NextAsync(Query("slow", id: 1), Query("slow", id: 2), [], Query("example", id: 3)), Is.EqualTo(3));
        _slow.SetResult();
        Assert.That(await NextAsync(), Is.EqualTo(1));
        Assert.That(await NextAsync(Query("example", id: 4)), Is.EqualTo(4));
    }

    [Test]
    public async Task Stopping_cancels_handlers_and_frees_the_port()
    {
        using var stop = new CancellationTokenSource();
        await using var server = Start(s_patient, stop.Token);
        using var client = await ConnectAsync(server);
        await client.WriteAsync((byte[])[.. Framed("slow", 1), .. Framed("example", 2)]);
        Assert.That(await NextIdAsync(client), Is.EqualTo(2));
        Assert.That(() => DnsServer.Start(server.EndPoint, Example()), Throws.TypeOf<SocketException>().With.Message.Contains($"at {server.EndPoint}"));

        await stop.CancelAsync();
        await server.Completion.WaitAsync(Patience);

        Assert.That(await NextIdAsync(client), Is.EqualTo(-1));
        await DnsServer.Start(server.EndPoint, Example()).DisposeAsync();
    }

    private DnsServer Start(DnsServerOptions options, CancellationToken stopping = default) => DnsServer.Start(
        new(IPAddress.Loopback, 0),
        DnsHandler.Chain(Example(), DnsHandler.From(async (_, cancellationToken) =>
        {
            await _slow.Task.WaitAsync(cancellationToken);
            return true;
        })),
        options,
        stopping);

    private static byte[] Framed(string name, ushort id) => [0, (byte)Query(name).Length, .. Query(name, id: id)];

    private static async Task<NetworkStream> ConnectAsync(DnsServer server, string from = "127.0.0.1")
    {
        var client = new TcpClient(new IPEndPoint(IPAddress.Parse(from), 0)) { NoDelay = true };
        await client.ConnectAsync(server.EndPoint);
        return client.GetStream();
    }

    /// <summary>-1 when the connection has ended.</summary>
    private static async Task<int> NextIdAsync(NetworkStream client)
    {
        try
        {
            var head = new byte[4];
            await client.ReadExactlyAsync(head, Patience);
            await client.ReadExactlyAsync(new byte[(head[0] << 8) + head[1] - 2], Patience);
            return head[3];
        }
        catch (IOException)
        {
            return -1;
        }
    }
}
