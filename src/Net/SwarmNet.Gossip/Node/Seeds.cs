using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Gossip.Swim;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Node;

/// <summary>The ways into a pool. They are resolved and asked again: all of them while the node is alone, and otherwise one that is no member, which ends a partition.</summary>
internal sealed class Seeds(CoreHost host, SwimContext context) : IScheduled
{
    /// <summary>In probe intervals.</summary>
    private const int AlonePause = 5;
    private const int MemberPause = 60;
    private const int MaxAtOnce = 8;

    private DnsEndPoint[] _seeds = [];
    private TimeSpan _asked;

    public Task Asking { get; private set; } = Task.CompletedTask;

    public TimeSpan Due => _seeds.Length == 0 || !context.Members.Self.IsLive ? TimeSpan.MaxValue : _asked + (context.Profile.ProbeInterval * (IsAlone ? AlonePause : MemberPause));

    internal Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; set; } = Dns.GetHostAddressesAsync;

    private bool IsAlone => context.Members.LiveCount == 1;

    public async Task<int> JoinAsync(IEnumerable<string> texts, CancellationToken cancellationToken)
    {
        DnsEndPoint[] seeds = [.. texts.Select(Parse)];
        host.Run(_ => (_seeds, _asked) = (seeds, context.Now));
        ConcurrentQueue<string> failures = [];
        var joined = await AskAsync(seeds, [context.Members.Self.Address], (seed, reason) => failures.Enqueue($"{seed}: {reason}"), cancellationToken).ConfigureAwait(false);
        return joined > 0 || failures.IsEmpty ? joined : throw new GossipException($"No gossip member could be joined; check addresses, port and keys. {string.Join("; ", failures)}");
    }

    public void Tick()
    {
        _asked = context.Now;
        if (Asking.IsCompleted)
        {
            HashSet<MemberAddress> live = [.. context.Members.ToArray().Where(member => member.IsLive).Select(member => member.Address)];
            DnsEndPoint[] open = [.. _seeds.Where(seed => !IPAddress.TryParse(seed.Host, out var address) || !live.Contains(MemberAddress.From(new(address, seed.Port))))];
            if (open.Length > 0)
            {
                var chosen = IsAlone ? open : context.Random.GetItems(open, 1);
                Asking = Task.Run(() => AskAsync(chosen, live, context.Options.Logger.SeedFailed, host.Stopping));
            }
        }
    }

    private DnsEndPoint Parse(string seed)
    {
        var port = context.Options.Port == 0 ? GossipOptions.DefaultPort : context.Options.Port;
        return IPEndPoint.TryParse(seed, out var endPoint) ? new(endPoint.Address.ToString(), endPoint.Port == 0 ? port : endPoint.Port)
            : seed.Length <= byte.MaxValue && Uri.TryCreate($"gossip://{seed}", UriKind.Absolute, out var uri) && uri is { HostNameType: UriHostNameType.Dns, PathAndQuery: "/", UserInfo: "", Fragment: "" }
                ? new(uri.Host, uri.Port > 0 ? uri.Port : port)
            : throw new ArgumentException($"The seed \"{seed}\" is neither HOST nor HOST:PORT.");
    }

    private async Task<int> AskAsync(DnsEndPoint[] seeds, HashSet<MemberAddress> skipped, Action<string, string> failed, CancellationToken cancellationToken)
    {
        var joined = 0;
        var addresses = (await Task.WhenAll(seeds.Select(AddressesAsync)).ConfigureAwait(false)).SelectMany(found => found).Except(skipped);
        await Parallel.ForEachAsync(addresses, new ParallelOptions { MaxDegreeOfParallelism = MaxAtOnce, CancellationToken = cancellationToken }, async (address, token) =>
        {
            if (await host.Streams.ExchangeAsync(address, host.Run(core => core.PushPull.Encode(isJoin: true)), token).ConfigureAwait(false) is { } reason)
            {
                failed(address.ToString(), reason);
            }
            else
            {
                Interlocked.Increment(ref joined);
            }
        }).ConfigureAwait(false);
        return joined;

        async Task<IEnumerable<MemberAddress>> AddressesAsync(DnsEndPoint seed)
        {
            try
            {
                return (await Resolve(seed.Host, cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false)).Select(address => MemberAddress.From(new(address, seed.Port)));
            }
            catch (Exception error) when (error is SocketException or ArgumentException)
            {
                failed(seed.Host, error.Message);
                return [];
            }
        }
    }
}
