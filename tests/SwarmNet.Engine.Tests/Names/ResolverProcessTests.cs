using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Dns;
using SwarmNet.Dns.Linux;
using SwarmNet.Dns.Tests.Core;
using SwarmNet.Dns.Tests.Namespaces;
using SwarmNet.Engine.Names;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using static SwarmNet.Dns.Tests.Namespaces.AskingNamespace;
using static SwarmNet.Engine.Tests.Names.NameAnswersTests;

namespace SwarmNet.Engine.Tests.Names;

/// <summary>A real process, in a namespace that stands for the host; a daemon is a <see cref="HostResolver"/>.</summary>
[Category("Kernel")]
[NonParallelizable]
[CancelAfter(120_000)]
[System.Runtime.Versioning.SupportedOSPlatform("linux")]
public sealed class ResolverProcessTests
{
    private static readonly IPEndPoint s_at = new(ContainerResolver.Address, 53);

    private TemporaryFolder _folder = null!;
    private AskingNamespace _host = null!;
    private AskingNamespace _task = null!;
    private HostResolver _daemon = null!;
    private LogText _log = null!;

    [SetUp]
    public void SetUp()
    {
        (_folder, _host, _task, _log) = (new(), new(), new(), new());
        File.WriteAllText(_folder["resolv.conf"], "nameserver 127.0.0.1\n");
        File.WriteAllText(_folder["program"], $"#!/bin/sh\necho $$ >{_folder["pid"]}\nexec nsenter --net={_host.Namespace.Path} {TestShim.Program} \"$@\"\n");
        new FileInfo(_folder["program"]).UnixFileMode |= UnixFileMode.UserExecute;
        StartDaemon();
        _daemon.Change(new() { NetworkId = "overlay", Added = { Entry("web", "10.0.1.2") } });
        Assert.That(_folder["pid"], Does.Not.Exist, "no process before a container needs it");
    }

    [TearDown]
    public void TearDown()
    {
        _daemon.Close(_task.Namespace.Path);
        _daemon.Dispose();
        _task.Dispose();
        _host.Dispose();
        _folder.Dispose();
    }

    [Test]
    public async Task No_question_is_lost_while_daemons_stop_start_and_are_upgraded(CancellationToken cancellationToken)
    {
        TaskCompletionSource asked = new(TaskCreationOptions.RunContinuationsAsynchronously), upgraded = new();
        await using var upstream = NamespaceDnsServer.Start();
        upstream.Listen(_host.Namespace, new(IPAddress.Loopback, 53), DnsHandler.From(async (exchange, token) =>
        {
            if (exchange.IsWithin("slow"))
            {
                asked.TrySetResult();
                await upgraded.Task.WaitAsync(token);
            }

            return exchange.Add(DnsSection.Answer, exchange.Name, DnsType.A, 60, [192, 0, 2, 1]);
        }));
        Open(isFirst: true);
        using var first = Process();
        using Socket client = _task.Connect(s_at), waiting = _task.Connect(s_at);
        _daemon.Dispose();
        Assert.That(Ask(client, "example.org"), Does.EndWith("192.0.2.1"));
        Assert.That(Ask(client, "web"), Is.EqualTo("NoError RecursionAvailable |1 web. 5 A 10.0.1.2"));

        long counted = 0;
        using var meters = new MeterListener { InstrumentPublished = (instrument, listener) => listener.EnableMeasurementEvents(instrument) };
        meters.SetMeasurementEventCallback<long>((instrument, value, _, _) => _ = instrument.Name == "swarmnet.dns.forward.questions" ? counted += value : 0);
        List<double> durations = [];
        meters.SetMeasurementEventCallback<double>((instrument, value, _, _) => durations.AddRange(instrument.Name == "swarmnet.dns.forward.duration" ? [value] : []));
        meters.Start();
        StartDaemon();
        Assert.That(durations, Has.Count.EqualTo(1));
        Assert.That((counted, File.ReadAllText(_folder["pid"])), Is.EqualTo((1, $"{first.Pid}\n")));
        Assert.That($"{_log}", Does.Match("Resolver: .*127.0.0.1"));
        Assert.That(File.ReadAllText($"/proc/{first.Pid}/environ"), Does.Contain("DOTNET_GCGen0MaxBudget=0x600000").And.Contain("PATH="));

        _daemon.Dispose();
        waiting.Send(Asking.Query("slow"));
        await asked.Task.WaitAsync(cancellationToken);
        var asking = Task.Run(
            () =>
            {
                while (!upgraded.Task.IsCompleted)
                {
                    Assert.That(Ask(client, "web") + Ask(client, "me"), Does.Match("10.0.1.2.*172.20.0.2"));
                }
            },
            cancellationToken);
        File.SetLastWriteTimeUtc(_folder["program"], DateTime.UnixEpoch);
        StartDaemon();
        Open(isFirst: false);
        upgraded.SetResult();
        await asking;

        // On a slow machine the forwarder's own time has run out by now, which is an answer too.
        Assert.That(Receive(waiting), Does.EndWith("192.0.2.1").Or.StartWith("ServerFailure"));
        await first.WaitForExitAsync(cancellationToken);
        Assert.That(Ask(client, "web"), Does.EndWith("10.0.1.2"));
        Assert.That(_daemon.Claim("overlay").Concat(_daemon.Claim("local")), Is.EqualTo(new[] { Entry("web", "10.0.1.2") }));
    }

