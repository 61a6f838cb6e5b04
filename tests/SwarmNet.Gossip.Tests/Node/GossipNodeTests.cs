using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;

namespace SwarmNet.Gossip.Tests;

[CancelAfter(30_000), Parallelizable(ParallelScope.All)]
public class GossipNodeTests
{
    private static GossipOptions Options => new()
    {
        BindAddress = IPAddress.Loopback,
        Port = 0,
        Profile = new() { ProbeInterval = TimeSpan.FromMilliseconds(200), ProbeTimeout = TimeSpan.FromMilliseconds(100), GossipInterval = TimeSpan.FromMilliseconds(50) },
    };

    [TestCase("127.0.0.1", "127.0.0.1", MemberEventKind.Failed)]
    [TestCase("::1", "::1", MemberEventKind.Left)]
    [TestCase("::", "127.0.0.1", MemberEventKind.Left)]
    public async Task A_member_is_watched_from_its_join_to_its_end(string bind, string advertise, MemberEventKind end, CancellationToken cancellationToken)
    {
        var options = Options with { BindAddress = IPAddress.Parse(bind), AdvertiseAddress = IPAddress.Parse(advertise), Label = "pool", Keyring = new(new byte[16]) };
        await using var one = GossipNode.Start(options);
        await using var two = GossipNode.Start(options with { Name = "two", Meta = new byte[] { 1 }, ProtocolVersion = 1 });
        await JoinAsync(two, one, cancellationToken);
        await using var events = one.WatchAsync(cancellationToken).Where(change => change.Kind is not (MemberEventKind.Suspected or MemberEventKind.Recovered))
            .Select(change => (change.Kind, (int)change.Member.Meta.Span[0])).GetAsyncEnumerator(cancellationToken);
        Assert.That((await events.MoveNextAsync(), events.Current), Is.EqualTo((true, (MemberEventKind.Joined, 1))));
        two.SetMeta([2]);
        Assert.That((await events.MoveNextAsync(), events.Current), Is.EqualTo((true, (MemberEventKind.Changed, 2))));
        await (end == MemberEventKind.Left ? two.LeaveAsync(cancellationToken) : two.DisposeAsync().AsTask());
        Assert.That((await events.MoveNextAsync(), events.Current), Is.EqualTo((true, (end, 2))));
        await one.DisposeAsync();
        await one.Completion;
        Assert.That(await events.MoveNextAsync(), Is.False);
        Assert.That(() => one.Broadcast([1]), Throws.InstanceOf<ObjectDisposedException>());
    }

    [Test]
    public async Task Messages_arrive_in_three_ways_at_a_delegate_that_calls_its_node_and_throws(CancellationToken cancellationToken)
    {
        Listener listener = new();
        await using var one = GossipNode.Start(Options with { Messages = listener, Logger = listener });
        await using var two = GossipNode.Start(Options);
        listener.Heard = length =>
        {
            one.SetMeta(BitConverter.GetBytes(length));
            throw new InvalidOperationException("on purpose");
        };
        await JoinAsync(two, one, cancellationToken);
        two.Send(one.Self, RandomNumberGenerator.GetBytes(two.MaxMessageBytes));
        await EchoAsync(two.MaxMessageBytes);
        await two.PingAsync(one.Self.EndPoint, cancellationToken);
        await two.SendReliableAsync(one.Self, new byte[1 << 20], cancellationToken);
        await EchoAsync(1 << 20);
        two.Broadcast([1, 2, 3]);
        await EchoAsync(3);
        Assert.That(listener.Lines, Has.Some.Contains("on purpose"));

        Task EchoAsync(int length) => UntilAsync(() => two.Find(one.Self.Name)!.Meta.Span.SequenceEqual(BitConverter.GetBytes(length)), cancellationToken);
    }

    [Test]
    public async Task A_suspect_can_be_failed_early_for_all(CancellationToken cancellationToken)
    {
        var options = Options with { Profile = Options.Profile with { ConfirmedSuspicion = TimeSpan.FromMinutes(1) } };
        await using var one = GossipNode.Start(options);
        await using var two = GossipNode.Start(options with { Name = "two" });
        await using var three = GossipNode.Start(options with { Name = "three" });
        await JoinAsync(three, one, cancellationToken);
        await JoinAsync(two, one, cancellationToken);
        await JoinAsync(two, three, cancellationToken);
        Assert.That(one.FailSuspect(one.Self.Name), Is.False);
        await three.DisposeAsync();
        await UntilAsync(() => one.FailSuspect("three"), cancellationToken);
        await UntilAsync(() => two.Find("three") is { State: MemberState.Dead }, cancellationToken);
    }

