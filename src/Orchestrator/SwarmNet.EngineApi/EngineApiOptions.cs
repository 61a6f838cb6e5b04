using System.Net;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Networks;
using SwarmNet.Engine.Registry;
using SwarmNet.Engine.Volumes;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Logs;

namespace SwarmNet.EngineApi;

/// <summary>What an <see cref="EngineApiServer"/> serves, and where.</summary>
public sealed record EngineApiOptions
{
    /// <summary>Path of the unix socket; its folder must exist. A socket that nobody serves any more is replaced.</summary>
    public required string SocketPath { get; init; }

    /// <summary>Further addresses.</summary>
    public IReadOnlyList<ApiListener> Listeners { get; init; } = [];

    /// <summary>
    /// Unix sockets that the caller has bound, by path. The server accepts on these instead of binding the paths, and it leaves the
    /// descriptors open and the files as they are. They must stay open until the server is disposed.
    /// </summary>
    public IReadOnlyDictionary<string, SafeHandle> BoundSockets { get; init; } = new Dictionary<string, SafeHandle>();

    /// <summary>How long open requests may go on when the server stops; zero cuts them off at once.</summary>
    public TimeSpan DrainTimeout { get; init; }

    /// <summary>Where a manager answers those who have a grant, and nobody else, over TLS; null = nowhere.</summary>
    public IPEndPoint? AccessAddr { get; init; }

    /// <summary>Host names and addresses for the certificate at <see cref="AccessAddr"/>, beside this host's own.</summary>
    public IReadOnlyList<string> AccessNames { get; init; } = [];

    /// <summary>Group that may use the unix sockets beside their owner; null = the process's own.</summary>
    public uint? SocketGroup { get; init; }

    /// <summary>This node's place in a swarm.</summary>
    public required ISwarmNode Node { get; init; }

    /// <summary>What this engine is.</summary>
    public required EngineInfo Engine { get; init; }

    /// <summary>The images of this node; without it the image routes answer 501.</summary>
    public IImageStore? Images { get; init; }

    /// <summary>What talks to registries; without it those routes answer 501.</summary>
    public ImagePuller? Puller { get; init; }

    /// <summary>The volumes of this node; without it there are none.</summary>
    public VolumeStore? Volumes { get; init; }

    /// <summary>The containers of this node; without it there are none.</summary>
    public IContainerEngine? Containers { get; init; }

    /// <summary>Has images, containers, volumes and networks of this node in the place of those here.</summary>
    public OtherEngine? OtherEngine { get; init; }

    /// <summary>Lines of tasks anywhere in the swarm: the log broker of this node's manager, null while there is none.</summary>
    public Func<ILogSource?> Logs { get; init; } = () => null;

    /// <summary>Events of this engine. The swarm's are added by the server; others add theirs.</summary>
    public EventLog Events { get; init; } = new();

    /// <summary>The networks of this node alone; without it there are none.</summary>
    public ILocalNetworks? Networks { get; init; }

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Where the server logs.</summary>
    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    /// <summary>The features whose routes are served.</summary>
    internal IReadOnlyList<FeatureEntry> Features { get; init; } = [];

    /// <summary>What <c>host-gateway</c> stands for; empty for the host's address on the default bridge.</summary>
    internal IReadOnlyList<IPAddress> HostGatewayAddresses { get; init; } = [];

    /// <summary>The daemon's settings that only a feature reads, by name.</summary>
    internal IReadOnlyDictionary<string, string> FeatureSettings { get; init; } = new Dictionary<string, string>();

    /// <summary>The path of the <see cref="Proxies.ProxySocket"/>; null for none.</summary>
    internal string? ProxySocketPath { get; init; }

    internal LocalEvents LocalEvents => new(Events, Time);

    /// <summary>The newest version of the API that is answered in all its parts.</summary>
    internal ApiVersion MaxVersion => ApiVersion.TryParseSegment("v" + OtherEngine?.ApiVersion, out var version) && version < ApiVersion.Max ? version : ApiVersion.Max;

    /// <summary>The Docker version that has <see cref="MaxVersion"/>. Tools compare it with the oldest version that they support.</summary>
    internal string DockerVersion => OtherEngine is { } other && MaxVersion < ApiVersion.Max ? other.Version : ProductVersion.Docker;

    /// <summary>The volumes of volume plugins; null for an engine without them.</summary>
    public SwarmNet.Engine.Volumes.Plugins.PluginVolumes? PluginVolumes { get; init; }
}
