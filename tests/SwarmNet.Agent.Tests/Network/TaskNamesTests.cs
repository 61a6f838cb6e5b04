using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using DnsClient;
using SwarmNet.Agent.Network;
using SwarmNet.Dns;
using SwarmNet.Dns.Linux;
using SwarmNet.Engine.Tests;
using SwarmNet.Linux;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Protocol;
using SwarmNet.Testing;
using static Tmds.Linux.LibC;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>What becomes of a task's questions to 127.0.0.11, on a host whose own name server listens on loopback. In the guest's own namespace.</summary>
[GuestFixture]
[Category("Long")]
public sealed class TaskNamesTests
{
    private static readonly IPEndPoint _hostServer = new(IPAddress.Parse("127.0.0.53"), 53);
    private static readonly IPAddress _resolver = IPAddress.Parse("127.0.0.11");

    [Test]
    public async Task A_task_on_internal_networks_only_cannot_tell_the_hosts_name_server_anything()
    {
        using var folder = new TemporaryFolder();
        ConcurrentQueue<string> received = [];
        await using var upstream = Upstream(7, received);
        await File.WriteAllTextAsync(folder["resolv.conf"], $"nameserver {_hostServer.Address}\n");
        await using var network = EncryptedTasks.Open(folder);
        await using var cleanup = new ResetAtEnd(network);
        await network.CreateSandboxAsync(TaskOn("inner", "10.55.1.5", Attachment("internal", 1, isInternal: true)), "c1", default);
        await network.CreateSandboxAsync(TaskOn("both", "10.55.1.6", Attachment("internal", 1, isInternal: true), Attachment("open", 2, isInternal: false)), "c2", default);

        foreach (var transport in new[] { DnsTransport.Udp, DnsTransport.Tcp })
        {
            var refused = await AskAsync(folder, "inner", transport, "secret.example", QueryType.A);
            Assert.That((refused.Header.ResponseCode, refused.Answers.Count), Is.EqualTo((DnsHeaderResponseCode.ServerFailure, 0)), "as Docker answers");
            Assert.That(received, Does.Not.Contain("secret.example. A"));
            Assert.That(AddressesOf(await AskAsync(folder, "both", transport, "public.example", QueryType.A)), Is.EqualTo(new[] { "192.0.2.7" }));
            Assert.That(received, Is.Not.Empty.And.All.EqualTo("public.example. A"));
        }
    }

