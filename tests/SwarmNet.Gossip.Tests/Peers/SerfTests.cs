using System.Diagnostics;
using System.Globalization;
using System.Net;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tests;

/// <summary>A stock `serf agent` as the second witness of the wire format (Debian package serf).</summary>
[Category("Peers"), CancelAfter(60_000), Parallelizable(ParallelScope.All)]
public class SerfTests
{
    // Each agent has an address of its own. The ports are below the range that the kernel gives to other sockets.
    private const int GossipPort = 27946;
    private const int RpcPort = 27373;

    private static readonly byte[] s_key = [.. Enumerable.Range(1, 16).Select(i => (byte)i)];
    private static int s_hosts;

    [Test]
    public async Task Serf_sees_us_join_fail_return_and_leave([Values] bool encrypted, [Values] bool fast, CancellationToken cancellationToken)
    {
        await using var serf = await SerfAgent.StartAsync(encrypted ? s_key : null, cancellationToken);
        Acks acks = new();
        var profile = fast ? GossipProfile.Fast : GossipProfile.Local with { StreamTimeout = GossipProfile.Fast.StreamTimeout };
        var options = Options(encrypted) with { Profile = profile, Pings = acks };
        await using var node = await serf.JoinAsync(options, cancellationToken);
        await GossipNodeTests.UntilAsync(() => acks.Given >= 3 && acks.Taken >= 3, cancellationToken);
        Assert.That(await serf.RunAsync(["members"], cancellationToken), Does.Match("ours .*alive"));
        await node.DisposeAsync();
        await serf.UntilMemberAsync("ours", "failed", cancellationToken);
        await using var again = await serf.JoinAsync(options with { Port = node.Self.EndPoint.Port }, cancellationToken);
        await again.LeaveAsync(cancellationToken);

        // Serf says "left" only after a message of its own layer.
        await serf.UntilMemberAsync("ours", "failed", cancellationToken);
    }

    [Test]
    public async Task We_see_serf_fail_return_and_leave(CancellationToken cancellationToken)
    {
        await using var serf = await SerfAgent.StartAsync(null, cancellationToken);
        await using var node = await serf.JoinAsync(Options(false), cancellationToken);
        serf.Kill();
        await UntilAsync(MemberState.Dead);
        await using var again = await SerfAgent.StartAsync(null, cancellationToken, serf.EndPoint);
        await again.RunAsync(["join", $"{node.Self.EndPoint}"], cancellationToken);
        await UntilAsync(MemberState.Alive);
        await again.RunAsync(["leave"], cancellationToken);
        await UntilAsync(MemberState.Left);

        Task UntilAsync(MemberState state) => GossipNodeTests.UntilAsync(() => node.Find("serf")?.State == state, cancellationToken);
    }

    [Test]
    public async Task Serf_answers_a_ping_by_tcp_and_states_that_fill_the_lzw_table_cross_both_ways(CancellationToken cancellationToken)
    {
        await using var serf = await SerfAgent.StartAsync(s_key, cancellationToken);
        await using var node = await serf.JoinAsync(Options(true), cancellationToken);
        var address = MemberAddress.From(serf.EndPoint);
        Assert.That(await node.Host.Streams.ExchangeAsync(address, MessageWriter.Ping(new byte[99], 1, "serf"u8).ToArray(), cancellationToken), Is.Null);
        Random random = new(TestSeed.Next());
        Member[] members = [.. Enumerable.Range(0, 100).Select(_ => new Member(random.GetItems("0123456789abcdef"u8, 250))
        {
            Address = node.Self.Address,
            Incarnation = 1,
            ProtocolVersion = node.Self.ProtocolVersion,
            DelegateVersion = node.Self.DelegateVersion,
        })];
        Assert.That(await node.Host.Streams.ExchangeAsync(address, MessageWriter.PushPull(members, [], false), cancellationToken), Is.Null);
        await serf.UntilMemberAsync(members[^1].Name, "", cancellationToken);
        await using var late = await serf.JoinAsync(Options(true) with { Name = "late" }, cancellationToken);
        Assert.That(late.Members.Select(member => member.Name).Intersect(members.Select(member => member.Name)).Count(), Is.GreaterThan(50), "the made-up ones fail one by one");
    }

