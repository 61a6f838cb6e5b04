using SwarmNet.Engine.Networks;

namespace SwarmNet.EngineApi.Tests.Support;

/// <summary>The networks that every host has.</summary>
internal sealed class FakeNetworks : ILocalNetworks
{
    public Dictionary<string, string> BridgeDefaults { get; } = [];

    public LocalNetwork? Made { get; private set; }

    public IReadOnlyDictionary<string, string>? DefaultOptionsOf(string driver) => driver == "bridge" ? BridgeDefaults : null;

    public IReadOnlyList<LocalNetwork> List() =>
    [
        New('a', "bridge", "bridge") with { Subnet = "172.18.0.0/16", Gateway = "172.18.0.1" },
        New('b', "host", "host"),
        New('d', "none", "null"),
    ];

    public Task<LocalNetwork> CreateAsync(LocalNetwork network, CancellationToken cancellationToken) =>
        Task.FromResult(Made = network with { Id = new string('e', 64) });

    public Task RemoveAsync(string id, CancellationToken cancellationToken) => Task.CompletedTask;

    private static LocalNetwork New(char id, string name, string driver) => new() { Id = new string(id, 64), Name = name, Driver = driver, Created = DateTimeOffset.UnixEpoch };
}