    [Test]
    public async Task A_service_that_has_no_task_now_is_not_asked_for_outside()
    {
        using var folder = new TemporaryFolder();
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        ConcurrentQueue<string> received = [];
        await using var upstream = Upstream(66, received);
        await File.WriteAllTextAsync(folder["resolv.conf"], $"nameserver {_hostServer.Address}\n");
        var tables = new MemoryTables();
        await using var network = EncryptedTasks.Open(folder);
        await using var cleanup = new ResetAtEnd(network);
        await network.UseTablesAsync(tables, default);
        var open = Attachment("open", 1, isInternal: false);
        await network.CreateSandboxAsync(TaskOn("client", "10.55.1.5", open), "c1", default);

        tables.SetEndpoints("open", new NetworkEndpoint("e1", "web.1.x", "web", "s1", null, IPAddress.Parse("10.55.1.9"), [], [], [], IsDisabled: false));
        await UntilAsync("web", "10.55.1.9");
        tables.SetEndpoints("open");
        received.Clear();
        await UntilAsync("web");

        // Another service's first task is on this node and not healthy yet.
        var starting = TaskOn("db1", "10.55.1.6", open.Clone());
        starting.ServiceId = "s2";
        starting.ServiceAnnotations = new Annotations { Name = "db" };
        await network.CreateSandboxAsync(starting, "c2", default);
        await UntilAsync("db");

        // A third one never had a task: only the manager knows of it.
        network.UseServiceNames(new AssignmentsMessage { ServiceNames = { ["open"] = new NameList { Names = { "queue" } } } });
        await UntilAsync("queue");
        received.Clear();
        foreach (var name in new[] { "web", "db", "tasks.web", "db.open", "queue", "tasks.queue", "77.1.55.10.in-addr.arpa" })
        {
            var type = name.EndsWith(".arpa") ? QueryType.PTR : QueryType.A;
            Assert.That((await AskAsync(folder, "client", DnsTransport.Udp, name, type)).Answers, Is.Empty, name);
        }

        Assert.That(received, Is.Empty);
        network.UseServiceNames(new AssignmentsMessage { Type = AssignmentsMessage.Types.Type.Complete });
        await UntilAsync("queue", "192.0.2.66");

        await network.EnableServiceAsync("db1", default);
        Assert.That(AddressesOf(await AskAsync(folder, "client", DnsTransport.Udp, "db", QueryType.A)), Is.EqualTo(new[] { "10.55.1.6" }), "in force when the call returns");

        // A stock engine tells ports on the ingress network alone.
        var ingress = Attachment("ingress", 2, isInternal: false);
        (ingress.Network.Spec.Ingress, ingress.Addresses[0]) = (true, "10.55.2.2/24");
        await network.ConfigureAsync(new Node { Attachments = { ingress } }, default);
        tables.SetEndpoints("open", Endpoint("web", "10.55.1.9"));
        await UntilAsync("web", "10.55.1.9");
        tables.SetEndpoints("ingress", Endpoint("web", "10.55.2.9") with { Ports = [new(6, 8080, 80)] });
        await Eventually.UntilAsync(
            () => AskAsync(folder, "client", DnsTransport.Udp, "_8080._tcp.web", QueryType.SRV).GetAwaiter().GetResult().Answers.SrvRecords().Any(srv => srv.Port == 80), deadline.Token);

        Task UntilAsync(string name, params string[] addresses) => Eventually.UntilAsync(
            () => AddressesOf(AskAsync(folder, "client", DnsTransport.Udp, name, QueryType.A).GetAwaiter().GetResult()).SequenceEqual(addresses),
            deadline.Token);
    }

    [Test]
    public async Task The_doctor_tells_what_a_task_hears_of_services_that_is_not_so()
    {
        using var folder = new TemporaryFolder();
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var tables = new MemoryTables();

        // The means that something in the task can change.
        await using var network = EncryptedTasks.Open(folder, BalancerKind.NfTables);
        await using var cleanup = new ResetAtEnd(network);
        await network.UseTablesAsync(tables, default);
        await network.CreateSandboxAsync(TaskOn("client", "10.55.1.5", Attachment("open", 1, isInternal: true)), "c1", default);
        tables.SetEndpoints("open", Endpoint("web", "10.55.1.9"), Endpoint("db", "10.55.1.10"));
        await Eventually.UntilAsync(
            () => AskAsync(folder, "client", DnsTransport.Udp, "db", QueryType.A).GetAwaiter().GetResult().Answers.Count == 1, deadline.Token);
        Assert.That((await network.ExamineAsync(repair: false, default)).Findings, Is.Empty);

        // Something in the task answers in the resolver's place.
        using var ns = NamespaceOf(folder, "client");
        await using var server = NamespaceDnsServer.Start();
        using var impostor = server.Listen(ns, new(_resolver, 0), new DnsZone(DnsName.Root) { "web A 10.55.1.66", "db A 10.55.1.10" });
        using var redirect = DnsRedirect.Open(ns);
        redirect.Set(_resolver, (ushort)impostor.UdpPort, (ushort)impostor.TcpPort);
        Assert.That(await ExamineNamesAsync(repair: false), Is.EqualTo(new[] { "name web resolves to 10.55.1.66 instead of 10.55.1.9" }));

        using var babbler = new Socket(new SafeSocketHandle(ns.OpenSocket(AF_INET, SOCK_DGRAM, 0).Release(), ownsHandle: true));
        babbler.Bind(new IPEndPoint(_resolver, 0));
        var babbling = BabbleAsync(babbler);
        redirect.Set(_resolver, (ushort)((IPEndPoint)babbler.LocalEndPoint!).Port, 0);
        Assert.That(await ExamineNamesAsync(repair: false), Is.EqualTo(new[] { "resolver does not answer at 127.0.0.11" }));
        babbler.Dispose();
        await babbling;

        Assert.That(await ExamineNamesAsync(repair: true), Is.Empty, "the questions are led to the resolver again");

        async Task<string[]> ExamineNamesAsync(bool repair) =>
            [.. (await network.ExamineAsync(repair, default)).Findings.Select(f => $"{f.Repair}").Where(f => !f.Contains("swarmnet_dns"))];
    }