    [Test]
    public async Task A_host_name_is_resolved_again_while_alone(CancellationToken cancellationToken)
    {
        await using var one = GossipNode.Start(Options);
        await using var two = GossipNode.Start(Options);
        var asked = 0;
        two.Seeds.Resolve = (_, _) => ++asked == 1 ? throw new SocketException((int)SocketError.HostNotFound) : Task.FromResult<IPAddress[]>([IPAddress.Loopback]);
        await Assert.ThatAsync(() => two.JoinAsync([$"seed.test:{one.Self.EndPoint.Port}"], cancellationToken), Throws.InstanceOf<GossipException>().With.Message.Contains("seed.test"));
        await UntilAsync(() => two.Members.Count == 2, cancellationToken);
    }

    [Test]
    public async Task Strangers_are_refused_and_each_reason_is_said_once(CancellationToken cancellationToken)
    {
        Listener listener = new();
        await using var one = GossipNode.Start(Options with { Keyring = new(new byte[16]), Logger = listener });
        foreach (var (options, reason) in new[]
        {
            (Options, "keys"),
            (Options with { Keyring = new(new byte[32]) }, "this node's keys"),
            (Options with { Keyring = one.Keyring, DelegateVersion = new(2, 5, 4) }, "version"),
        })
        {
            await using var stranger = GossipNode.Start(options);
            await Assert.ThatAsync(() => JoinAsync(stranger, one, cancellationToken), Throws.InstanceOf<GossipException>().With.Message.Match($"127.0.0.1.*{reason}"));
        }

        Assert.That(one.Members, Has.Count.EqualTo(1));
        Assert.That(listener.Lines, Has.One.Match("127.0.0.1.*keys"));
        Assert.That(() => GossipNode.Start(Options with { Port = one.Self.EndPoint.Port }), Throws.InstanceOf<GossipException>().With.Message.Contains("cannot be listened on"));
        Assert.That(() => GossipNode.Start(Options with { Port = -1 }), Throws.ArgumentException.With.Message.EqualTo("Port is -1; it must be from 0 to 65535."));
        var advertisesAll = Options with { AdvertiseAddress = IPAddress.Any };
        Assert.That(() => GossipNode.Start(advertisesAll), Throws.ArgumentException.With.Message.Contains("AdvertiseAddress"));
    }

    [Test]
    public void Beyond_loopback_a_node_needs_a_key_or_the_choice_of_none([Values("0.0.0.0", "10.0.0.1", "2001:db8::1")] string address)
    {
        GossipOptions options = new() { BindAddress = IPAddress.Parse(address), AdvertiseAddress = IPAddress.Parse("10.0.0.1") };
        Assert.That(() => GossipNode.Start(options), Throws.ArgumentException.With.Message.Contains("Keyring.Empty"));
        Assert.That((options with { Keyring = new([]) }).Validate, Throws.ArgumentException, "a list of keys that happens to be empty");
        Assert.That((options with { Keyring = Keyring.Empty }).Validate, Throws.Nothing);
        Assert.That((options with { Keyring = new(new byte[16]) }).Validate, Throws.Nothing);
    }

    [Test]
    public async Task The_thread_of_a_node_allocates_nothing_for_a_packet([Values] bool encrypted, CancellationToken cancellationToken)
    {
        var (allocated, count) = (new long[100], 0);
        Listener listener = new() { Heard = _ => allocated[count++] = GC.GetAllocatedBytesForCurrentThread() };
        await using var node = GossipNode.Start(Options with { Messages = listener, Keyring = encrypted ? new(new byte[16]) : Keyring.Empty });
        Array.ForEach(allocated, _ => node.Send(node.Self, new byte[500]));
        await UntilAsync(() => Volatile.Read(ref allocated[^1]) > 0, cancellationToken);
        Assert.That(allocated.Chunk(20).Min(run => run[^1] - run[0]), Is.Zero);
    }

    internal static async Task UntilAsync(Func<bool> condition, CancellationToken cancellationToken)
    {
        while (!condition())
        {
            await Task.Delay(10, cancellationToken);
        }
    }

    private static Task<int> JoinAsync(GossipNode node, GossipNode seed, CancellationToken cancellationToken) => node.JoinAsync([$"{seed.Self.EndPoint}"], cancellationToken);

    private sealed class Listener : IMessageDelegate, ILogger
    {
        public Action<int>? Heard { get; set; }

        public ConcurrentQueue<string> Lines { get; } = [];

        public bool OnMessage(ReadOnlySpan<byte> message)
        {
            Heard?.Invoke(message.Length);
            return false;
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Enqueue(formatter(state, exception) + exception?.Message);
    }
}
