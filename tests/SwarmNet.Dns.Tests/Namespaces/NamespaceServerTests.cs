using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Dns.Forwarding;
using SwarmNet.Dns.Linux;
using SwarmNet.Dns.Tests.Core;
using SwarmNet.Linux;
using Tmds.Linux;
using static SwarmNet.Dns.Tests.Namespaces.AskingNamespace;

namespace SwarmNet.Dns.Tests.Namespaces;

[Category("Kernel")]
[NonParallelizable]
public sealed class NamespaceServerTests
{
    private static readonly IPEndPoint s_at = IPEndPoint.Parse("127.0.0.11:53");

    [Test]
    public async Task Each_namespace_is_one_client_of_its_own_handler([Values("127.0.0.11:53", "[::1]:53")] string address)
    {
        var at = IPEndPoint.Parse(address);
        using AskingNamespace a = new(), b = new();
        await using var server = NamespaceDnsServer.Start();
        ConcurrentBag<UInt128> clients = [];
        server.Listen(a.Namespace, at, Answering(1, exchange => clients.Add(exchange.Client.Address)));
        server.Listen(b.Namespace, at, Answering(2, exchange => clients.Add(exchange.Client.Address)));
        foreach (var (ns, isTcp) in new[] { (a, false), (a, true), (b, false), (b, true) })
        {
            using var client = ns.Connect(at, isTcp);
            Assert.That(Ask(client, "web"), Does.EndWith(ns == a ? "10.0.0.1" : "10.0.0.2"));
        }

        Assert.That(clients.CountBy(client => client).Select(count => count.Value), Is.EqualTo(new[] { 2, 2 }));
        Assert.That(() => server.Listen(a.Namespace, at, Answering(1)), Throws.TypeOf<LinuxException>().With.Message.Contains(address));
    }

    [Test]
    public async Task A_wildcard_answers_from_the_address_that_was_asked(
        [Values("0.0.0.0:53", "[::]:53")] string wildcard, [Values] bool waits, [Values] bool isPortable)
    {
        using AskingNamespace ns = new();
        var handler = DnsHandler.From(async (exchange, _) =>
        {
            await Task.CompletedTask.ConfigureAwait(waits ? ConfigureAwaitOptions.ForceYielding : ConfigureAwaitOptions.None);
            return exchange.Add(DnsRecord.Txt("web", "here"));
        });
        await using var inNamespaces = NamespaceDnsServer.Start();
        await using var portable = isPortable ? DnsServer.StartWith(OpenInside, IPEndPoint.Parse(wildcard), handler) : null;
        using var listener = isPortable ? null : inNamespaces.Listen(ns.Namespace, IPEndPoint.Parse(wildcard), handler);

        // Routing would answer from 127.0.0.1, and a connected socket takes nothing from there.
        using var client = ns.Connect(s_at);

        Assert.That(Ask(client, "web"), Does.Contain("here"));

        Socket OpenInside(SocketType type, ProtocolType protocol) =>
            ns.Namespace.CreateSocket(IPEndPoint.Parse(wildcard).AddressFamily, type, protocol);
    }

    [Test]
    public async Task Five_thousand_questions_at_once_are_all_answered_and_keep_no_other_namespace_waiting()
    {
        using AskingNamespace loud = new(), quiet = new();
        using var sent = new ManualResetEventSlim();
        await using var server = NamespaceDnsServer.Start();
        var (taken, takenBefore, allTaken) = (0, 0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        server.Listen(quiet.Namespace, s_at, Answering(1, _ => takenBefore = taken));
        server.Listen(loud.Namespace, s_at, DnsHandler.From(async (_, cancellationToken) =>
        {
            sent.Wait(cancellationToken);
            if (++taken == 5000)
            {
                allTaken.SetResult();
            }

            await allTaken.Task.WaitAsync(cancellationToken);
            return true;
        }));
        using System.Net.Sockets.Socket many = loud.Connect(s_at), one = quiet.Connect(s_at);
        for (var i = 0; i < 5000; i++)
        {
            many.Send(Asking.Query($"n{i}"));
        }

        one.Send(Asking.Query("web"));
        sent.Set();
        Assert.That(Receive(one), Does.EndWith("10.0.0.1"));
        Assert.That(takenBefore, Is.LessThanOrEqualTo(64), "two batches");
        Assert.That(Enumerable.Range(0, 5000).Select(_ => Receive(many)).ToList(), Has.All.StartsWith("NoError"));
    }

    [Test]
    public async Task Answers_between_noise_allocate_nothing()
    {
        using var ns = new AskingNamespace();
        await using var server = NamespaceDnsServer.Start();
        var allocated = new List<long>(1000);
        server.Listen(ns.Namespace, s_at, Answering(1, _ => allocated.Add(GC.GetAllocatedBytesForCurrentThread())));
        using var client = ns.Connect(s_at);
        for (var i = 0; i < 1000; i++)
        {
            client.Send(new byte[3]);
            Assert.That(Ask(client, $"n{i}"), Does.EndWith($"n{i}. 5 A 10.0.0.1"));
        }

        Assert.That(allocated.Chunk(200).Min(round => round[^1] - round[0]), Is.Zero);
    }

    [Test]
    public async Task A_closed_listener_ends_its_own_connections_alone()
    {
        using AskingNamespace a = new(), b = new();
        await using var server = NamespaceDnsServer.Start();
        var shared = Answering(1);
        var listener = server.Listen(a.Namespace, s_at, shared);
        server.Listen(b.Namespace, s_at, shared);
        using System.Net.Sockets.Socket first = a.Connect(s_at, isTcp: true), second = b.Connect(s_at, isTcp: true);
        Assert.That(Ask(first, "web"), Is.EqualTo(Ask(second, "web")));
        listener.Dispose();
        Assert.That(first.Receive(new byte[1], default, out var error), Is.Zero);
        Assert.That(error, Is.Not.EqualTo(System.Net.Sockets.SocketError.TimedOut));
        Assert.That(Ask(second, "web"), Does.EndWith("10.0.0.1"));
        server.Listen(a.Namespace, s_at, shared);
    }

    [Test]
    public async Task An_accept_that_keeps_failing_is_tried_again_only_after_a_pause()
    {
        using var ns = new AskingNamespace();
        var clock = new Clock();
        await using var server = NamespaceDnsServer.Start(new() { Time = clock });

        // Always ready and never accepting, like a listener of a process without free descriptors.
        var sockets = DnsSockets.Open(ns.Namespace, s_at);
        Assert.That(LibC.shutdown(sockets.Tcp.Number, LibC.SHUT_RD), Is.Zero);
        server.Listen(sockets, Answering(1), isOneClient: true);
        using var client = ns.Connect(s_at);
        Assert.That(Enumerable.Range(0, 10).Select(_ => Ask(client, "web")).ToList(), Has.All.EndsWith("10.0.0.1"));
        Assert.That(clock.Timers, Is.EqualTo(1));

        Assert.That(LibC.listen(sockets.Tcp.Number, 1), Is.Zero);
        clock.Advance(1);
        using var connection = ns.Connect(s_at, isTcp: true);
        Assert.That(Ask(connection, "web"), Does.EndWith("10.0.0.1"));
    }

    private static IDnsHandler Answering(byte last, Action<DnsExchange>? see = null) => DnsHandler.From(exchange =>
    {
        see?.Invoke(exchange);
        return exchange.Add(DnsSection.Answer, exchange.Name, DnsType.A, 5, [10, 0, 0, last]);
    });
}
