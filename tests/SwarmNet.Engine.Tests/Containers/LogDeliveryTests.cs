using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Receivers;
using SwarmNet.Protocol;
using Task = System.Threading.Tasks.Task;

namespace SwarmNet.Engine.Tests.Containers;

public class LogDeliveryTests
{
    private static readonly LogSource Source = new(new string('a', 64), "web", "i", "nginx", "nginx", DateTimeOffset.UnixEpoch, "host1", "tag1", new Dictionary<string, string>());
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private Said _said = null!;
    private TemporaryFolder _folder = null!;
    private Container _container = null!;
    private ContainerLog _log = null!;

    [SetUp]
    public void SetUp()
    {
        (_said, _folder) = (new Said(), new TemporaryFolder());
        _container = Container.Create(_folder["c"], new ContainerFile { Id = "id", Config = new ContainerConfig(), ImageId = "i", Created = DateTimeOffset.UnixEpoch, Cgroup = "" });
        _log = new ContainerLog(_container, new ContainerLogLimits(true, 1000, 3), TimeProvider.System);
    }

    [TearDown]
    public void TearDown()
    {
        _log.Dispose();
        _container.Dispose();
        _folder.Dispose();
    }

    [Test]
    public async Task Output_waits_for_its_receiver_and_goes_on_where_it_was()
    {
        using var receiver = new TcpListener(IPAddress.Loopback, 0);
        receiver.Start();
        Write(0, 3);
        await using (Deliver(receiver))
        {
            using (var first = await AcceptAsync(receiver))
            {
                await ExpectAsync(first, 0, 3);
            }

            // It is closed: what follows comes on a new connection, and nothing is lost on the old.
            Write(3, 50);
            using var second = await AcceptAsync(receiver);
            await ExpectAsync(second, 3, 50);
        }

        Write(50, 53);
        var last = Deliver(receiver);
        using var third = await AcceptAsync(receiver);
        await ExpectAsync(third, 50, 53);
        receiver.Stop();
        Write(53, 55);
        await ExpectAsync(third, 53, 55);
        await last.FinishAsync();
        await last.DisposeAsync();
        Assert.That(await third.ReadLineAsync(), Is.Null, "nothing twice");
    }

    [Test]
    [CancelAfter(60_000)]
    public async Task What_is_wrong_on_this_host_is_said_and_output_waits_until_it_is_mended(CancellationToken cancellationToken)
    {
        using var authority = new TestAuthority();
        using var certificate = authority.Issue("127.0.0.1");
        using var receiver = new TcpListener(IPAddress.Loopback, 0);
        receiver.Start();

        // What a bind mount makes of a file that is not there; and the log is away, too.
        Directory.CreateDirectory(_folder["ca.pem"]);
        Write(0, 1);
        File.Move(_log.Numbered.PathOf(1), _folder["away"]);
        Directory.CreateDirectory(_log.Numbered.PathOf(1));
        await using var delivery = Deliver(receiver, "tcp+tls", new ShortTime(TimeSpan.FromDays(1)), ("syslog-tls-ca-cert", _folder["ca.pem"]));
        Assert.That(await _said.NextAsync(cancellationToken), Does.Contain("its log files cannot be read"));

        Directory.Delete(_log.Numbered.PathOf(1));
        File.Move(_folder["away"], _log.Numbered.PathOf(1));
        _log.Drain(isLast: false);
        while (await _said.NextAsync(cancellationToken) is var said && !said.Contains("does not take it", StringComparison.Ordinal))
        {
            Assert.That(said, Does.Contain("its log files cannot be read"));
        }

        // At once: who reads a file that is still empty trusts nobody, and hangs up after the handshake.
        authority.Save(Directory.CreateDirectory(_folder["new"]).FullName, certificate);
        Directory.Delete(_folder["ca.pem"]);
        File.Move(_folder["new/ca.pem"], _folder["ca.pem"]);
        while (true)
        {
            using var client = await receiver.AcceptTcpClientAsync(cancellationToken);
            using var stream = new SslStream(client.GetStream());
            try
            {
                await stream.AuthenticateAsServerAsync(certificate);
            }
            catch (IOException)
            {
                continue; // from before
            }

            var message = new byte[1000];
            var count = await stream.ReadAsync(message, cancellationToken);
            Assert.That(Encoding.UTF8.GetString(message, 0, count), Does.EndWith(" tag1 - line 0"));
            return;
        }
    }