    [Test]
    public async Task Keys_rotate_in_a_mixed_pool_and_outlive_a_restart(CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("swarmnet-serf-");
        try
        {
            var tags = new Dictionary<string, string> { ["role"] = "web" };
            var options = Options(true) with { DelegateVersion = default, Serf = new() { Tags = tags, KeyringFile = $"{folder}/keys" } };
            await using var serf = await SerfAgent.StartAsync(s_key, cancellationToken);
            await using var node = await serf.JoinAsync(options, cancellationToken);
            await serf.UntilMemberAsync("ours", "role=web", cancellationToken);
            string old = Convert.ToBase64String(s_key), next = Convert.ToBase64String(new byte[32]);

            Assert.That(await KeysAsync("-use", next), Does.Contain("That key is not in the ring"));
            Assert.That(await KeysAsync("-install", next), Does.Contain("Successfully"));
            Assert.That(await KeysAsync("-list"), Does.Contain(old).And.Contain(next).And.Contain("[2/2]").And.Not.Contain("[1/2]"));
            Assert.That(await KeysAsync("-use", next), Does.Contain("Successfully"));
            Assert.That(await KeysAsync("-remove", old), Does.Contain("Successfully"));
            Assert.That(node.Keyring.ToBase64(), Is.EqualTo(new[] { next }));
            await node.DisposeAsync();

            await using var again = await serf.JoinAsync(options with { Name = "again" }, cancellationToken);
            Assert.That(again.Keyring.ToBase64(), Is.EqualTo(new[] { next }));

            // It would write the file again if the last query still reached it.
            await again.DisposeAsync();
            await File.WriteAllTextAsync($"{folder}/keys", "[]", cancellationToken);
            Assert.That(() => GossipNode.Start(options), Throws.ArgumentException.With.Message.Contains("It has no keys"));

            Task<string> KeysAsync(params string[] step) => serf.RunAsync(["keys", .. step], cancellationToken);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Test]
    public async Task A_member_that_accepts_plain_messages_takes_no_keys(CancellationToken cancellationToken)
    {
        await using var serf = await SerfAgent.StartAsync(s_key, cancellationToken);
        await using var node = await serf.JoinAsync(Options(true) with { Serf = new(), VerifyIncoming = false }, cancellationToken);

        var said = await serf.RunAsync(["keys", "-install", Convert.ToBase64String(new byte[32])], cancellationToken);

        Assert.That(said, Does.Contain("only while it encrypts all messages"));
        Assert.That(node.Keyring.Count, Is.EqualTo(1));
    }

    private static IPAddress NextAddress() => new([127, 14, (byte)Environment.ProcessId, (byte)Interlocked.Increment(ref s_hosts)]);

    private static GossipOptions Options(bool encrypted) => new()
    {
        Name = "ours",
        BindAddress = NextAddress(),
        Port = 0,
        Profile = GossipProfile.Fast,
        Keyring = encrypted ? new(s_key) : Keyring.Empty,
        DelegateVersion = new(2, 5, 4),
    };

    private sealed class Acks : IPingDelegate
    {
        public int Given { get; private set; }

        public int Taken { get; private set; }

        public int WriteAckPayload(Span<byte> payload)
        {
            Given++;
            return 0;
        }

        public void OnAck(Member member, TimeSpan roundTrip, ReadOnlySpan<byte> payload) => Taken++;
    }

    private sealed class SerfAgent(Process process, IPEndPoint endPoint, string rpc) : IAsyncDisposable
    {
        public IPEndPoint EndPoint => endPoint;

        public static async Task<SerfAgent> StartAsync(byte[]? key, CancellationToken cancellationToken, IPEndPoint? at = null)
        {
            string address = $"{at?.Address ?? NextAddress()}";
            int port = at?.Port ?? GossipPort;
            string rpc = string.Create(CultureInfo.InvariantCulture, $"{address}:{RpcPort}");
            ProcessStartInfo start = new("serf", [
                "agent", "-node", "serf", "-bind", string.Create(CultureInfo.InvariantCulture, $"{address}:{port}"), "-rpc-addr", rpc, "-profile", "local",
                .. key is null ? (string[])[] : ["-encrypt", Convert.ToBase64String(key)],
            ])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            };
            Process process = Process.Start(start) ?? throw new InvalidOperationException("serf does not start; install the Debian package serf.");
            var log = TestContext.Out;
            process.OutputDataReceived += (_, line) => log.WriteLine(line.Data);
            process.BeginErrorReadLine();
            process.BeginOutputReadLine();
            SerfAgent agent = new(process, new IPEndPoint(IPAddress.Parse(address), port), rpc);
            while (!(await agent.RunAsync(["members"], cancellationToken)).Contains("alive", StringComparison.Ordinal))
            {
                await Task.Delay(50, cancellationToken);
            }

            return agent;
        }

        public Task<string> RunAsync(string[] command, CancellationToken cancellationToken) => SerfAsync(cancellationToken, [command[0], "-rpc-addr", rpc, .. command[1..]]);

        public async Task<GossipNode> JoinAsync(GossipOptions options, CancellationToken cancellationToken)
        {
            var node = GossipNode.Start(options);
            await node.JoinAsync([$"{endPoint}"], cancellationToken);
            await UntilMemberAsync(options.Name, "alive", cancellationToken);
            return node;
        }

        public async Task UntilMemberAsync(string name, string state, CancellationToken cancellationToken)
        {
            while (!(await RunAsync(["members"], cancellationToken)).Split('\n').Any(line =>
                line.StartsWith(name, StringComparison.Ordinal) && line.Contains(state, StringComparison.Ordinal)))
            {
                await Task.Delay(100, cancellationToken);
            }
        }

        public void Kill() => process.Kill();

        public async ValueTask DisposeAsync()
        {
            if (!process.HasExited)
            {
                process.Kill();
            }

            await process.WaitForExitAsync();
            process.Dispose();
        }

        private static async Task<string> SerfAsync(CancellationToken cancellationToken, params string[] arguments)
        {
            using Process command = Process.Start(new ProcessStartInfo("serf", arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
            string output = await command.StandardOutput.ReadToEndAsync(cancellationToken);
            output += await command.StandardError.ReadToEndAsync(cancellationToken);
            await command.WaitForExitAsync(cancellationToken);
            return output;
        }
    }
}