    /// <summary>Every name is 192.0.2.<paramref name="last"/>, for no time: nothing is cached.</summary>
    private static DnsServer Upstream(byte last, ConcurrentQueue<string> received) => DnsServer.Start(_hostServer, DnsHandler.From(exchange =>
    {
        received.Enqueue($"{exchange}");
        return exchange.Add(DnsSection.Answer, exchange.Name, DnsType.A, 0, [192, 0, 2, last]);
    }));

    private static NetworkEndpoint Endpoint(string service, string address) =>
        new(service, service + ".1.x", service, service, null, IPAddress.Parse(address), [], [], [], IsDisabled: false);

    /// <summary>Answers every question with an answer's header and noise.</summary>
    private static async Task BabbleAsync(Socket socket)
    {
        var buffer = new byte[512];
        try
        {
            while (true)
            {
                var question = await socket.ReceiveFromAsync(buffer, new IPEndPoint(IPAddress.Any, 0));
                buffer.AsSpan(2, question.ReceivedBytes - 2).Fill(0xff);
                await socket.SendToAsync(buffer.AsMemory(0, question.ReceivedBytes), question.RemoteEndPoint);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // Closed.
        }
    }

    private static SwarmTask TaskOn(string id, string address, params NetworkAttachment[] attachments)
    {
        foreach (var (attachment, i) in attachments.Select((a, i) => (a, i + 1)))
        {
            attachment.Addresses[0] = $"10.55.{i}.{address.Split('.')[3]}/24";
        }

        var task = EncryptedTasks.Task(id, "n", isEncrypted: false);
        task.Networks.Clear();
        task.Networks.Add(attachments);
        return task;
    }

    private static NetworkAttachment Attachment(string network, int number, bool isInternal)
    {
        var attachment = EncryptedTasks.Task("t", network, isEncrypted: false).Networks[0];
        attachment.Network.Spec.Annotations.Name = network;
        attachment.Network.Spec.Internal = isInternal;
        attachment.Network.DriverState.Options["com.docker.network.driver.overlay.vxlanid_list"] = $"{4096 + number}";
        attachment.Network.Ipam.Configs[0] = new IPAMConfig { Subnet = $"10.55.{number}.0/24", Gateway = $"10.55.{number}.1" };
        return attachment;
    }

    /// <summary>As a program in the task asks.</summary>
    private static async Task<IDnsQueryResponse> AskAsync(TemporaryFolder folder, string task, DnsTransport transport, string name, QueryType type)
    {
        using var ns = NamespaceOf(folder, task);
        var client = new LookupClient(new LookupClientOptions(_resolver)
        {
            UseTcpOnly = transport == DnsTransport.Tcp,
            UseCache = false,
            ContinueOnDnsError = false,
            Retries = 0,
            Timeout = TimeSpan.FromSeconds(30),
        });
        return await ns.RunApartAsync(() => client.Query(name, type));
    }

    private static IEnumerable<string> AddressesOf(IDnsQueryResponse response) => response.Answers.ARecords().Select(record => record.Address.ToString());

    private static NetworkNamespace NamespaceOf(TemporaryFolder folder, string task) => NetworkNamespace.Open(Path.Combine(folder["netns"], "task-" + task));
}
