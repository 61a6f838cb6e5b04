using SwarmNet.Protocol;

namespace SwarmNet.EngineApi;

/// <summary>What does not change about an engine while it runs; the rest of <c>GET /info</c> is read from the machine.</summary>
public sealed record EngineInfo
{
    /// <summary>Identity of this engine, kept over restarts; any text.</summary>
    public required string Id { get; init; }

    /// <summary>Host name, as the node's description has it.</summary>
    public required string Hostname { get; init; }

    /// <summary>State folder.</summary>
    public required string StateFolder { get; init; }

    /// <summary>The cgroup below which builds run.</summary>
    public string CgroupParent { get; init; } = "swarmnet";

    /// <summary>Version of the engine.</summary>
    public string Version { get; init; } = ProductVersion.Current.Version;

    /// <summary>Engine labels, <c>name=value</c>, which may change.</summary>
    public Func<IReadOnlyList<string>> Labels { get; init; } = () => [];

    /// <summary>Whether debug logging is on, which may change.</summary>
    public Func<bool> IsDebug { get; init; } = () => false;

    /// <summary>What the node has beside processors and memory.</summary>
    public IReadOnlyList<GenericResource> GenericResources { get; init; } = [];

    /// <summary>The OCI runtime's name, <c>crun</c> or <c>runc</c>; empty when this node runs no containers.</summary>
    public string RuntimeName { get; init; } = "";

    /// <summary>The OCI runtime's path.</summary>
    public string RuntimePath { get; init; } = "";

    /// <summary>Paths of additional OCI runtimes, by name.</summary>
    public IReadOnlyDictionary<string, string> Runtimes { get; init; } = new Dictionary<string, string>();

    /// <summary>Arguments that come before every command of one of the <see cref="Runtimes"/>, by its name.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> RuntimeArguments { get; init; } =
        new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>The runtime of containers that name none; null for <see cref="RuntimeName"/>.</summary>
    public string? DefaultRuntime { get; init; }

    /// <summary>What confines every container, as Docker names it.</summary>
    public IReadOnlyList<string> SecurityOptions { get; init; } = [];

    /// <summary>Log drivers that services may name; the first is that of containers that name none.</summary>
    public IReadOnlyList<string> LogDrivers { get; init; } = ["json-file"];

    /// <summary>The additional runtimes and the built-in one.</summary>
    internal IEnumerable<KeyValuePair<string, string>> AllRuntimes =>
        Runtimes.UnionBy([new(RuntimeName, RuntimePath)], runtime => runtime.Key).Where(runtime => runtime.Key.Length > 0);
}
