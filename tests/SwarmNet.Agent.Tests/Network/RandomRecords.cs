using System.Net;
using SwarmNet.Agent.Network;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>What is said in 10.55.0.0/16 and fd00::/64, at 192.0.2.1. Of everything there are so few that most claims meet another, and some cannot be.</summary>
internal sealed class RandomRecords
{
    private readonly Random _random;

    public RandomRecords(Random random)
    {
        _random = random;
        List<string> keys = [.. Enumerable.Range(0, 8).Select(_ => Key()).Distinct()];
        Remembered = OneIn(3) ? null : new(new RememberedNetwork
        {
            Network = [],
            Peers = keys.ToDictionary(key => key, key => EndpointRecords.ToBytes(Peer(key))),
            Endpoints = keys.ToDictionary(key => key, key => EndpointRecords.ToBytes(Endpoint(key, Address()))),
            Tasks = keys.Take(3).ToDictionary(key => key, _ => $"task{random.Next(2)}"),
        });
    }

    public Dictionary<string, NetworkEndpoint> Endpoints { get; } = [];

    public Dictionary<string, PeerEntry> Peers { get; } = [];

    public Dictionary<string, LocalEndpoint> Local { get; } = [];

    public Remembrance? Remembered { get; private set; }

    public string[]? ServiceNames { get; private set; }

    public DateTimeOffset Now { get; private set; } = DateTimeOffset.UnixEpoch;

    /// <summary>Up to four things happen; what the tables tell of it.</summary>
    public HeardRecords Step(bool isWhole)
    {
        HashSet<string> keys = [];
        for (var i = _random.Next(5); i > 0; i--)
        {
            Change(keys);
        }

        if (isWhole)
        {
            Pick<Action>(() => { }, () => Remembered?.Forget($"task{_random.Next(2)}"), () => Remembered?.ForgetForeign(), () => Remembered = OneIn(2) ? null : Remembered)();
            keys = [.. Endpoints.Keys, .. Peers.Keys];
        }

        return new(isWhole) { Endpoints = keys.ToDictionary(key => key, Endpoints.GetValueOrDefault), Peers = keys.ToDictionary(key => key, Peers.GetValueOrDefault) };
    }

    private void Change(HashSet<string> keys)
    {
        var (key, id, address) = (Key(), $"own{_random.Next(3)}", Address());
        keys.Add(key);
        Pick<Action>(
            () => Endpoints[key] = Endpoint(key, address),
            () => Endpoints[key] = (Endpoints.GetValueOrDefault(key) ?? Endpoint(key, address)) with { IsDisabled = OneIn(2) },
            () => Endpoints.Remove(key),
            () => Endpoints.Remove(key),
            () => Peers[key] = Peer(key),
            () => Peers[key] = (Peers.Values.FirstOrDefault() ?? Peer(key)) with { Key = key },
            () => Peers.Remove(key),
            () => Peers.Remove(key),
            () => Local[id] = new(id, "n", "eth0", address, 16) { Service = OneIn(4) ? null : Endpoint(id, address) with { IsDisabled = false } },
            () => Local.GetValueOrDefault(id)?.IsEnabled = true,
            () => Local.GetValueOrDefault(id)?.IsDisabled = true,
            () => Local.Remove(id),
            () => ServiceNames = [.. Enumerable.Range(0, _random.Next(3)).Select(_ => Name())],
            () => Now += TimeSpan.FromMinutes(4))();
    }

    private NetworkEndpoint Endpoint(string key, IPAddress address) => new(
        key, Name(), Name(), Pick("", "s1", "s2", "s3"), Parse(null, "10.55.9.1", "10.55.9.1", "10.55.9.2", "10.55.9.3", "127.0.0.1"), address,
        [.. Enumerable.Range(0, _random.Next(3)).Select(_ => new PublishedPort(Pick<byte>(6, 17), Pick<ushort>(80, 81), Pick<ushort>(80, 8080)))], [Name()], [Name()], OneIn(4))
    {
        Address6 = Parse(null, null, "fd00::2", "fd00::3", "fd00::4", "::1"),
        VirtualIp6 = Parse(null, "fd00::91", "fd00::92"),
        Policy = OneIn(2) ? EndpointPolicy.Stock : new()
        {
            ShowsSource = OneIn(2),
            Weight = _random.Next(3),
            Affinity = OneIn(2) ? null : new ClientAffinity { Timeout = TimeSpan.FromMinutes(_random.Next(1, 4)) },
            Timeouts = OneIn(2) ? null : new FlowTimeouts { Udp = TimeSpan.FromMinutes(_random.Next(1, 4)) },
        },
    };

    private PeerEntry Peer(string key)
    {
        var address = Address();
        return new(address, OneIn(10) ? 24 : 16, OverlayNetwork.MacOf(OneIn(3) ? Address() : address), Parse("192.0.2.1", "192.0.2.2", "192.0.2.2", "192.0.2.3", "192.0.2.4")!)
        {
            Key = key,
            Version = (ulong)_random.Next(2),
            Address6 = OneIn(2) ? null : new InterfaceAddress(Parse("fd00::2", "fd00::3")!, 64),
        };
    }

    /// <summary>One in eight is a stock engine's.</summary>
    private string Key() => OneIn(8) ? $"stock{_random.Next(2)}" : EndpointKey.Of(1, "n", $"task{_random.Next(12)}");

    /// <summary>The first is the gateway's.</summary>
    private IPAddress Address() => new([10, 55, 0, (byte)_random.Next(1, 11)]);

    private string Name() => $"name{_random.Next(30)}";

    private IPAddress? Parse(params string?[] choices) => Pick(choices) is { } text ? IPAddress.Parse(text) : null;

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private bool OneIn(int cases) => _random.Next(cases) == 0;
}
