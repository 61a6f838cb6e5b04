using System.Net.Sockets;
using SwarmNet.Daemon.Sockets;
using SwarmNet.Linux;
using Tmds.Linux;

namespace SwarmNet.Daemon.Tests;

/// <summary>The API's sockets from one daemon to the next. The keeper is a thread here.</summary>
public sealed class SocketKeeperTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_long = TimeSpan.FromHours(1);

    private DaemonOptions _options = new();
    private Task _keeper = Task.CompletedTask;

    private string Extra => Path.Combine(_options.ExecRoot, "extra api.sock");

    private DaemonOptions WithExtra => _options with { Hosts = [ApiAddress.Parse("unix://" + Extra)] };

    [SetUp]
    public void MakeFolder() => _options = new DaemonOptions { ExecRoot = Directory.CreateTempSubdirectory("swarmnet-keeper-").FullName };

    [TearDown]
    public async Task RemoveFolder()
    {
        ApiSockets.Withdraw(WithExtra);
        await _keeper.WaitAsync(s_timeout);
        Directory.Delete(_options.ExecRoot, recursive: true);
    }

    [Test]
    public async Task A_connection_made_between_two_daemons_reaches_the_second_on_every_socket()
    {
        await RunDaemonAsync(WithExtra, s_long);
        var first = _keeper;
        await RunDaemonAsync(WithExtra, s_long);
        await first.WaitAsync(s_timeout);
        using var client = Connect(_options.Socket);
        using var other = Connect(Extra);
        client.Send([1]);
        other.Send([2]);

        using var sockets = ApiSockets.Open(WithExtra, null);

        Assert.That((FirstByte(sockets, _options.Socket), FirstByte(sockets, Extra)), Is.EqualTo((1, 2)));
    }

    [Test]
    public async Task A_socket_that_is_no_longer_configured_is_released()
    {
        await RunDaemonAsync(WithExtra, s_long);
        using var waiting = Connect(Extra);

        await RunDaemonAsync(_options, s_long);

        Assert.That(File.Exists(Extra), Is.False);
        Assert.That(waiting.Poll(s_timeout, SelectMode.SelectRead), Is.True, "the connection has ended");
    }

    [Test]
    public async Task A_socket_whose_file_was_removed_is_bound_anew()
    {
        await RunDaemonAsync(_options, s_long);
        File.Delete(_options.Socket);

        using var sockets = ApiSockets.Open(_options, null);
        using var client = Connect(_options.Socket);
        client.Send([3]);

        Assert.That(FirstByte(sockets, _options.Socket), Is.EqualTo(3));
    }

    [Test]
    public async Task Without_a_next_daemon_waiting_connections_end_and_nothing_is_left()
    {
        using var sockets = ApiSockets.Open(WithExtra, null);
        await KeepAsync(sockets, TimeSpan.Zero);
        using var waiting = Connect(_options.Socket);

        sockets.Dispose();
        await _keeper.WaitAsync(s_timeout);

        Assert.That(waiting.Poll(s_timeout, SelectMode.SelectRead), Is.True, "the connection has ended");
        Assert.That(Directory.GetFileSystemEntries(_options.ExecRoot), Is.Empty);
    }

    [Test]
    public async Task Daemons_that_fail_to_start_do_not_keep_clients_waiting_for_ever()
    {
        await RunDaemonAsync(_options, TimeSpan.FromMilliseconds(300));
        using var timeout = new CancellationTokenSource(s_timeout);

        while (File.Exists(Path.Combine(_options.ExecRoot, "swarm.keep")))
        {
            ApiSockets.Open(_options, null).Dispose();
            await Task.Delay(20, timeout.Token);
        }

        Assert.That(File.Exists(_options.Socket), Is.False);
    }

    [Test]
    public async Task A_second_daemon_is_refused_and_takes_nothing_from_the_first()
    {
        using var sockets = ApiSockets.Open(_options, null);
        await KeepAsync(sockets, s_long);
        var inode = ListeningSocket.InodeOf(_options.Socket);

        Assert.That(() => ApiSockets.Open(_options, null), Throws.TypeOf<IOException>().With.Message.StartsWith("Another process serves"));
        Assert.That(ListeningSocket.InodeOf(_options.Socket), Is.EqualTo(inode));
    }

    [Test]
    public async Task Withdrawing_ends_the_keeper_and_removes_its_sockets_whatever_is_configured_now()
    {
        await RunDaemonAsync(WithExtra, s_long);

        ApiSockets.Withdraw(_options);

        await _keeper.WaitAsync(s_timeout);
        Assert.That(Directory.GetFileSystemEntries(_options.ExecRoot), Is.Empty);
    }

    private static Socket Connect(string path)
    {
        var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        client.Connect(new UnixDomainSocketEndPoint(path));
        return client;
    }

    private static int FirstByte(ApiSockets sockets, string path)
    {
        using var listener = new Socket(new SafeSocketHandle(sockets.Handles[path].DangerousGetHandle(), ownsHandle: false));
        Assert.That(listener.Poll(s_timeout, SelectMode.SelectRead), Is.True, "a connection waits");
        using var accepted = new NetworkStream(listener.Accept(), ownsSocket: true);
        return accepted.ReadByte();
    }

    private async Task RunDaemonAsync(DaemonOptions options, TimeSpan holdTime)
    {
        using var sockets = ApiSockets.Open(options, null);
        await KeepAsync(sockets, holdTime);
    }

    private Task KeepAsync(ApiSockets sockets, TimeSpan holdTime) => sockets.KeepAsync(control =>
    {
        var copy = control with { Descriptor = new FileDescriptor(LibC.fcntl(control.Descriptor.Number, LibC.F_DUPFD_CLOEXEC, 0)) };
        _keeper = Task.Factory.StartNew(
            () => SocketKeeper.Hold(copy, holdTime), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return Task.CompletedTask;
    });
}