    [Test]
    [CancelAfter(60_000)]
    public async Task A_line_that_can_never_be_sent_is_left_out_and_that_is_said(CancellationToken cancellationToken)
    {
        // A datagram has room for 65507 bytes, and a message has its tag twice.
        var source = Source with { Tag = new string('t', 30_000) };
        using var receiver = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        await using var delivery = new LogDelivery(_log, _folder["position"], Options("udp", receiver.Client), source, TimeProvider.System, _said);
        Write("short 1", new string('x', 10_000), "short 2");

        Assert.That(Encoding.UTF8.GetString((await receiver.ReceiveAsync(cancellationToken)).Buffer), Does.EndWith(" - short 1"));
        Assert.That(Encoding.UTF8.GetString((await receiver.ReceiveAsync(cancellationToken)).Buffer), Does.EndWith(" - short 2"));
        Assert.That(await _said.NextAsync(cancellationToken), Does.StartWith("Lines of container web that cannot be sent to udp://127.0.0.1").And.Contain("are left out"));
    }

    [Test]
    [CancelAfter(60_000)]
    public async Task A_container_that_goes_does_not_wait_for_a_receiver_that_was_away(CancellationToken cancellationToken)
    {
        using var receiver = new TcpListener(IPAddress.Loopback, 0);
        receiver.Start();
        Write(0, 1);
        await using var delivery = Deliver(receiver, "fluentd", new ShortTime(TimeSpan.FromMilliseconds(500)), ("fluentd-request-ack", "true"));
        (await receiver.AcceptTcpClientAsync(cancellationToken)).Dispose();
        Assert.That(await _said.NextAsync(cancellationToken), Does.Contain("does not take it"));

        // Its next connection stands, and nobody ever confirms anything there.
        await delivery.FinishAsync().WaitAsync(cancellationToken);
        Assert.That(await _said.NextAsync(cancellationToken), Does.Contain("was not taken"));
    }

    [Test]
    [CancelAfter(60_000)]
    public async Task A_receiver_that_is_back_gets_the_last_output_of_a_container_that_goes(CancellationToken cancellationToken)
    {
        using var receiver = new TcpListener(IPAddress.Loopback, 0);
        receiver.Start();
        var options = Options("tcp", receiver.Server);
        receiver.Stop();
        Write(0, 2);

        // The container ends while the failed attempt is still being reported.
        var ended = new TaskCompletionSource();
        _said.ReturnsAfter = ended.Task;
        await using var delivery = new LogDelivery(_log, _folder["position"], options, Source, new ShortTime(TimeSpan.Zero), _said);
        Assert.That(await _said.NextAsync(cancellationToken), Does.Contain("does not take it"));

        using var back = new TcpListener(IPAddress.Loopback, options.Address!.Port);
        back.Start();
        var finishing = delivery.FinishAsync();
        ended.SetResult();
        await finishing.WaitAsync(cancellationToken);
        using var reader = await AcceptAsync(back);
        await ExpectAsync(reader, 0, 2);
    }

    private static LogDriverOptions Options(string kind, Socket receiver, params (string Name, string Value)[] more)
    {
        var port = ((IPEndPoint)receiver.LocalEndPoint!).Port;
        var driver = kind == "fluentd"
            ? new Driver { Name = kind, Options = { ["fluentd-address"] = $"127.0.0.1:{port}" } }
            : new Driver { Name = "syslog", Options = { ["syslog-address"] = $"{kind}://127.0.0.1:{port}", ["syslog-format"] = "rfc5424" } };
        foreach (var (name, value) in more)
        {
            driver.Options.Add(name, value);
        }

        return LogDriverOptions.Parse(driver);
    }

    private static async Task<StreamReader> AcceptAsync(TcpListener receiver) =>
        new((await receiver.AcceptTcpClientAsync().WaitAsync(s_timeout)).GetStream());

    private static async Task ExpectAsync(StreamReader reader, int from, int to)
    {
        for (var i = from; i < to; i++)
        {
            Assert.That(await reader.ReadLineAsync().WaitAsync(s_timeout), Does.EndWith($" tag1 - line {i}"));
        }
    }

    private LogDelivery Deliver(TcpListener receiver, string kind = "tcp", TimeProvider? time = null, params (string Name, string Value)[] more) =>
        new(_log, _folder["position"], Options(kind, receiver.Server, more), Source, time ?? TimeProvider.System, _said);

    private void Write(int from, int to) => Write([.. Enumerable.Range(from, to - from).Select(i => $"line {i}")]);

    private void Write(params string[] lines)
    {
        foreach (var line in lines)
        {
            File.AppendAllText(Path.Combine(_container.IoFolder, "stdout"), line + "\n");
            _log.Drain(isLast: false);
        }
    }

    /// <summary>What is said in the log, one after the other.</summary>
    private sealed class Said : ILogger
    {
        private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();

        public Task ReturnsAfter { get; set; } = Task.CompletedTask;

        public async Task<string> NextAsync(CancellationToken cancellationToken) => await _lines.Reader.ReadAsync(cancellationToken);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            _lines.Writer.TryWrite(formatter(state, exception));
            ReturnsAfter.Wait(s_timeout);
        }
    }

    /// <summary>A clock on which short waits are over at once, and longer ones never.</summary>
    private sealed class ShortTime(TimeSpan longest) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            System.CreateTimer(callback, state, dueTime <= longest ? TimeSpan.Zero : Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