    [Test]
    public async Task A_killed_one_is_replaced_and_the_last_container_takes_it_along(CancellationToken cancellationToken)
    {
        Open(isFirst: true);
        using var first = Process();
        first.SendSignal(9);
        await first.WaitForExitAsync(cancellationToken);
        using Socket udp = _task.Connect(s_at), tcp = _task.Connect(s_at, isTcp: true);
        Assert.That(Ask(udp, "web") + Ask(tcp, "me"), Does.Match("10.0.1.2.*172.20.0.2"), "they have waited in the sockets");

        using var second = Process();
        _daemon.Close(_task.Namespace.Path);
        await second.WaitForExitAsync(cancellationToken);
    }

    [Test]
    public async Task Without_a_daemon_it_talks_to_nobody_but_root_and_ends_with_its_namespaces(CancellationToken cancellationToken)
    {
        Open(isFirst: true);
        using var process = Process();
        _daemon.Dispose();
        Assert.That((int)new DirectoryInfo(_folder["run"]).UnixFileMode, Is.EqualTo(0b111_000_000));
        const string Read = "perl -MIO::Socket::UNIX -e 'exit 10 + sysread(IO::Socket::UNIX->new(q(socket)) || die, $b, 1)'";
        foreach (var (user, bytes) in new[] { (65534, 0), (0, 1) })
        {
            using var reader = System.Diagnostics.Process.Start("sh", ["-c", $"cd {_folder["run"]}; chmod 777 . socket; setpriv --reuid {user} {Read}"]);
            await reader.WaitForExitAsync(cancellationToken);
            Assert.That(reader.ExitCode, Is.EqualTo(10 + bytes));
        }

        _task.Dispose();
        await process.WaitForExitAsync(cancellationToken);
        Assert.That(() => ResolverChannel.Connect(_folder["run/socket"]), Throws.TypeOf<IOException>(), "nobody else holds its socket");
        StartDaemon();
    }

    [Test]
    public void A_program_that_is_no_resolver_fails_the_container_and_leaves_nothing()
    {
        File.WriteAllText(_folder["program"], "#!/bin/sh\n");
        Assert.That(() => Open(isFirst: true), Throws.TypeOf<IOException>().With.Message.StartsWith("the resolver process cannot be started"));
        Assert.That(_daemon.ViewOf(_task.Namespace), Is.Null);
    }

    /// <summary>Both namespaces have a server at 127.0.0.53, and its answer tells which was asked.</summary>
    [TestCase("held", false, "192.0.2.2")]
    [TestCase("held", true, "192.0.2.2")]
    [TestCase("free", false, "192.0.2.1")]
    [TestCase("free", true, "ServerFailure")]
    [TestCase("ingress", false, "192.0.2.1")]
    public async Task A_server_is_asked_from_inside_while_a_neighbour_has_its_address(string address, bool isInternal, string answer)
    {
        await using var servers = NamespaceDnsServer.Start();
        foreach (var (where, last) in new[] { (_host, (byte)1), (_task, (byte)2) })
        {
            servers.Listen(where.Namespace, IPEndPoint.Parse("127.0.0.53:53"), DnsHandler.From((exchange, _) =>
                new ValueTask<bool>(exchange.Add(DnsSection.Answer, exchange.Name, DnsType.A, 60, [192, 0, 2, last]))));
        }

        using var resolver = new SandboxResolver(_daemon, _task.Namespace);
        resolver.ShowSwarm([new() { Id = "overlay", Subnets = { "127.0.0.48/28" }, IsIngress = address == "ingress" }]);
        resolver.Open([], isInternal ? null : _folder["resolv.conf"], new() { Nameservers = { "127.0.0.53" } });
        _daemon.Change(new() { NetworkId = "overlay", Added = { Entry("dns", address == "free" ? "127.0.0.54" : "127.0.0.53") } });

        using var client = _task.Connect(s_at);
        Assert.That(Ask(client, "example.org"), Does.Contain(answer));
    }

    private void StartDaemon() => _daemon = new(new() { Folder = _folder["run"], Program = _folder["program"] }, _log);

    private PidFd Process() => PidFd.Open(int.Parse(File.ReadAllText(_folder["pid"])));

    private void Open(bool isFirst)
    {
        using var resolver = new SandboxResolver(_daemon, _task.Namespace);
        if (isFirst)
        {
            resolver.ShowSwarm([new() { Id = "overlay" }]);
        }

        resolver.Open([new() { Id = "local", Member = Entry("me", "172.20.0.2") }], _folder["resolv.conf"], null);
    }
}
